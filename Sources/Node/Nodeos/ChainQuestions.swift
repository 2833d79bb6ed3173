// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Gate
import ProducerHA
import Raft

// Asks nodeos what the decisions of `NodeosGuard` need to know about the chain, and acts on their findings.

extension NodeosAttachment {
    /// Reads the producer schedule from nodeos, unless the cached one is recent.
    func readSchedule() {
        guard asksForSchedule() else { return }
        client.schedule().assumeIsolated().whenSuccess { [weak self] schedule in
            guard let self else { return }
            let isNew = schedule != turns.active
            let hasEnteredOrLeft = scheduleWasRead(schedule)
            guard isNew else { return }
            if settings.producers != .all {
                observer?.scheduleChanged(ownTurns: schedule.turns.producers.map(settings.producers.contains))
            }
            if hasEnteredOrLeft {
                group.announce(.nodeos, "the producer is \(isScheduled == true ? "in" : "not in") the chain's schedule")
            }
            follow(Clock.now())
        }
    }

    func lookForBlocksSignedElsewhere() {
        guard let id = findBlockSignedElsewhere() else { return }
        group.announce(
            .nodeos,
            """
            the chain has built on block \(id.blockNumber) of this producer, which the group did not commit: another \
            nodeos has the key. The group follows the chain; find that nodeos and stop it
            """, ["block_num": .integer(Int64(id.blockNumber)), "block_id": .string(id.hex)], level: .critical)
    }

    /// Lets the log take blocks with gaps once every member's file has `nodeos.producers`. No version that would
    /// ignore the entry reports that.
    func widenLogIfAllAgree() {
        let isLogNarrowerThanFile = settings.producers != .all && group.replica.state.producers == .sole
        guard group.isLeader, isLogNarrowerThanFile else { return }
        guard group.others.allSatisfy({ peerChains[$0]?.acceptsOtherProducers == true }) else { return }
        group.perform { $0.admitOtherProducers(at: $1) }
    }
}
