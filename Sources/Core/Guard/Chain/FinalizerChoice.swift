// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Keys
import Raft

/// Decides when a leader activates the finalizer key of its own nodeos.
///
/// A change of the chain's finalizer policy is not worth a short hand-over, so a leader normally waits for `delay`.
/// But while the active key is on a dead machine, the producer does not vote at all.
struct FinalizerChoice {
    /// Where the producer's active key is, according to the system contract and the peers' reports.
    enum ActiveKey: Hashable {
        case here
        case onLivingPeer
        case onNoLivingPeer
        /// The contract's table cannot be read, or a peer does not report its keys.
        case unknown

        /// - Parameter peers: the keys of each linked peer whose nodeos answers; nil for one that does not report them.
        init(_ active: FinalizerKey?, own: FinalizerKey, peers: [[FinalizerKey.Fingerprint]?]) {
            guard let active else {
                self = .unknown
                return
            }
            if active == own {
                self = .here
            } else if peers.contains(where: { $0?.contains(active.fingerprint) ?? false }) {
                self = .onLivingPeer
            } else {
                self = peers.contains(nil) ? .unknown : .onNoLivingPeer
            }
        }
    }

    /// A restart of a peer takes less than this.
    static let absence = Duration.seconds(3)
    /// Time before the next attempt, and limit for its result. A transaction is valid for a minute.
    static let retry = Duration.seconds(60)
    /// How often the table is read while the key is active. Otherwise it is read every second.
    static let recheck = Duration.seconds(10)

    let delay: Duration
    /// When this peer began to lead.
    let since: Instant
    private var absent = HeldSince()
    private var readAt: Instant
    private var sendAt: Instant

    init(delay: Duration, since: Instant) {
        self.delay = delay
        self.since = since
        (readAt, sendAt) = (since, since)
    }

    func shouldReadTable(at now: Instant) -> Bool { now >= readAt }

    mutating func shouldActivate(_ key: ActiveKey, at now: Instant) -> Bool {
        absent.observe(key == .onNoLivingPeer, at: now)
        guard key != .here, now >= sendAt else { return false }
        return now - since >= delay || absent.hasHeld(for: Self.absence, at: now)
    }

    mutating func actionWasSent(at now: Instant) { sendAt = now + Self.retry }

    /// Ends the long pause, so that an action that a fork undoes is soon repeated.
    mutating func keyBecameActive(at now: Instant) { (readAt, sendAt) = (now + Self.recheck, now + Self.recheck) }
}
