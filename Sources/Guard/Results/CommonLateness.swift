// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft

/// Notices that hand-overs from a running nodeos do not help, as when all machines are overloaded. Each of them costs a
/// block that might still have come. From then on, a leader gives its nodeos time to recover.
struct CommonLateness {
    /// Leadership that comes straight back may be due to an unrelated fault of the successor.
    private static let changesOfLeader: Term = 3
    /// Longer than a peer needs to report that its nodeos stalls, too.
    private static let patience = Duration.seconds(2)

    /// Since the group was last well.
    private var firstHandOver: (term: Term, at: Instant)?
    private var retry = RetryPause()
    /// Since when the local nodeos has had a fault, and another one none.
    private var worseSince: Instant?
    /// Since the last whole turn.
    private var hasStalled = false
    private var run: (last: BlockTimestamp, length: UInt32)?

    /// Leadership has gone round, and nobody has done better meanwhile.
    func isProved(in term: Term, at now: Instant) -> Bool {
        firstHandOver.map { term >= $0.term + Self.changesOfLeader && now - $0.at < retry.length } ?? false
    }

    func toleratesFault(in term: Term, at now: Instant) -> Bool {
        isProved(in: term, at: now) && now - (worseSince ?? now) < Self.patience
    }

    /// A leader calls this several times a second while `isProved`.
    mutating func watch(hasFault: Bool, hasSuccessor: Bool, at now: Instant) {
        if hasFault { hasStalled = true }
        worseSince = hasFault && hasSuccessor ? worseSince ?? now : nil
    }

    mutating func stopWatching() { worseSince = nil }

    mutating func handedOver(in term: Term, at now: Instant) {
        if let firstHandOver {
            guard now - firstHandOver.at >= retry.length else { return }
            retry.extend()
        }
        firstHandOver = (term, now)
    }

    mutating func blockWasCommitted(in slot: BlockTimestamp) {
        let before = run.map { $0.last.slot &+ 1 == slot.slot ? $0.length : 0 } ?? 0
        run = (slot, before + 1)
        guard run?.length == ProducerSchedule.turn else { return }
        // Stalls can miss a turn by chance.
        if hasStalled { (hasStalled, run) = (false, nil) } else { self = CommonLateness() }
    }
}

extension NodeosGuard {
    /// nodeos runs, so its fault may end by itself, and other peers have done no better.
    func awaitsRecovery(_ facts: Facts) -> Bool {
        !status.isPortClosed && commonLateness.toleratesFault(in: facts.replica.raft.term, at: facts.now)
    }

    mutating func watchLateness(_ facts: Facts) {
        guard facts.isLeader, commonLateness.isProved(in: facts.replica.raft.term, at: facts.now) else {
            return commonLateness.stopWatching()
        }
        // Between two turns, no block can show that nodeos has recovered.
        let hasFault = fault(facts) != nil || record.emptySlots != nil && isOwnSlot(facts)
        commonLateness.watch(
            hasFault: hasFault, hasSuccessor: !facts.replica.peersWithHealthyNodeos.isEmpty, at: facts.now)
    }

    private func isOwnSlot(_ facts: Facts) -> Bool {
        guard producers != .all, let last = BlockTimestamp(containingUnixMilliseconds: facts.wallClock) else {
            return true
        }
        return turns.schedule?.nextSlot(of: producers.contains, after: last)?.slot == last.slot &+ 1
    }
}
