// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

// Parsing and comparing network addresses: "host:port" and URLs.

import APITypes
import Glibc
import Vocabulary

extension HostPort {
    /// Parses `host:port`. An IPv6 address must be in brackets: `[2001:db8::1]:8988`.
    public init(parsing text: String) throws(Malformed) {
        let example = "write host:port, like bp1.example.com:8988"
        let bracketed = "write [2001:db8::1]:8988"
        if text.contains("://") { throw Malformed("\(text.quoted) is a URL, an address is host:port", example) }
        // The messages below quote parts of the text, in which a password could not be recognized.
        if text.contains("@") { throw Malformed("\(text.quoted) has a user name or password", example) }
        var hostEnd = text.startIndex
        if text.hasPrefix("[") {
            guard let end = text.firstIndex(of: "]") else { throw Malformed("\(text.quoted) has no ']'", bracketed) }
            hostEnd = text.index(after: end)
        }
        guard let colon = text[hostEnd...].firstIndex(of: ":") else {
            throw Malformed(
                "\(text.quoted) has no port", text.hasPrefix("[") ? "write \("\(text):8988".quoted)" : example)
        }
        var host = String(text[..<colon])
        let portText = String(text[text.index(after: colon)...])
        if text.hasPrefix("[") {
            host = String(host.dropFirst().dropLast())
            guard colon == hostEnd, Host.isIPv6(host) else {
                throw Malformed("\(text[..<colon].description.quoted) is not an IPv6 address", bracketed)
            }
        } else if portText.contains(":") {
            throw Malformed("\(text.quoted) has more than one ':'", Self.suggestion(forUnbracketed: text))
        } else if let problem = Host.problem(with: host) {
            throw Malformed("\(text.quoted): \(problem)", example)
        }
        guard portText.allSatisfy(\.isNumber), let number = Int(portText), Port.range.contains(number) else {
            throw Malformed("\(text.quoted): the port \(portText.quoted) is not a number from 1 to 65535", example)
        }
        self.init(host: host, port: number)
    }

    /// In `2001:db8::5:9876` the last group may be a port or a part of the host. An address needs a port, so that
    /// reading comes first.
    private static func suggestion(forUnbracketed text: String) -> String {
        let advice = "put an IPv6 address in brackets"
        let whole = Host.isIPv6(text) ? "[\(text)]:PORT".quoted : nil
        if let colon = text.lastIndex(of: ":"),
            let address = try? HostPort(parsing: "[\(text[..<colon])]\(text[colon...])")
        {
            let otherwise = whole.map { ", or \($0) if \(text[colon...].dropFirst()) is a part of the host" } ?? ""
            return "\(advice): \(address.description.quoted)\(otherwise)"
        }
        return whole.map { "\(advice), and add its port: \($0)" } ?? "an IPv6 address stands in brackets"
    }

    /// A placeholder until the value is read from the file.
    static let unknown = HostPort(host: "", port: 0)

    /// Whether only this machine reaches it: `localhost`, 127.0.0.0/8, ::1.
    /// The port may be left out.
    public init(parsing text: String, usualPort: Int) throws(Malformed) {
        let full: String =
            switch (text.hasPrefix("["), text.count { $0 == ":" }) {
            case (true, _): text.hasSuffix("]") ? "\(text):\(usualPort)" : text
            case (false, 0): "\(text):\(usualPort)"
            case (false, 1): text
            // An IPv6 address without brackets has no port.
            case (false, _): "[\(text)]:\(usualPort)"
            }
        try self.init(parsing: full)
    }

    public var isLoopback: Bool { Host.canonical(host) == "localhost" }
    /// Whether it stands for every address of this machine: 0.0.0.0 and ::.
    public var isWildcard: Bool { ["0.0.0.0", "::"].contains(Host.canonical(host)) }

    /// Whether listeners on both addresses would conflict on one machine.
    func collides(with other: HostPort) -> Bool {
        port == other.port && (isWildcard || other.isWildcard || Host.canonical(host) == Host.canonical(other.host))
    }
}

extension ServiceURL {
    /// Reads `http://host:port/path`. Without a scheme it is http, and then a port is required.
    public init(parsing text: String) throws(Malformed) {
        let example = "write http://host:port"
        var rest = text[...]
        var defaultPort = ""
        var scheme = Scheme.http
        if let separator = text.firstRange(of: "://") {
            let name = String(text[..<separator.lowerBound])
            guard let named = Scheme(rawValue: name.lowercased()) else {
                throw Malformed("\(name.quoted) is neither http nor https", example)
            }
            scheme = named
            defaultPort = ":\(named.defaultPort)"
            rest = text[separator.upperBound...]
        }
        let slash = rest.firstIndex(of: "/") ?? rest.endIndex
        let authority = String(rest[..<slash])
        let path = rest[slash...] == "/" ? "" : String(rest[slash...])
        if authority.contains("@") { throw Malformed("the URL holds a user name or password", example) }
        if path.unicodeScalars.contains(where: { $0 == "?" || $0 == "#" || $0.value <= 0x20 || $0.value == 0x7F }) {
            throw Malformed("\(text.quoted): blanks, '?' and '#' are not allowed here", example)
        }
        let hasPort = authority.hasPrefix("[") ? !authority.hasSuffix("]") : authority.contains(":")
        let endpoint = try HostPort(parsing: hasPort ? authority : authority + defaultPort)
        self.init(scheme: scheme, endpoint: endpoint, path: path)
    }

