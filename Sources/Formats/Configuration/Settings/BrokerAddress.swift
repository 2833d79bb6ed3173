// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// The address and login of a message broker: `amqp://user:password@host:port/vhost`.
public struct BrokerAddress: Hashable, Sendable, CustomStringConvertible {
    public var isTLS = false
    public var user = "guest"
    public var password = "guest"
    public var endpoint = HostPort.unknown
    public var virtualHost = "/"

    init() {}

    /// Parses a URI as in https://www.rabbitmq.com/docs/uri-spec. Error messages never contain the password.
    public init(parsing text: String) throws(Malformed) {
        func wrong(_ message: String) -> Malformed {
            Malformed(message, "write amqp://user:password@broker.example.com:5672/vhost")
        }
        guard let scheme = ["amqp://", "amqps://"].first(where: text.lowercased().hasPrefix) else {
            throw wrong("the address does not begin with amqp:// or amqps://")
        }
        isTLS = scheme == "amqps://"
        var rest = text.dropFirst(scheme.count)
        if rest.contains(where: { "?#".contains($0) }) {
            throw wrong("the address has a '?' or '#'; options are not supported, and in names they are %3F and %23")
        }
        if let slash = rest.firstIndex(of: "/") {
            let path = rest[rest.index(after: slash)...]
            guard !path.contains("/"), let name = Self.decoded(path), name.utf8.count <= 255 else {
                throw wrong("the virtual host after the last '/' is no name; a '/' in it is %2F")
            }
            // The specification reads a final '/' as a virtual host with an empty name, but users mean the default.
            if !name.isEmpty { virtualHost = name }
            rest = rest[..<slash]
        }
        if let at = rest.lastIndex(of: "@") {
            let parts = rest[..<at].split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
            guard !rest[..<at].contains("@"), let name = Self.decoded(parts[0]), !name.isEmpty,
                let secret = Self.decoded(parts.count > 1 ? parts[1] : "")
            else { throw wrong("what stands before the '@' is not user:password; an '@' in them is %40") }
            (user, password) = (name, secret)
            rest = rest[rest.index(after: at)...]
        }
        let hasPort = rest.last != "]" && (rest.first == "[" || rest.contains(":"))
        do throws(Malformed) {
            endpoint = try HostPort(parsing: hasPort ? String(rest) : "\(rest):\(isTLS ? 5671 : 5672)")
        } catch {
            // The original message would contain the password if the '@' was forgotten.
            throw wrong("the address has no host, or its port is not a number from 1 to 65535")
        }
    }

    private static func decoded(_ text: Substring) -> String? {
        percentDecoded(ArraySlice(text.utf8)).flatMap { $0.utf8.allSatisfy { $0 >= 32 } ? $0 : nil }
    }

    private static func encoded(_ text: String) -> String {
        let reserved = Set("%/?#@: ".utf8)
        return text.utf8.map { byte in
            byte < 0x7F && !reserved.contains(byte) ? String(Unicode.Scalar(byte)) : "%" + Hex.encode([byte])
        }.joined()
    }

    /// The URI with the password masked.
    var shown: String {
        let path = virtualHost == "/" ? "" : "/" + Self.encoded(virtualHost)
        return "\(isTLS ? "amqps" : "amqp")://\(Self.encoded(user)):\(String.hidden)@\(endpoint)\(path)"
    }

    /// Without the password.
    public var description: String {
        "\(isTLS ? "amqps" : "amqp")://\(user)@\(endpoint)\(virtualHost == "/" ? "" : "/\(virtualHost)")"
    }
}
