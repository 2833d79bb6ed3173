// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import ReplicatedState

/// The latest block of a guarded producer that nodeos has accepted, and that this region has not made. It shows that the active
/// region lives, also while its API cannot be reached.
///
/// Only nodeos's head counts, because nodeos has checked its signature. If a block counted as soon as it passed the gate,
/// anybody could keep the region from taking over.
package struct OtherRegionsBlock {
    package let height: UInt32
    package let slot: BlockTimestamp
    package let acceptedAt: Instant
}

extension NodeosGuard {
    /// Call this whenever nodeos's head, or what is known of it, may have changed.
    mutating func noteBlockOfOtherRegion(_ facts: Facts) {
        guard !facts.isActive else {
            latestOfOtherRegion = nil
            return
        }
        let status = status
        guard let head = status.reportedHead, let slot = status.headTime, hasTheGroupsChain(facts),
            [latestOfOtherRegion?.slot, facts.state.lastBlock?.block.slot].allSatisfy({ $0.map { slot > $0 } ?? true })
        else { return }
        let block = provenance(ofReported: head, madeBy: status.headProducer, at: slot, facts)
        guard !block.isForeign, block.isReceived || block.signOfOtherRegion != nil else { return }
        latestOfOtherRegion = OtherRegionsBlock(height: head.blockNumber, slot: slot, acceptedAt: facts.now)
    }

    /// That block, and the earliest of the producer's last `slots` slots. Nil while this region is active or the only one, and
    /// if the producer has no slots.
    package func arrivals(inLast slots: Int, _ facts: Facts) -> (last: OtherRegionsBlock?, dueFrom: BlockTimestamp)? {
        guard !facts.isActive, !facts.replica.regions.others.isEmpty,
            let clock = BlockTimestamp(containingUnixMilliseconds: facts.wallClock),
            let due = turns.schedule?.earliest(ofLast: slots, slotsOf: producers.contains, upTo: clock)
        else { return nil }
        return (latestOfOtherRegion, due)
    }
}
