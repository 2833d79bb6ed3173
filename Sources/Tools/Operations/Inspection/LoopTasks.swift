// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOCore

// Lets the status round use `async` without leaving the event loop of its connections.

extension EventLoop {
    /// Runs `body` and its child tasks on this loop. So they may use state that is confined to it, and they need no thread of
    /// Swift's shared pool, all of which a blocking caller may hold.
    func runTask<Value: Sendable>(_ body: @escaping @Sendable () async -> Value) -> EventLoopFuture<Value> {
        let promise: EventLoopPromise<Value> = makePromise()
        Task.detached(executorPreference: LoopExecutor(self)) { promise.succeed(await body()) }
        return promise.futureResult
    }
}

private final class LoopExecutor: TaskExecutor {
    private let loop: any EventLoop

    init(_ loop: any EventLoop) { self.loop = loop }

    func enqueue(_ job: consuming ExecutorJob) {
        let unowned: UnownedJob = UnownedJob(job)
        loop.execute { unowned.runSynchronously(on: self.asUnownedTaskExecutor()) }
    }
}

extension Array where Element: Sendable {
    /// Transforms all elements at the same time, and keeps their order.
    func concurrentMap<Value: Sendable>(_ transform: @escaping @Sendable (Element) async -> Value) async -> [Value] {
        await withTaskGroup(of: (index: Int, value: Value).self) { group in
            for (index, element) in enumerated() { group.addTask { (index, await transform(element)) } }
            var results: [Value?] = map { _ in nil }
            for await result in group { results[result.index] = result.value }
            return results.compactMap(\.self)
        }
    }
}
