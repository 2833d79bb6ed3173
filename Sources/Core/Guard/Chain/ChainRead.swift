// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import ReplicatedState
import Vocabulary

/// Clients' reads of nodeos's chain or state, which must show no uncommitted block. Their driver gets it from
/// `beginChainRead`, reads only if `mayShowChain` and `isCurrent`, and passes an answer on if `mayAnswer`.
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
    /// Rule "read between blocks": the leader's nodeos serves only its head and finished blocks, and only if no signed
    /// block is uncommitted and nothing is signed during the read. It cannot finish a block without the signature gate.
    /// So if block 100 is committed when the read begins, and nothing is signed until it ends, nodeos has had no block
    /// 101 to show. Otherwise a client could read 101a just before the leader is cut off, and 101b from the next
    /// leader.
    package func beginChainRead(of scope: ChainRead.Scope = .state, _ facts: Facts) -> ChainRead? {
        let isAtRest = isKnownPaused && (!facts.isLeader || facts.state.region.activity != .active)
        let isBetweenBlocks = scope == .blocks && facts.isLeader && !mayHaveOpenBlock
        return isAtRest || isBetweenBlocks ? ChainRead(scope: scope, signatures: signatureCount) : nil
    }

    /// Rule "read at rest": the API serves a chain read only if nodeos is paused (`beginChainRead`), and both its head
    /// and the end of its best branch are committed or public. nodeos answers from both, although Spring may not have
    /// applied the latter. Say peer 1 signed 101a, which was never committed, and its paused Spring keeps that block
    /// above its head, 100. If only the head were checked, a client that asks for block 101 would get 101a.
    ///
    /// A nodeos that `mayGetOrphanedBlocks` could apply one of them during a read, so it serves none.
    /// - Parameters:
    ///   - info: from a call that was made for this read, because the guard's status may be older than nodeos's last block.
    ///   - unappliedProducer: of `info.unapplied`; nil if it is not known.
    package func mayShowChain(of info: NodeosInfo, unappliedProducer: Name?, _ facts: Facts) -> Bool {
        guard facts.state.chainID ?? info.chainID == info.chainID, isOnBranchOfActiveRegion(facts) else { return false }
        guard !mayGetOrphanedBlocks(above: info.head, facts) else { return false }
        guard mayShow(info.head, madeBy: info.headProducer, at: info.headTime, facts) else { return false }
        guard let unapplied = info.unapplied else { return true }
        return mayShow(unapplied, madeBy: unappliedProducer, at: nil, facts)
    }

    /// See `ChainCurrency`.
    /// - Parameters:
    ///   - committed: the height of the group's head when the read came, or later.
    ///   - relayed: the height of the last block of another region whose confirmation this region had passed on by then.
    package func isCurrent(_ info: NodeosInfo, committed: UInt32, relayed: UInt32, _ facts: Facts) -> Bool {
        let elsewhere: UInt32 = facts.replica.regions.activated(after: facts.state)?.head?.blockNumber ?? 0
        let source: ChainCurrency.Source =
            if facts.isActive, !isAmongOthers {
                .log
            } else if facts.followsOtherRegion {
                .otherRegion(head: facts.replica.knowsAllRegions(at: facts.now) ? elsewhere : nil)
            } else {
                .otherProducers
            }
        return ChainCurrency(
            source: source, head: info.head.blockNumber,
            headAge: .milliseconds(facts.wallClock - info.headTime.unixMilliseconds),
            confirmed: facts.isActive ? committed : relayed,
            knowsGroup: facts.replica.isCurrent(at: facts.now), lagsBehindPeer: lagOnStandby(facts) != nil
        ).isCurrent
    }

    /// nodeos has made no block since the read began.
    package func mayAnswer(_ read: ChainRead, _ facts: Facts) -> Bool {
        beginChainRead(of: read.scope, facts)?.signatures == read.signatures
    }
}
