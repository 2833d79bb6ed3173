// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import FoundationEssentials
import NIOCore
import NIOHTTP1
import Networking
import Vocabulary

/// A request with its complete body.
public struct Request: Sendable {
    public var method: HTTPMethod
    /// Percent-decoded, without the query; starts with a slash.
    public var path: String
    public var query: Query
    public var headers: HTTPHeaders
    public var body: ByteBuffer
    /// Nil if the client had left before it could be read.
    public var remoteAddress: SocketAddress?
    public var origin: ClientOrigin
    /// Who the client is by its verified certificate, as the server's `ChannelSecurity` says.
    public var certified: (any Sendable)?
    /// The account of a client on loopback or a unix socket, if it is known.
    public var clientAccount: LocalAccount?
    /// The application's own proof of who the caller is, for a request that it created itself, such as a forwarded one.
    public var voucher: (any Sendable)?
    /// `HTTPServer.isTrusted` has accepted the request's head, so unauthenticated clients cannot use up the room for
    /// it. This permits nothing: the handler still checks the caller.
    public var isTrusted = false
    /// Numbers a server's connections from 1. 0 outside a server.
    public var connection: UInt64
    /// Completes when the client has left or has its response, so that a long wait can be given up. Nil outside a
    /// server.
    public var over: EventLoopFuture<Void>?

    public init(
        method: HTTPMethod, path: String, query: Query = Query(), headers: HTTPHeaders = [:],
        body: ByteBuffer = ByteBuffer(), remoteAddress: SocketAddress? = nil, origin: ClientOrigin? = nil,
        certified: (any Sendable)? = nil, clientAccount: LocalAccount? = nil, connection: UInt64 = 0,
        over: EventLoopFuture<Void>? = nil
    ) {
        self.method = method
        self.path = path
        self.query = query
        self.headers = headers
        self.body = body
        self.remoteAddress = remoteAddress
        self.origin = origin ?? ClientOrigin(remoteAddress)
        self.certified = certified
        self.clientAccount = clientAccount
        self.connection = connection
        self.over = over
    }
}

/// The query of a target, percent-decoded, in order, with repeated names.
public struct Query: Hashable, Sendable {
    public var items: [QueryItem]

    public init(_ items: [QueryItem] = []) { self.items = items }

    /// Reads `a=1&b=2`. A plus sign is a space, as in forms. Nil for a broken escape or text that is not UTF-8.
    public init?(parsing text: some StringProtocol) {
        items = []
        for pair in text.utf8.split(separator: UInt8(ascii: "&")) {
            let halves = pair.map { $0 == UInt8(ascii: "+") ? UInt8(ascii: " ") : $0 }
                .split(separator: UInt8(ascii: "="), maxSplits: 1, omittingEmptySubsequences: false)
            guard let name = percentDecoded(halves[0]), let value = halves.count == 2 ? percentDecoded(halves[1]) : ""
            else { return nil }
            items.append(QueryItem(name: name, value: value))
        }
    }

    /// The first value of this name.
    public subscript(_ name: String) -> String? { items.first { $0.name == name }?.value }

    /// The query with its question mark, percent-encoded; empty if there are no items.
    public var suffix: String {
        var url: URLComponents = URLComponents()
        url.queryItems = items.isEmpty ? nil : items.map { URLQueryItem(name: $0.name, value: $0.value) }
        // The library leaves a plus sign as it is, and the receiver would read a space.
        return url.percentEncodedQuery.map { "?" + $0.replacing("+", with: "%2B") } ?? ""
    }
}

/// The decoded path and query of a request line.
struct RequestTarget {
    var path: String
    var query: Query

    /// Accepts `/path?query` and, as RFC 9112, 3.2.2 demands, `http://host/path?query`.
    init?(_ uri: String) {
        var rest: ArraySlice<UInt8> = Array(uri.utf8)[...]
        let (slash, mark): (UInt8, UInt8) = (UInt8(ascii: "/"), UInt8(ascii: "?"))
        if rest.first != slash {
            guard
                let scheme: String = ["http://", "https://"].first(where: { uri.prefix($0.count).lowercased() == $0 })
            else { return nil }
            rest = rest.dropFirst(scheme.count).drop { $0 != slash && $0 != mark }
            if rest.first != slash { rest = [slash] + rest }
        }
        rest = rest.prefix { $0 != UInt8(ascii: "#") }
        let encoded: ArraySlice<UInt8> = rest.prefix { $0 != mark }
        guard let path: String = percentDecoded(encoded) else { return nil }
        self.path = path
        query = Query()
        guard encoded.count < rest.count else { return }
        guard let query = Query(parsing: String(decoding: rest.dropFirst(encoded.count + 1), as: UTF8.self)) else {
            return nil
        }
        self.query = query
    }
}
