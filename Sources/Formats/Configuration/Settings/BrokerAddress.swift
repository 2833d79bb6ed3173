// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import FoundationEssentials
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
        guard ["amqp://", "amqps://"].contains(where: text.lowercased().hasPrefix) else {
            throw wrong("the address does not begin with amqp:// or amqps://")
        }
        if text.contains(where: { "?#".contains($0) }) {
            throw wrong("the address has a '?' or '#'; options are not supported, and in names they are %3F and %23")
        }
        isTLS = text.lowercased().hasPrefix("amqps")
        // The parser's own message would contain the password if the '@' was forgotten.
        guard let url: WrittenURL = WrittenURL(text),
            let place: HostPort = try? url.endpoint(orPort: isTLS ? 5671 : 5672)
        else { throw wrong("the address has no host, or its port is not a number from 1 to 65535") }
        endpoint = place
        let path: Substring = url.path.dropFirst()
        guard !path.contains("/"), let name: String = Self.decoded(path), name.utf8.count <= 255 else {
            throw wrong("the virtual host after the last '/' is no name; a '/' in it is %2F")
        }
        // The specification reads a final '/' as a virtual host with an empty name, but users mean the default.
        if !name.isEmpty { virtualHost = name }
        guard let login: String = url.user else { return }
        guard text.count(where: { $0 == "@" }) - path.count(where: { $0 == "@" }) == 1,
            let name: String = Self.decoded(login), !name.isEmpty, let secret: String = Self.decoded(url.password ?? "")
        else { throw wrong("what stands before the '@' is not user:password; an '@' in them is %40") }
        (user, password) = (name, secret)
    }

    private static func decoded(_ text: some StringProtocol) -> String? {
        percentDecoded(ArraySlice(text.utf8)).flatMap { $0.utf8.allSatisfy { $0 >= 32 } ? $0 : nil }
    }

    /// The URI with the password masked.
    var shown: String {
        /// Only in a user's name does the library escape every delimiter.
        func encoded(_ text: String) -> String {
            var url: URLComponents = URLComponents()
            url.user = text
            return url.percentEncodedUser ?? ""
        }
        let path = virtualHost == "/" ? "" : "/" + encoded(virtualHost)
        return "\(isTLS ? "amqps" : "amqp")://\(encoded(user)):\(String.hidden)@\(endpoint)\(path)"
    }

    /// Without the password.
    public var description: String {
        "\(isTLS ? "amqps" : "amqp")://\(user)@\(endpoint)\(virtualHost == "/" ? "" : "/\(virtualHost)")"
    }
}
