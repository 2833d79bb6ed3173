// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import NIOCore
import NIOHTTP1
import Vocabulary

/// One call: the request, and the limits for the response.
public struct HTTPCall: Sendable {
    public enum Repetition: Sendable {
        /// The call may be repeated without harm. It may use an open connection, and is sent again if that breaks
        /// before the response begins.
        case harmless
        /// The call gets a connection of its own and is sent once.
        case harmful
        /// The call may use an open connection, but is sent once: the caller must know of every repetition.
        case leftToCaller
    }

    public var method: HTTPMethod
    public var url: ServiceURL
    public var headers: HTTPHeaders
    public var body: ByteBuffer
    /// Includes name look-up, connecting and the complete response.
    public var timeout: TimeAmount
    /// A shorter limit for the connection alone, without the look-up.
    public var connectTimeout: TimeAmount?
    /// Largest body of the response, in bytes.
    public var maxAnswerBytes: Int
    public var repetition: Repetition
    /// The server keeps a connection until it has answered, so a stall must not bring it ever more. See `LateCalls`.
    public var waitsForStalledServer = false

    /// - Parameter repetition: nil means harmless for GET and HEAD, and harmful for all other methods.
    public init(
        _ method: HTTPMethod, _ url: ServiceURL, headers: HTTPHeaders = [:], body: ByteBuffer = ByteBuffer(),
        timeout: TimeAmount, maxAnswerBytes: Int = 64 << 20, repetition: Repetition? = nil
    ) {
        self.method = method
        self.url = url
        self.headers = headers
        self.body = body
        self.timeout = timeout
        self.maxAnswerBytes = maxAnswerBytes
        self.repetition = repetition ?? (method == .GET || method == .HEAD ? .harmless : .harmful)
    }
}

/// A complete response, whatever its status.
public struct HTTPAnswer: Sendable {
    public var status: HTTPResponseStatus
    public var headers: HTTPHeaders
    public var body: ByteBuffer
}

/// Why there is no response.
public enum HTTPClientError: Error, Hashable, Sendable, CustomStringConvertible {
    /// Nothing was sent: the URL cannot be used.
    case badURL(String)
    /// Nothing was sent: there was no connection.
    case cannotConnect(ConnectFailure)
    /// Nothing was sent: a peer that should have forwarded the call did not.
    case notPassedOn(String)
    /// The request was sent, at least in part, and no complete response came in time. Outcome unknown.
    case noAnswer(after: TimeAmount)
    /// The request was sent, at least in part, and the connection closed before the response was complete. Outcome
    /// unknown.
    case closedEarly
    /// The request was sent, and the response is not HTTP. Outcome unknown.
    case badAnswer(what: String)
    /// The request was sent, and the response is larger than the caller's limit. Outcome unknown.
    case answerTooLarge(limitBytes: Int)
    /// The caller cancelled the call. Outcome unknown.
    case cancelled

    public enum Conclusion: Sendable { case nothingWasSent, outcomeUnknown }

    public var conclusion: Conclusion {
        switch self {
        case .badURL, .cannotConnect, .notPassedOn: .nothingWasSent
        case .noAnswer, .closedEarly, .badAnswer, .answerTooLarge, .cancelled: .outcomeUnknown
        }
    }

    public var description: String {
        switch self {
        case .badURL(let text), .notPassedOn(let text): text
        case .cannotConnect(let reason): "cannot connect to \(reason); nothing was sent"
        case .noAnswer(let after):
            "no whole answer within \(after.nanoseconds / 1_000_000) ms; whether the request was carried out is unknown"
        case .closedEarly:
            "the connection closed before the answer was whole; whether the request was carried out is unknown"
        case .badAnswer(let what):
            "the answer is not HTTP (\(what)); is this the right port, and is it http or https? Whether the request was carried out is unknown"
        case .answerTooLarge(let limit):
            "the answer is over \(limit) bytes and was not read; the request may have been carried out"
        case .cancelled: "given up; whether the request was carried out is unknown"
        }
    }
}

extension ServiceURL {
    /// The name that the server's certificate must have; nil for an address.
    public var serverName: String? {
        if (try? SocketAddress(ipAddress: host, port: 0)) != nil { return nil }
        return host.hasSuffix(".") ? String(host.dropLast()) : host
    }
}
