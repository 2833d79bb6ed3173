// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import Glibc
import NIOHTTP1
import Networking

/// The names by which clients may address a server. A web page can point a host name of its own at this server's
/// address and then read its responses ("DNS rebinding"), but its requests contain that host name. Addresses are always
/// permitted, because nobody can redirect them.
public struct HostNames: Sendable {
    private let names: Set<String>

    /// - Parameter names: host names without ports. `localhost` is always permitted.
    public init(_ names: some Sequence<String>) { self.names = Set(names.map { Self.key($0[...]) } + ["localhost"]) }

    /// The host in the request, if it is none of the server's names. On a unix socket every name is permitted.
    public func foreignName(in request: Request) -> String? {
        if request.origin == .unixSocket { return nil }
        let hosts = request.headers["host"]
        // HTTP/1.0 has no host field, and browsers use later versions.
        guard let host = hosts.first else { return nil }
        guard hosts.count == 1 else { return hosts.joined(separator: ", ") }
        return permits(host) ? nil : host
    }

    private func permits(_ host: String) -> Bool {
        // The usual case: an address of IPv4, with or without a port.
        if Self.isAddress(Substring(host.utf8.prefix { $0 != UInt8(ascii: ":") })) { return true }
        var name = host[...]
        if name.hasPrefix("[") {
            guard let end = name.firstIndex(of: "]") else { return false }
            name = name[name.index(after: name.startIndex)..<end]
            return Self.isAddress(name)
        }
        if let colon = name.firstIndex(of: ":") { name = name[..<colon] }
        let key = Self.key(name)
        return names.contains(key) || Self.isAddress(key[...])
    }

    /// Normalizes a name: lower case, and without the final dot of a fully qualified name.
    private static func key(_ name: Substring) -> String {
        (name.hasSuffix(".") ? name.dropLast() : name).lowercased()
    }

    private static func isAddress(_ text: Substring) -> Bool {
        var address: (UInt64, UInt64) = (0, 0)
        return inet_pton(AF_INET, String(text), &address) == 1 || inet_pton(AF_INET6, String(text), &address) == 1
    }
}

extension Request {
    /// A web page sent the request. Browsers add these headers, scripts do not. An address typed into a browser does
    /// not count.
    public var isFromAPage: Bool {
        headers.contains(name: "origin") || headers["sec-fetch-site"].contains { $0 != "none" }
    }

    /// Any request from a browser.
    public var isFromABrowser: Bool { headers.contains { $0.name.lowercased().hasPrefix("sec-fetch-") } }
}
