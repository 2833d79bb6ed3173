// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import ReplicatedState

/// With `nodeos.producers`, nodeos's irreversible blocks decide about transactions. Among other producers, the group
/// cannot orphan those. Without others it can, and they stay irreversible in each nodeos that is not restored.
///
/// Rule "tracker forgets": without other producers, the tracker therefore reads from no nodeos that the gate doubts. It
/// forgets what it has read at a forced base or a rebase, unless nodeos has lately had that block and nothing above it
/// was read. It also forgets at a snapshot that may hide either.
///
/// Say a payment is in block 53, which is irreversible for peer 2's nodeos, and an operator rebases the region onto 50.
/// If the tracker kept block 53, or read it again from that nodeos, it would confirm a payment that the chain lacks.
enum FinalBlocks {
    /// Whether the irreversible blocks of a nodeos that `hasTheGroupsChain` may be read. The first row that fits decides.
    /// - Parameter isLastProved: the p2p gate would let nodeos's last irreversible block leave.
    static func mayRead(on branch: NodeosBranch, isAmongOthers: Bool, isLastProved: @autoclosure () -> Bool) -> Bool {
        switch branch {
        case .verified: true
        case .suspect where isAmongOthers: true
        case .suspect: isLastProved()
        }
    }
}

extension NodeosGuard {
    /// Whether nodeos's irreversible blocks may be read now.
    package func hasFinalBlocks(_ facts: Facts) -> Bool {
        hasTheGroupsChain(facts)
            && FinalBlocks.mayRead(
                on: branch(facts), isAmongOthers: isAmongOthers, isLastProved: irreversibleChain(facts).isProved)
    }

    /// Whether the blocks that were read up to this height are still the chain's after an operator has forced this base.
    package func keepsFinalBlocks(upTo height: UInt32, atBase base: BlockID) -> Bool {
        isAmongOthers || base.blockNumber >= height && recentBlocks.contains(base)
    }

    /// The same after a snapshot, which may hide a forced switch or a rebase.
    package func keepsFinalBlocks(afterSnapshotOf state: GroupState) -> Bool {
        state.region.superseded == nil && (isAmongOthers || !state.region.mayHaveOrphanedBlocks)
    }
}
