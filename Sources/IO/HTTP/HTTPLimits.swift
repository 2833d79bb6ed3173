// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import NIOCore
import NIOHTTP1

/// All limits of the HTTP server. A client that exceeds one is told so if possible, and its connection is closed.
public struct HTTPLimits: Sendable {
    /// The largest request: a block of 8 MiB, twice that as hexadecimal digits, and 1 MiB for the JSON around it.
    public static let defaultBodyBytes = 17 << 20

    /// Largest body of a request in bytes, by method and decoded path. Above it: 413.
    public var maxBodyBytes: @Sendable (HTTPMethod, _ path: String) -> Int = { _, _ in HTTPLimits.defaultBodyBytes }
    /// Bodies of all requests that are being received or answered, in bytes. Above it: 503. A trusted request may
    /// use twice as much, here and in `maxAnswerBytesInAll`.
    public var maxBodyBytesInAll = 128 << 20
    /// Target and header fields of one request, in bytes. Above it: 431.
    public var maxHeaderBytes = 16 << 10
    /// Responses that clients have not accepted yet, in bytes, over all connections. Small responses are always sent.
    public var maxAnswerBytesInAll = 64 << 20
    /// Whether a request to this path may change something. If there is no room for its response, the connection is
    /// closed, because 503 would tell the client that nothing was done.
    public var hasEffect: @Sendable (_ path: String) -> Bool = { _ in false }
    /// Header fields of one request, and likewise the parameters in its query. Above it: 431.
    public var maxHeaderFields = 128
    /// Connections served at the same time. Above it: 503.
    public var maxConnections = 512
    /// The share of `maxConnections`, 0 to 1, that one address of another machine may use. Above it: 503.
    public var maxShareOfOneAddress = 0.5
    /// Additional connections for clients on this machine, half of them only for its unix socket, so that an operator
    /// can always look for the cause.
    public var reservedForThisMachine = 32
    /// Additional connections for clients whose first request is trusted.
    public var reservedForTrusted = 32
    /// New TLS connections from other machines, because each costs this loop a signature. Above it they are closed
    /// without a response.
    public var maxHandshakesPerSecond = 100
    /// An address that has had fewer handshakes than this in the current second is admitted up to ten times that limit,
    /// so that a flood from elsewhere does not lock it out.
    public var modestHandshakesPerSecond = 5
    /// Connections above the limits that wait for their first request, or are being refused. One more closes the oldest
    /// of the address that has the most, without a response.
    public var maxTurnedAway = 64
    /// How long such a connection may take for the head of its request, including TLS. Then it gets 503.
    public var surplusTime: TimeAmount = .seconds(2)
    /// Until the first byte of the first request, including TLS.
    public var openingTime: TimeAmount = .seconds(10)
    /// Time between requests. The time in which the client accepts the last response counts, too.
    public var idleTime: TimeAmount = .seconds(75)
    /// From the first byte of a request to its last. Above it: 408.
    public var requestTime: TimeAmount = .seconds(30)
    /// How long a rejected client's remaining bytes are read and discarded, so that it can read the response.
    public var lingerTime: TimeAmount = .seconds(5)
    /// The most bytes that are discarded.
    public var maxLingerBytes = 64 << 20
    /// Bytes of a streaming response that its client has not accepted yet. Above it the connection is closed.
    public var maxStreamBytes = 256 << 10
    /// How long `stop` waits for requests that are being answered.
    public var stopTime: TimeAmount = .seconds(5)

    public init() {}
}

extension NIOHTTPDecoderLimitConfiguration {
    init(bytes: Int, fields: Int) {
        self.init()
        maxHeaderFieldSize = bytes
        maxHeaderListSize = bytes
        maxHeaderFieldCount = fields
    }
}

extension HTTPHeaders {
    /// The declared length of the body. One that does not fit into an Int exceeds every limit.
    var contentLength: Int { first(name: "content-length").map { Int($0, radix: 10) ?? .max } ?? 0 }
}
