// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Glibc
import Vocabulary

extension HostPort {
    /// An address on which nodeos listens. nodeos splits it at the last colon and gives both parts to `getaddrinfo`, which
    /// also reads `0:8888`, `127.1:8888`, `:::8888` and `0.0.0.0:http-alt`. Without a host it is every address.
    package init?(nodeosListener text: String) {
        guard let colon = text.lastIndex(of: ":"), let port = Self.port(ofService: text[colon...].dropFirst())
        else { return nil }
        var host = String(text[..<colon])
        var number = in_addr()
        if host.isEmpty {
            host = "0.0.0.0"
        } else if host.contains(":"), !host.hasPrefix("[") {
            host = "[\(host)]"
        } else if !host.contains(where: \.isWhitespace), inet_aton(host, &number) == 1 {
            host = withUnsafeBytes(of: number.s_addr) { $0.map { String($0) }.joined(separator: ".") }
        }
        guard let address = try? HostPort(parsing: "\(host):\(port)") else { return nil }
        self = address
    }

    private static func port(ofService name: Substring) -> Int? {
        if let number = Int(name.drop(while: \.isWhitespace)) { return number }
        var hints = addrinfo()
        (hints.ai_family, hints.ai_protocol) = (AF_INET, Int32(IPPROTO_TCP))
        var found: UnsafeMutablePointer<addrinfo>?
        // Without a host, it reads only /etc/services.
        guard getaddrinfo(nil, String(name), &hints, &found) == 0 else { return nil }
        defer { freeaddrinfo(found) }
        return found?.pointee.ai_addr.map {
            Int(UInt16(bigEndian: UnsafeRawPointer($0).loadUnaligned(as: sockaddr_in.self).sin_port))
        }
    }
}
