// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOCore
import Raft

/// The one timer of a value that has a `nextWake`. That time changes with most events, and usually to a later one. So the
/// timer is only ever set to an earlier time, and its owner must expect it to fire early. Confined to one event loop.
final class WakeTimer {
    private let eventLoop: any EventLoop
    private let fire: () -> Void
    private var pending: (due: Instant, task: Scheduled<Void>)?

    init(on eventLoop: any EventLoop, fire: @escaping () -> Void) {
        self.eventLoop = eventLoop
        self.fire = fire
    }

    /// Makes the timer fire no later than `due`. Nil asks for nothing.
    func wake(by due: Instant?) {
        guard let due, pending.map({ due < $0.due }) ?? true else { return }
        cancel()
        let task = eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(max(due - Clock.now(), .zero))) {
            [weak self] in
            self?.pending = nil
            self?.fire()
        }
        pending = (due, task)
    }

    func cancel() { pending.take()?.task.cancel() }
}
