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
    /// After a stall, nodeos seems to lag until its head is read again. A real lag can cost the whole turn.
    private static let patienceWithLag = NodeosTiming.infoInterval + .milliseconds(50)
    /// A short incident moves leadership round, too. It is over after a turn's time without trouble.
    private static let calmTime = Duration.seconds(6)
    /// Trouble in so many periods of this length is lasting. Then calm proves nothing, as stalls may show only in turns.
    private static let (lastingPeriods, period) = (3, Duration.seconds(15))

    /// Since the group was last well.
    private var firstHandOver: (term: Term, at: Instant)?
    /// The changes of leader and the tolerated faults since then.
    private var trouble: (latest: Instant, periods: Int, periodBegan: Instant)?
    private var leader: PeerID?
    private var retry = RetryPause()
    /// Since when the local nodeos has had a fault, and another one none.
    private var worseSince: Instant?
    private var lagsSince: Instant?
    /// Since the last whole turn.
    private var hasStalled = false
    private var run: (last: BlockTimestamp, length: UInt32)?

    /// Leadership has gone round, nobody has done better meanwhile, and the trouble goes on.
    func isProved(in term: Term, at now: Instant) -> Bool {
        guard let firstHandOver, let trouble, now - firstHandOver.at < retry.length else { return false }
        let goesOn = trouble.periods == Self.lastingPeriods || now - trouble.latest < Self.calmTime
        return goesOn && term >= firstHandOver.term + Self.changesOfLeader
    }

    func toleratesFault(in term: Term, at now: Instant) -> Bool {
        isProved(in: term, at: now) && now - (worseSince ?? now) < Self.patience
            && now - (lagsSince ?? now) < Self.patienceWithLag
    }

    /// A leader calls this several times a second while `isProved`.
    mutating func watch(hasFault: Bool, lags: Bool = false, hasSuccessor: Bool, at now: Instant) {
        if hasFault {
            hasStalled = true
            noteTrouble(at: now)
        }
        lagsSince = lags ? lagsSince ?? now : nil
        worseSince = hasFault && hasSuccessor ? worseSince ?? now : nil
    }

    mutating func stopWatching() { (worseSince, lagsSince) = (nil, nil) }

    mutating func saw(leader new: PeerID, at now: Instant) {
        if new != leader, firstHandOver != nil { noteTrouble(at: now) }
        leader = new
    }

    private mutating func noteTrouble(at now: Instant) {
        if let began = trouble?.periodBegan, now - began < Self.period {
            trouble?.latest = now
        } else {
            trouble = (now, min((trouble?.periods ?? 0) + 1, Self.lastingPeriods), now)
        }
    }

    mutating func handedOver(in term: Term, at now: Instant) {
        noteTrouble(at: now)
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
        if let leader = facts.replica.raft.leader { commonLateness.saw(leader: leader, at: facts.now) }
        guard facts.isLeader, commonLateness.isProved(in: facts.replica.raft.term, at: facts.now) else {
            return commonLateness.stopWatching()
        }
        // Between two turns, no block can show that nodeos has recovered.
        let hasFault = fault(facts) != nil || record.emptySlots != nil && isOwnSlot(facts)
        commonLateness.watch(
            hasFault: hasFault, lags: lag(facts) != nil, hasSuccessor: !facts.replica.peersWithHealthyNodeos.isEmpty,
            at: facts.now)
    }

    private func isOwnSlot(_ facts: Facts) -> Bool {
        guard producers != .all, let last = BlockTimestamp(containingUnixMilliseconds: facts.wallClock) else {
            return true
        }
        return turns.schedule?.nextSlot(of: producers.contains, after: last)?.slot == last.slot &+ 1
    }
}
