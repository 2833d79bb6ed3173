// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOConcurrencyHelpers
import NIOCore
import NIOHTTP1
import Networking

/// A handler on another event loop than its server's. The server's loop does all that a client can cause without a
/// whole request, and the handler's loop gets only what a `Lane` lets through.
public struct RemoteHandler: Sendable {
    private let loop: any EventLoop
    private let handler: @Sendable (Request) -> EventLoopFuture<Response>
    private let abandoned: @Sendable () -> Void

    /// Call this on the handler's loop.
    /// - Parameter onAbandonedRequest: called instead of the handler if the client has left while its request waited.
    public init(
        on eventLoop: any EventLoop, onAbandonedRequest: @escaping () -> Void = {},
        handler: @escaping HTTPServer.Handler
    ) {
        let bound = NIOLoopBound((handler: handler, abandoned: onAbandonedRequest), eventLoop: eventLoop)
        (loop, self.handler, abandoned) = (eventLoop, { bound.value.handler($0) }, { bound.value.abandoned() })
    }

    /// May be called on any thread.
    public init(
        anywhereFor eventLoop: any EventLoop, handler: @escaping @Sendable (Request) -> EventLoopFuture<Response>
    ) {
        (loop, self.handler, abandoned) = (eventLoop, handler, {})
    }

    /// For the server's own `onAbandonedRequest`.
    public func reportAbandonedRequest() { loop.execute(abandoned) }

    /// Passes a request to the handler. Fails with `HTTPRefusal.tooManyRequests` if the lane has no room; the handler
    /// has not seen the request then.
    /// - Parameters:
    ///   - lane: of the handler's loop. Nil passes the request on at once, for a caller that is always authenticated.
    ///   - topic: see `Sender`.
    ///   - serverLoop: the loop of the caller and of the result.
    ///   - ended: called once if the request gets its turn, with the response and the time since then.
    public func handle(
        _ request: Request, through lane: Lane?, topic: String = "", from serverLoop: any EventLoop,
        ended: @escaping @Sendable (Response?, TimeAmount) -> Void = { _, _ in }
    ) -> EventLoopFuture<Response> {
        let answer = serverLoop.makePromise(of: Response.self)
        let sender = Sender(request.origin, topic: topic)
        let client = Client(leavingWith: request.over)
        let run: @Sendable () -> Void = {
            let start = loop.now
            guard let over = client.beginWaiting(on: loop) else {
                abandoned()
                ended(nil, .zero)
                // Nobody reads this, but a promise must be completed.
                return answer.succeed(Response(status: .serviceUnavailable))
            }
            var request = request
            if request.over != nil { request.over = over }
            handler(request).hop(to: loop).whenComplete { result in
                answer.completeWith(result)
                client.end()
                ended(try? result.get(), loop.now - start)
            }
        }
        if let lane {
            lane.add(from: sender, bytes: request.body.readableBytes, run: run) {
                answer.fail(HTTPRefusal.tooManyRequests)
            }
        } else {
            loop.execute(run)
        }
        return answer.futureResult.map { response in
            guard case .stream(let start) = response.body, serverLoop !== loop else { return response }
            return .stream(on: serverLoop, headers: response.headers) { writer in
                writer.relay(to: start, through: lane, from: sender)
            }
        }
    }
}

/// Carries `Request.over` to the handler's loop.
private final class Client: Sendable {
    private enum State {
        case queued
        case waiting(EventLoopPromise<Void>)
        case over
    }

    private let state = NIOLockedValueBox(State.queued)

    init(leavingWith over: EventLoopFuture<Void>?) { over?.whenComplete { _ in self.end() } }

    /// Nil if the client has left.
    func beginWaiting(on loop: any EventLoop) -> EventLoopFuture<Void>? {
        state.withLockedValue { state in
            guard case .queued = state else { return nil }
            let over = loop.makePromise(of: Void.self)
            state = .waiting(over)
            return over.futureResult
        }
    }

    /// The client has left, or its response is on the way.
    func end() {
        let last = state.withLockedValue { state in
            defer { state = .over }
            return state
        }
        if case .waiting(let over) = last { over.succeed() }
    }
}
