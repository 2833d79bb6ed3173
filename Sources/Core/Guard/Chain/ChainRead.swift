// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import ReplicatedState
import Vocabulary

/// A client's read of nodeos's chain or state, which must show no uncommitted block. Its driver gets it from
/// `beginChainRead`, reads only if `mayShowChain`, and passes the answer on if `mayAnswer`.
package struct ChainRead: Sendable {
    package enum Scope: Sendable {
        /// Tables and accounts, which also show the block that a producing nodeos is building.
        case state
        /// Only the head and finished blocks.
        case blocks
    }

    fileprivate let scope: Scope
    fileprivate let signatures: UInt64
}

extension NodeosGuard {
    /// Nil unless nodeos makes no block, so that only the feed and the p2p gate can change its head.
    ///
    /// Blocks can also be read from a nodeos that produces. It cannot finish one without the signature gate. So if block 100 is
    /// committed when the read begins, and nothing is signed until it ends, nodeos has had no block 101 to show.
    package func beginChainRead(of scope: ChainRead.Scope = .state, _ facts: Facts) -> ChainRead? {
        let isAtRest = isKnownPaused && (!facts.isLeader || facts.state.region.activity != .active)
        let isBetweenBlocks = scope == .blocks && facts.isLeader && hasSignatureGate && !mayHaveOpenBlock
        return isAtRest || isBetweenBlocks ? ChainRead(scope: scope, signatures: signatureCount) : nil
    }

    /// nodeos answers from its head and from the blocks that it has yet to apply. If `mayGetLostBlocks` above that head,
    /// this must hold again after the read.
    /// - Parameters:
    ///   - info: read anew, because the status may be older than nodeos's last block.
    ///   - unappliedProducer: of `info.unapplied`; nil if it is not known.
    package func mayShowChain(of info: NodeosInfo, unappliedProducer: Name?, _ facts: Facts) -> Bool {
        guard facts.state.chainID ?? info.chainID == info.chainID else { return false }
        guard mayShow(info.head, madeBy: info.headProducer, at: info.headTime, facts) else { return false }
        guard let unapplied = info.unapplied else { return true }
        return mayShow(unapplied, madeBy: unappliedProducer, at: nil, facts)
    }

    /// nodeos has made no block since the read began.
    package func mayAnswer(_ read: ChainRead, _ facts: Facts) -> Bool {
        beginChainRead(of: read.scope, facts)?.signatures == read.signatures
    }
}
