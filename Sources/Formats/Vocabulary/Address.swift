// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// A host and a TCP port.
public struct HostPort: Hashable, Sendable, Codable, CustomStringConvertible {
    /// A name, or an IPv4 or IPv6 address without brackets.
    public var host: String
    /// 1 to 65535.
    public var port: Int

    public init(host: String, port: Int) {
        self.host = host
        self.port = port
    }

    /// `host:port`, an IPv6 address in brackets.
    public var description: String {
        host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)"
    }
}

/// An `http` or `https` URL.
public struct ServiceURL: Hashable, Sendable, Codable, CustomStringConvertible {
    public enum Scheme: String, Sendable, Codable {
        case http
        case https

        public var defaultPort: Int { self == .http ? 80 : 443 }
    }

    public var scheme: Scheme
    public var endpoint: HostPort
    /// Empty, or beginning with `/`. It is percent-encoded, and may end in a query.
    public var path: String
    /// The unix socket that is used instead of `endpoint`: an absolute path.
    public private(set) var unixSocket: String?

    public var host: String { endpoint.host }
    public var port: Int { endpoint.port }

    public init(scheme: Scheme = .http, endpoint: HostPort, path: String = "") {
        self.scheme = scheme
        self.endpoint = endpoint
        self.path = path
    }

    public init(unixSocket: String) {
        self.init(scheme: .http, endpoint: HostPort(host: "localhost", port: Scheme.http.defaultPort))
        self.unixSocket = unixSocket
    }

    /// `http://host:port/path`, the port always written; `unix:/path` for a socket.
    public var description: String { unixSocket == nil ? "\(scheme.rawValue)://\(place)\(path)" : place }

    /// Without scheme and path: `host:port`, `unix:/path`.
    public var place: String { unixSocket.map { "unix:\($0)" } ?? endpoint.description }

    /// Appends a path, which must be percent-encoded and start with a slash.
    public func appending(_ path: String) -> ServiceURL {
        var url = self
        if url.path.hasSuffix("/") { url.path.removeLast() }
        url.path += path
        return url
    }
}

/// Nil for a broken escape, a NUL, or bytes that are not UTF-8. Excess combining marks are left out.
public func percentDecoded(_ text: ArraySlice<UInt8>) -> String? {
    var bytes: [UInt8] = []
    bytes.reserveCapacity(text.count)
    var iterator = text.makeIterator()
    func nextDigit() -> Int? { iterator.next().flatMap { Character(Unicode.Scalar($0)).hexDigitValue } }
    while let byte = iterator.next() {
        if byte == UInt8(ascii: "%") {
            guard let high = nextDigit(), let low = nextDigit() else { return nil }
            bytes.append(UInt8(high << 4 | low))
        } else {
            bytes.append(byte)
        }
    }
    guard !bytes.contains(0) else { return nil }
    return String(validating: bytes, as: UTF8.self)?.withoutExcessMarks
}

/// A parameter in a URL's query, percent-decoded.
public struct QueryItem: Codable, Hashable, Sendable {
    public var name: String
    public var value: String

    public init(name: String, value: String) {
        self.name = name
        self.value = value
    }
}
