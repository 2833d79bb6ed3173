// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import HTTP
import NIOCore
import NIOHTTP1
import Vocabulary

/// Calls a nodeos over HTTP, for the daemon and the commands. Each call completes by its deadline, on the loop of `http`.
/// Calls whose order matters must be made one after the other; they then share one connection.
public struct NodeosClient: Sendable {
    private static let headers: HTTPHeaders = ["content-type": "application/json"]

    public let http: HTTPClient
    private let url: ServiceURL
    private let producerURL: ServiceURL

    /// - Parameters:
    ///   - url: nodeos's HTTP address. A path in it comes before the paths of the calls.
    ///   - producerURL: the address of the APIs that are not public, if it differs.
    public init(url: ServiceURL, producerURL: ServiceURL? = nil, http: HTTPClient) {
        self.url = url
        self.producerURL = producerURL ?? url
        self.http = http
    }

    public var hasTwoAddresses: Bool { url != producerURL }

    /// The same nodeos through other connections, so that another thread does the work.
    public func using(_ http: HTTPClient) -> NodeosClient {
        NodeosClient(url: url, producerURL: producerURL, http: http)
    }

    /// Fails only with `NodeosFailure`.
    public func send<Answer>(_ call: NodeosCall<Answer>) -> EventLoopFuture<Answer> {
        response(to: call).flatMapThrowing { try $0.answer() }
    }

    /// The response, whatever its status, before it is parsed. Fails only with `NodeosFailure`.
    public func response<Answer>(to call: NodeosCall<Answer>) -> EventLoopFuture<NodeosResponse<Answer>> {
        let server = call.api == .chain || call.isBesideChainAPI ? url : producerURL
        var request = HTTPCall(
            .POST, server.appending(call.path), headers: Self.headers, body: ByteBuffer(string: call.body),
            timeout: call.timeout, maxAnswerBytes: call.maxAnswerBytes, repetition: .harmless)
        request.waitsForStalledServer = true
        return http.send(request).flatMapErrorThrowing { throw Self.failure($0) }.map {
            NodeosResponse(call: call, server: server, status: Int($0.status.code), body: $0.body)
        }
    }

    /// Passes somebody else's request to the chain API, and returns the response as it is. Fails only with
    /// `HTTPClientError`, which says whether anything was sent. The method is always POST: with TRACE or HEAD, nodeos and this
    /// client would disagree about where a message ends.
    public func relay(
        _ path: String, body: ByteBuffer, timeout: TimeAmount, maxAnswerBytes: Int,
        repetition: HTTPCall.Repetition
    ) -> EventLoopFuture<HTTPAnswer> {
        http.send(
            HTTPCall(
                .POST, url.appending(path), headers: Self.headers, body: body, timeout: timeout,
                maxAnswerBytes: maxAnswerBytes, repetition: repetition))
    }

    private static func failure(_ error: any Error) -> NodeosFailure {
        guard let error = error as? HTTPClientError else { return .noAnswer("\(error)") }
        let text = onOneLine(error.description)
        return switch error {
        case .badURL, .cannotConnect, .notPassedOn: .unreachable(text)
        case .noAnswer: .late(text)
        case .closedEarly, .cancelled: .noAnswer(text)
        case .badAnswer, .answerTooLarge: .garbage(text)
        }
    }
}
