// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import AMQP
import Configuration
import NIOCore
import Raft

/// Finds out whether this peer could consume the queue and reply: it logs in, and tries its rights. Otherwise a firewall, a
/// wrong password or a missing permission would show only after a takeover or a switch. Runs on the node's event loop.
final class BrokerProbe {
    /// The broker logs each connection.
    private static let (usualPause, pauseAfterFailure) = (Duration.seconds(60), Duration.seconds(2))

    private let group: any Group
    private var settings: AMQPSettings
    private var session: AMQPConsumer?
    private var isWanted = false
    private var failuresInARow = 0
    private lazy var timer = WakeTimer(on: group.eventLoop) { [weak self] in self?.open() }
    /// Set when each address has failed twice, since a name may have a second IP address.
    private(set) var problem: String?

    init(_ settings: AMQPSettings, group: any Group) {
        (self.settings, self.group) = (settings, group)
        self.settings.purpose = .checkRights
    }

    /// Does nothing if it has been started.
    func start() {
        guard !isWanted else { return }
        isWanted = true
        timer.wake(by: Clock.now())
    }

    func stop() {
        isWanted = false
        timer.cancel()
        session?.close()
    }

    private func open() {
        guard isWanted, session == nil else { return }
        session = AMQPConsumer(settings, eventLoop: group.eventLoop, logger: group.logger) { self.received($0) }
    }

    private func received(_ event: AMQPEvent) {
        switch event {
        case .opened:
            (problem, failuresInARow) = (nil, 0)
            session?.close()
        case .closed(let reason):
            session = nil
            guard isWanted else { return }
            if reason != .asked {
                (settings.failedSessions, failuresInARow) = (settings.failedSessions + 1, failuresInARow + 1)
                if failuresInARow >= 2 * settings.addresses.count { problem = reason.description }
            }
            timer.wake(by: Clock.now() + (reason == .asked ? Self.usualPause : Self.pauseAfterFailure))
        case .counted, .delivered, .repliesLost: break
        }
    }
}
