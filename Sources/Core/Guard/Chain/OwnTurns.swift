// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import ReplicatedState

/// When the guarded producers make blocks, on a chain with several producers. Planned hand-overs happen between their
/// turns.
package struct OwnTurns {
    /// No hand-over starts within this many milliseconds before a turn, so that the successor is ready in time.
    static let margin: Int64 = 4_000
    /// How long the schedule is cached: much less than a turn, so that a new producer is known before its turn ends.
    static let validity = Duration.seconds(2)
    /// The same while a change is announced. With an outdated schedule, another producer's slot looks like a missed one.
    static let validityBeforeChange = Duration.milliseconds(200)

    package fileprivate(set) var active: ActiveSchedule?
    /// When a guarded producer entered the schedule; nil unless this peer saw it outside before.
    package fileprivate(set) var enteredAt: Instant?
    fileprivate var askedAt: Instant?
    fileprivate var answeredAt: Instant?

    package init() {}

    package var schedule: ProducerSchedule? { active?.turns }

    /// A nodeos that has stopped answering cannot say that an announced schedule has taken effect.
    func schedulesThatMayHaveBegun(at now: Instant) -> [ProducerSchedule] {
        guard let active, let answeredAt else { return [] }
        return now - answeredAt > Self.validityBeforeChange + OverdueBlockWatch.longestDelay ? active.upcoming : []
    }
}

extension NodeosGuard {
    /// Whether a guarded producer is in the active schedule; nil if that is unknown, or if the group makes all blocks.
    package var isScheduled: Bool? {
        producers == .all ? nil : turns.schedule?.producers.contains(where: producers.contains)
    }

    /// Other producers build the chain, too, or are about to.
    ///
    /// Rule "the chain says": the schedule decides this, and `nodeos.producers` only allows it. While the schedule is unknown,
    /// the rules of a sole producer apply. Say setup has written that key for a chain's only producer, which is at block 500. If
    /// the key decided, the group would start beside that producer, and both would make their own block 501 irreversible.
    package var isAmongOthers: Bool { turns.active?.keys.keys.contains { !producers.contains($0) } ?? false }

    /// The same, also while no nodeos gives a schedule, as after a power failure. The log then shows the latest blocks of other
    /// producers: as its head, or as heights that it has skipped just before the last turn.
    package func showsOtherProducers(_ facts: Facts) -> Bool {
        guard turns.active == nil, case .only(let names) = producers, let head = facts.state.head?.block else {
            return isAmongOthers
        }
        guard producers.contains(head.producer) else { return head.producer != Name(rawValue: 0) }
        let blocks = facts.replica.blocks
        let known = max(blocks.firstHeight(from: 0) ?? head.number, facts.state.region.base?.blockNumber ?? 0)
        let recent = (min(known, head.number)..<head.number).dropFirst().suffix(
            names.count * Int(ProducerSchedule.turn))
        return recent.contains { blocks.index(ofHeight: $0) == nil }
    }

    /// In milliseconds, until the first moment that is outside the guarded producers' turns and their margin.
    private func timeUntilGap(_ facts: Facts) -> Int64? {
        turns.schedule?.wait(of: producers.contains, at: facts.wallClock, room: OwnTurns.margin)
    }

    /// The producer is in the schedule, and its next turn is further away than `OwnTurns.margin`.
    package func isBetweenTurns(_ facts: Facts) -> Bool { isScheduled == true && timeUntilGap(facts) == 0 }

    /// How long it takes until leadership can be handed over without an empty slot. Nil: there is nothing to wait for.
    package func turnEndsIn(_ facts: Facts) -> Duration? {
        guard producers != .all, obstacleToProducing(facts) == nil, isHealthy(facts) else { return nil }
        return timeUntilGap(facts).map { .milliseconds($0) }
    }

    /// Asks nodeos for the schedule, unless the cached one is recent.
    mutating func readSchedule(at now: Instant) {
        let validity = turns.active?.isAboutToChange == true ? OwnTurns.validityBeforeChange : OwnTurns.validity
        guard status.isReachable, turns.askedAt.map({ now - $0 > validity }) ?? true else { return }
        turns.askedAt = now
        actions.append(.readSchedule)
    }

    /// - Returns: whether it differs from the last one.
    mutating func scheduleWasRead(_ schedule: ActiveSchedule, at now: Instant) -> Bool {
        let (wasScheduled, isNew) = (isScheduled, schedule != turns.active)
        (turns.active, turns.answeredAt) = (schedule, now)
        if let isScheduled, isScheduled != wasScheduled ?? true {
            turns.enteredAt = isScheduled ? now : nil
            tell(.scheduled(isScheduled))
        }
        return isNew
    }
}
