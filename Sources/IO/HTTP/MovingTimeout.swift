// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOCore

/// A time limit that changes with every request, and almost never passes. NIO searches all tasks of a loop to cancel one, so this
/// leaves its task in place when the limit becomes later, and sets the next one when that fires. Confined to one event loop.
final class MovingTimeout {
    private let eventLoop: any EventLoop
    private var limit: (deadline: NIODeadline, expired: () -> Void)?
    private var pending: (deadline: NIODeadline, task: Scheduled<Void>)?

    init(on eventLoop: any EventLoop) { self.eventLoop = eventLoop }

    /// Replaces the limit.
    func set(_ deadline: NIODeadline, expired: @escaping () -> Void) {
        limit = (deadline, expired)
        guard deadline < pending?.deadline ?? .distantFuture else { return }
        pending?.task.cancel()
        pending = (deadline, eventLoop.assumeIsolated().scheduleTask(deadline: deadline) { self.taskFired() })
    }

    func lift() { limit = nil }

    /// Lifts it, and leaves nothing on the loop.
    func cancel() {
        limit = nil
        pending.take()?.task.cancel()
    }

    private func taskFired() {
        pending = nil
        guard let (deadline, expired) = limit.take() else { return }
        if eventLoop.now < deadline { set(deadline, expired: expired) } else { expired() }
    }
}
