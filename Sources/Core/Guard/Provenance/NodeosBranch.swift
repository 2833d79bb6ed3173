// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import ReplicatedState
import Vocabulary

/// Whether the blocks that the local nodeos has made irreversible can be taken for the chain's. Usually they can,
/// because the signature gate lets nodeos build on no uncommitted block.
///
/// Rule "suspect branch": if nodeos's branch is suspect for one of the reasons below, a block's irreversibility proves
/// it only if nodeos's last irreversible block has a proof of another kind. Otherwise the gate ends the link, so that
/// the node asks elsewhere (`OutgoingRun.judge`).
///
/// Say east made 51e to 55e, so 54e is irreversible for its nodeos, and west was forced from 50. A node that syncs from
/// east asks for block 52. nodeos answers with 52e and calls it irreversible. Without a proof for 54e itself, the gate
/// would lead that node onto the orphaned branch.
package enum NodeosBranch: Hashable, Sendable {
    case verified
    /// nodeos may have made blocks irreversible that the chain lacks.
    case suspect(Reason)

    /// If several hold, the first one counts.
    package enum Reason: Hashable, Sendable, CaseIterable {
        /// A rebase has orphaned blocks of the region, and nothing has shown since that nodeos has left them.
        case rebased
        /// The same after another region has taken over. On standby, nodeos counts as healthy by its height alone.
        case superseded
        /// nodeos may have signed past the gate in a production test.
        case rivalFromTest
        /// nodeos has another block than the log at one height.
        case diverged
        /// After a forced switch, a rebase or `survive`, nodeos may hold orphaned blocks. The log may lack the heights
        /// at which a divergence would show, and nodeos would only seem to be behind. A superseded region compares
        /// nothing.
        case notCompared
    }
}

extension NodeosGuard {
    func branch(_ facts: Facts) -> NodeosBranch {
        let (region, wasRebased) = (facts.state.region, facts.state.wasRebased)
        let isOffItsBase = wasRebased && status.head != region.base
        let hasOrphanedBlocks = isOffItsBase || region.activity != .active && region.superseded != nil
        if hasOrphanedBlocks, !publicBlocks.hasFollowedOthers { return .suspect(wasRebased ? .rebased : .superseded) }
        if productionTest.mayHaveRival { return .suspect(.rivalFromTest) }
        if status.isDiverged { return .suspect(.diverged) }
        let hasChanged = region.activatedEpoch.isSet && region.mayHaveOrphanedBlocks
        let needsComparison = hasChanged && (!isAmongOthers || !facts.replica.regions.others.isEmpty)
        let isCompared = status.condition == .well && region.superseded == nil
        return needsComparison && !isCompared ? .suspect(.notCompared) : .verified
    }

    /// The region that continued without a block that is irreversible for nodeos, so that nodeos cannot return to the chain
    /// by itself.
    package func orphaningRegion(_ facts: Facts) -> String? {
        if let region = contradictingRegion(facts) { return region }
        guard let superseder = facts.state.region.superseded?.by.name else { return nil }
        return status.irreversible.map { record(of: $0, facts) } == .orphaned ? superseder : nil
    }

    package func isOrphaned(_ facts: Facts) -> Bool { orphaningRegion(facts) != nil }

    func endsInOrphanedBlocks(_ nodeos: GuardReport.Nodeos, _ facts: Facts) -> Bool {
        nodeos.recentBlocks.contains {
            ($0 == nodeos.head || $0.blockNumber == nodeos.irreversible) && record(of: $0, facts) == .orphaned
        }
    }

    /// nodeos has the log's last block or can get it from the log, and has not followed another region beyond it. Among other
    /// producers a region has no branch of its own.
    package func holdsLastBlock(_ facts: Facts) -> Bool {
        guard !isAmongOthers, status.isReachable, let head = status.head, let last = facts.state.lastBlock?.block,
            head.blockNumber <= Provenance.highestOwnHeight(above: last.number)
        else { return false }
        return head == last.previous || blocksUpToHead.contains(last.id) || isOrphaned(facts)
    }

    /// nodeos answers, and its blocks are those of the chain that the group continues.
    package func hasTheGroupsChain(_ facts: Facts) -> Bool {
        let isRightChain = facts.state.chainID.map { $0 == status.chainID } ?? true
        return status.isReachable && isRightChain && !isOrphaned(facts)
    }
}
