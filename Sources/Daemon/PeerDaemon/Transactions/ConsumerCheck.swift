// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import AMQP
import Configuration
import Queue
import Raft

/// Asks the broker's other nodes the questions of one session's `ConsumerWatch`. Runs on the node's event loop.
final class ConsumerCheck {
    private let group: any Group
    private let settings: AMQPSettings
    private let move: (_ distance: Int) -> Void
    private var watch: ConsumerWatch
    private var question: AMQPConsumer?
    private var count: QueueCount?
    private var isStopped = false
    private lazy var timer = WakeTimer(on: group.eventLoop) { [weak self] in self?.ask() }

    /// - Parameter move: called if the session must yield to one with the node that far down the list.
    init(_ settings: AMQPSettings, group: any Group, move: @escaping (_ distance: Int) -> Void) {
        (self.settings, self.group, self.move) = (settings, group, move)
        watch = ConsumerWatch(listedNodes: settings.addresses.count, at: Clock.now())
        ask()
    }

    /// Why the queue may stand although the session is open.
    var doubt: String? {
        guard watch.verdict == .unconfirmed else { return nil }
        return "no listed node but \(settings.address.endpoint) answers for it, so that one may be cut off from its "
            + "cluster; check the other nodes, and the network to them"
    }

    func delivered() { watch.delivered(at: Clock.now()) }

    func stop() {
        isStopped = true
        timer.cancel()
        question?.close()
    }

    private func ask() {
        guard let distance = watch.question(at: Clock.now()) else { return timer.wake(by: watch.nextWake) }
        var other = settings
        other.purpose = .count
        other.failedSessions += distance
        question = AMQPConsumer(other, eventLoop: group.eventLoop, logger: group.logger) { self.received($0) }
    }

    private func received(_ event: AMQPEvent) {
        switch event {
        case .counted(let found): count = found
        case .opened: question?.close()
        case .closed:
            question = nil
            guard !isStopped else { return }
            watch.answered(count.take(), at: Clock.now())
            if case .move(let distance) = watch.verdict { move(distance) } else { ask() }
        case .delivered, .repliesLost: break
        }
    }
}
