// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Gate
import Raft

/// When the guarded producers make blocks, on a chain with several producers. Planned hand-overs happen between their
/// turns.
struct OwnTurns {
    /// No hand-over starts within this many milliseconds before a turn, so that the successor is ready in time.
    static let margin: Int64 = 4_000
    /// How long the schedule is cached: much less than a turn, so that a new producer is known before its turn ends.
    static let validity = Duration.seconds(2)
    /// The same while a change is announced. With an outdated schedule, another producer's slot looks like a missed one.
    static let validityBeforeChange = Duration.milliseconds(200)

    fileprivate(set) var active: ActiveSchedule?
    /// When a guarded producer entered the schedule; nil unless this peer saw it outside before.
    fileprivate(set) var enteredAt: Instant?
    fileprivate var askedAt: Instant?

    var schedule: ProducerSchedule? { active?.turns }
}

extension NodeosAttachment {
    /// Whether a guarded producer is in the active schedule; nil if that is unknown, or if the group makes all blocks.
    var isScheduled: Bool? {
        settings.producers == .all ? nil : turns.schedule?.producers.contains(where: settings.producers.contains)
    }

    /// Other producers build the chain, too, or are about to. A group with `nodeos.producers` may also be alone.
    var isAmongOthers: Bool { turns.active?.keys.keys.contains { !settings.producers.contains($0) } ?? false }

    /// The producer is in the schedule, and its next turn is further away than `OwnTurns.margin`.
    var isBetweenTurns: Bool {
        isScheduled == true
            && turns.schedule?.wait(
                of: settings.producers.contains, at: Clock.unixMilliseconds(), room: OwnTurns.margin) == 0
    }

    /// Reads the producer schedule from nodeos, unless the cached one is recent.
    func readSchedule() {
        let now = Clock.now()
        let validity = turns.active?.isAboutToChange == true ? OwnTurns.validityBeforeChange : OwnTurns.validity
        guard driver.status.isReachable, turns.askedAt.map({ now - $0 > validity }) ?? true else { return }
        turns.askedAt = now
        client.schedule().assumeIsolated().whenSuccess { [weak self] schedule in
            guard let self, schedule != turns.active else { return }
            let wasScheduled = isScheduled
            turns.active = schedule
            if settings.producers != .all {
                node.missedSlots.watch.ownTurns = schedule.turns.producers.map(settings.producers.contains)
            }
            if let isScheduled, isScheduled != wasScheduled ?? true {
                turns.enteredAt = isScheduled ? Clock.now() : nil
                node.announce(.nodeos, "the producer is \(isScheduled ? "in" : "not in") the chain's schedule")
            }
            follow(Clock.now())
        }
    }
}

extension Node {
    /// How long it takes until leadership can be handed over without an empty slot. Nil: there is nothing to wait for.
    var turnEndsIn: Duration? {
        guard let attachment, replica.raft.role == .leader, obstacle(at: Clock.now()) == nil, attachment.isHealthy,
            attachment.settings.producers != .all, let schedule = attachment.turns.schedule
        else { return nil }
        return schedule.wait(
            of: attachment.settings.producers.contains, at: Clock.unixMilliseconds(), room: OwnTurns.margin
        ).map { .milliseconds($0) }
    }
}
