// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Gate
import NIOCore
import Raft

/// When the guarded producers make blocks, on a chain with several producers. What can be planned happens between their turns.
struct OwnTurns {
    /// So much time before a turn nothing is begun any more, in milliseconds: whoever takes over is ready by then.
    static let room: Int64 = 4_000
    /// The schedule changes seldom.
    static let validity = Duration.seconds(10)

    fileprivate(set) var schedule: ProducerSchedule?
    fileprivate var askedAt: Instant?
}

extension NodeosAttachment {
    /// To be called while nodeos answers.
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
        guard let attachment, replica.raft.role == .leader, obstacle(at: Clock.now()) == nil, attachment.isWell,
            let schedule = attachment.turns.schedule
        else { return nil }
        return schedule.wait(
            of: attachment.settings.producers.contains, at: Clock.unixMilliseconds(), room: OwnTurns.room
        ).map { .milliseconds($0) }
    }
}
