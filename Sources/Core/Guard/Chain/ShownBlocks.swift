// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope

/// Decides whether the API may show a block of the local nodeos, its id, or the state that it made.
///
/// Rule "shown head": the API shows the id of nodeos's head only if that block is committed or public. Say peer 1 signs
/// 101a and is cut off, and peer 2 commits 101b. Peer 1's log then gets a block 101, while its nodeos still has 101a as
/// its head. If the height sufficed, clients would see two blocks 101.
enum ShownBlocks {
    /// The first row that fits decides.
    static func mayShow(_ block: Provenance, on branch: NodeosBranch) -> Bool {
        switch (block.signOfOtherRegion, branch) {
        case _ where block.record == .committed || block.isForeign || block.isInPublicChain: true
        case (nil, _): false
        case (.emptyLog, _): true
        // Rule "after a loss": after a recorded loss or a rebase, the API shows a head that could be orphaned only once
        // nodeos has had a block from outside. Say a standby's log ended at 55, and an operator has rebased it onto 50.
        // The orphaned block 55 is still the head of peer 2's nodeos. It is now too high to be that peer's own, so the
        // API would show it as another region's.
        case (_, .suspect(.rebased)), (_, .suspect(.superseded)): false
        case (.tooHigh, _), (.tooLate, _): true
        }
    }
}

extension NodeosGuard {
    /// - Parameter producer: nil if it is not known.
    package func mayShow(_ id: BlockID, madeBy producer: Name?, at slot: BlockTimestamp?, _ facts: Facts) -> Bool {
        let block = provenance(ofReported: id, madeBy: producer, at: slot, facts)
        return ShownBlocks.mayShow(block, on: branch(facts))
    }
}