    /// Also reads `unix:/path`, which names a socket.
    public init(parsingSocketOrURL text: String) throws(Malformed) {
        let scheme: String = "unix:"
        guard text.hasPrefix(scheme) else {
            try self.init(parsing: text)
            return
        }
        let path: String = String(text.dropFirst(scheme.count))
        guard UnixSocket.isPath(path) else {
            throw Malformed(
                "\(text.quoted) is not a socket path",
                "write an absolute path of at most \(UnixSocket.longestPath) bytes after unix:")
        }
        self.init(unixSocket: path)
    }

    init(withoutPath text: String) throws(Malformed) {
        try self.init(parsing: text)
        guard path.isEmpty else {
            throw Malformed("\(text.quoted) has a path", "write \("\(scheme.rawValue)://\(endpoint)".quoted)")
        }
    }

    /// Whether it is safe to send a token to this URL: it uses TLS or loopback.
    public var keepsSecrets: Bool { scheme == .https || endpoint.isLoopback }

    /// The same port on this machine.
    public var onThisMachine: ServiceURL {
        var url = self
        url.endpoint = HostPort(host: "127.0.0.1", port: port)
        return url
    }
}

enum Port {
    static let range = 1...65535

}

enum Host {
    /// One spelling for each host: lower case, shortest IPv6 form, no final dot.
    static func normalized(_ host: String) -> String {
        let name = host.hasSuffix(".") ? host.dropLast().lowercased() : host.lowercased()
        let shortest = shortestIPv6(name) ?? name
        // An IPv4 address, as a socket for both families shows it.
        let mapped = String(shortest.trimmingPrefix("::ffff:"))
        return isIPv4(mapped) ? mapped : shortest
    }

    /// The form for comparing machines: `normalized`, and `localhost` for all of loopback.
    static func canonical(_ host: String) -> String {
        let host = normalized(host)
        return host == "::1" || isIPv4(host) && host.hasPrefix("127.") ? "localhost" : host
    }

    /// Returns nil unless the text is an IPv6 address without a zone.
    private static func shortestIPv6(_ text: String) -> String? {
        var address = in6_addr()
        guard !text.utf8.contains(0), inet_pton(AF_INET6, text, &address) == 1 else { return nil }
        var buffer = [UInt8](repeating: 0, count: Int(INET6_ADDRSTRLEN))
        guard inet_ntop(AF_INET6, &address, &buffer, socklen_t(buffer.count)) != nil else { return nil }
        return String(decoding: buffer.prefix { $0 != 0 }, as: UTF8.self)
    }

    /// Why a text is neither a host name nor an IPv4 address; nil when it is one.
    static func problem(with host: String) -> String? {
        guard !host.isEmpty else { return "the host is missing" }
        // It would be sent to the name service.
        guard !Scrubber.isPrivateKey(host) else { return "the host is a private key" }
        guard host.utf8.count <= 253 else { return "the host is longer than 253 characters" }
        for scalar in host.unicodeScalars {
            switch scalar {
            case "a"..."z", "A"..."Z", "0"..."9", "-", ".", "_": continue
            default: return "\(String(scalar).quoted) cannot be in a host name"
            }
        }
        if host.hasPrefix(".") || host.hasPrefix("-") || host.contains("..") { return "this is not a host name" }
        let looksNumeric = host.unicodeScalars.allSatisfy { ("0"..."9").contains($0) || $0 == "." }
        if looksNumeric, !isIPv4(host) { return "this is not an IPv4 address" }
        return nil
    }

    static func isIPv4(_ text: String) -> Bool {
        var address = in_addr()
        // inet_pton would ignore everything after a NUL.
        return !text.utf8.contains(0) && inet_pton(AF_INET, text, &address) == 1
    }

    /// An IPv6 address, with or without a zone (`fe80::1%eth0`).
    static func isIPv6(_ text: String) -> Bool {
        let parts = text.split(separator: "%", maxSplits: 1, omittingEmptySubsequences: false)
        let isZoneValid = parts.dropFirst().allSatisfy { zone in
            !zone.isEmpty && zone.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-_.".contains($0)) }
        }
        return isZoneValid && shortestIPv6(String(parts[0])) != nil
    }
}
