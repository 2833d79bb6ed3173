// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope

/// Decides whether the API may show a block of the local nodeos, its id, or the state that it made.
///
/// Unlike the p2p gate, the API cannot let a client wait while it asks nodeos for a proof. So on standby it also takes a sign
/// that another region has made the block: nothing else tells that region's blocks from abandoned ones.
enum ShownBlocks {
    /// The first row that fits decides.
    static func mayShow(_ block: Provenance, on branch: NodeosBranch, hasP2PGate: Bool) -> Bool {
        switch (block.signOfOtherRegion, branch) {
        case _ where block.record == .committed || block.isForeign || block.isInPublicChain: true
        case (nil, _): false
        case (.emptyLog, _): true
        // After a rebase or a `rejoin`, lost blocks can lie above the head. Only a p2p gate can show that nodeos has left
        // them, so a superseded region without one would never show a block again.
        case (.tooHigh, .suspect(.superseded)) where !hasP2PGate: true
        case (_, .suspect(.rebased)), (_, .suspect(.superseded)): false
        case (.tooHigh, _), (.tooLate, _): true
        }
    }
}

extension NodeosGuard {
    /// - Parameter producer: nil if it is not known.
    package func mayShow(_ id: BlockID, madeBy producer: Name?, at slot: BlockTimestamp?, _ facts: Facts) -> Bool {
        let block = provenance(ofReported: id, madeBy: producer, at: slot, facts)
        return ShownBlocks.mayShow(block, on: branch(facts), hasP2PGate: hasP2PGate)
    }
}
