// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOCore

/// Callers that wait for the same kind of event, such as a commit or the end of a transfer. Used on the event loop.
final class Waiters<Outcome: Sendable> {
    private var waiting: [(promise: EventLoopPromise<Outcome>, isReady: () -> Bool)] = []

    var isEmpty: Bool { waiting.isEmpty }
    /// Requests from outside must check this limit before they wait.
    var isFull: Bool { waiting.count >= 1024 }

    /// Waits without a timeout, for events that have a deadline of their own.
    func wait(on eventLoop: any EventLoop) -> EventLoopFuture<Outcome> {
        let promise = eventLoop.makePromise(of: Outcome.self)
        waiting.append((promise, { true }))
        return promise.futureResult
    }

    /// Returns `fallback` after the timeout. `resume` skips this caller while `isReady` is false.
    func wait(
        on eventLoop: any EventLoop, atMost timeout: TimeAmount, fallback: Outcome,
        isReady: @escaping () -> Bool = { true }
    ) -> EventLoopFuture<Outcome> {
        let promise = eventLoop.makePromise(of: Outcome.self)
        waiting.append((promise, isReady))
        let timer = eventLoop.assumeIsolated().scheduleTask(in: timeout) {
            self.waiting.removeAll { $0.promise == promise }
            promise.succeed(fallback)
        }
        return promise.futureResult.always { _ in timer.cancel() }
    }

    func resume(with outcome: Outcome, readyOrNot: Bool = false) {
        // Remove them first, because a resumed caller may inspect this list or wait again.
        let resumed = waiting.filter { readyOrNot || $0.isReady() }
        waiting.removeAll { readyOrNot || $0.isReady() }
        for waiter in resumed { waiter.promise.succeed(outcome) }
    }
}
