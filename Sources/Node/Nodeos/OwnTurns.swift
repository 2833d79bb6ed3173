// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft

/// When the guarded producers make blocks, on a chain with several producers. Planned hand-overs happen between their
/// turns.
struct OwnTurns {
    /// No hand-over starts within this many milliseconds before a turn, so that the successor is ready in time.
    static let margin: Int64 = 4_000
    /// How long the schedule is cached. It rarely changes.
    static let validity = Duration.seconds(10)

    fileprivate(set) var schedule: ProducerSchedule?
    fileprivate var askedAt: Instant?
}

extension NodeosAttachment {
    /// Reads the producer schedule from nodeos, unless the cached one is recent.
    func readSchedule() {
        let now = Clock.now()
        guard settings.producers != .all, turns.askedAt.map({ now - $0 > OwnTurns.validity }) ?? true else { return }
        turns.askedAt = now
        client.schedule().assumeIsolated().whenSuccess { [weak self] schedule in
            guard let self else { return }
            turns.schedule = schedule
            node.missedSlots.watch.ownTurns = schedule.producers.map(settings.producers.contains)
        }
    }
}

extension Node {
    /// How long it takes until leadership can be handed over without an empty slot. Nil: there is nothing to wait for.
    var turnEndsIn: Duration? {
        guard let attachment, replica.raft.role == .leader, obstacle(at: Clock.now()) == nil, attachment.isHealthy,
            let schedule = attachment.turns.schedule
        else { return nil }
        return schedule.wait(
            of: attachment.settings.producers.contains, at: Clock.unixMilliseconds(), room: OwnTurns.margin
        ).map { .milliseconds($0) }
    }
}
