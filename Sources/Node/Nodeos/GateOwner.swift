// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Gate
import ProducerHA

// Supplies the facts on which the signature gate and the p2p gate decide. All of them come from memory.

extension NodeosAttachment: SignatureGateOwner {
    func obstacleToSigning() -> SigningObstacle? {
        node.obstacle(at: Clock.now()).map { obstacle in
            // The lease is some milliseconds late. If it does not return, another obstacle takes its place.
            if obstacle == .leaseExpired { return SigningObstacle("\(obstacle)", .transient) }
            return SigningObstacle("\(obstacle)", obstacle.isOfNodeos ? .lasting : .standingBy)
        }
    }

    func keepsQueueOrder() -> Bool { node.transactions.queue?.overtaking.maySign() ?? true }

    func askForHead(_ question: SignaturePermit.Question) { driver.handle(.confirm(question)) }

    func sawRequest(isRefused: Bool) {
        driver.handle(.signing(isRefused ? .refused : .signed))
        let now = Clock.now()
        overdue.sawSigningRequest(at: now)
        if signatures?.trouble == nil { troubleSeen = nil } else { troubleSeen = (troubleSeen?.first ?? now, now) }
        if isRefused { node.transactions.queue?.signatureRefused() } else { halt?.at(.signed) }
    }
}

extension NodeosAttachment: P2PGateOwner {
    var chainID: Checksum256? { driver.status.chainID }

    var isNodeosReady: Bool {
        (driver.isKnownPaused || driver.status.production == .resumed) && !publicBlocks.isSearching
    }

    private func height(of id: BlockID) -> P2PHeight {
        committedIDs.height(of: id, in: node.replica.state, ofAllProducers: settings.producers == .all)
    }

    /// Another region continued without a block that is irreversible for nodeos, so nodeos cannot return to the chain
    /// by itself.
    var isOrphaned: Bool { driver.status.irreversible.map { height(of: $0) == .orphaned } ?? false }

    func outgoing(block: SignedBlockView) -> P2POutgoingVerdict {
        P2PGateRule.outgoing(
            block.id, isGuarded: settings.producers.contains(block.header.producer), height: height(of: block.id),
            isSignedHere: block.signature.map { signatures?.gave($0) ?? false } ?? false,
            isIrreversible: driver.status.hasMadeIrreversible(block.number),
            isPublic: publicBlocks.contains(block.id))
    }

    func outgoing(voteFor id: BlockID, wasHeld: Bool) -> P2PVoteVerdict {
        switch height(of: id) {
        case .committed(let committed): return committed == id || !wasHeld ? .pass : .drop
        case .orphaned, .maybeOrphaned: return wasHeld ? .drop : .pass
        case .belowTheLog: return .pass
        // With Savanna, the signed digest is the block's id.
        case .aboveTheHead:
            return wasHeld || signatures?.permit.outstanding?.digest == id.checksum ? .hold : .pass
        }
    }

    func incoming(block: SignedBlockView) -> P2PIncomingVerdict {
        let state = node.replica.state
        let isActive = state.head != nil && state.region.activity != .standby
        let production: P2PProduction =
            if driver.isKnownPaused {
                .paused
            } else if driver.status.head == nil {
                .unknown
            } else {
                .possible
            }
        let nodeosHasIt =
            driver.status.condition == .well && committedIDs[block.number] == block.id
            && driver.status.head.map { block.number <= $0.blockNumber } ?? false
        let verdict = P2PGateRule.incoming(
            block.id, isGuarded: settings.producers.contains(block.header.producer), height: height(of: block.id),
            isActive: isActive, production: production, nodeosHasIt: nodeosHasIt)
        if verdict == .pass, state.region.epoch > 0, state.region.activity == .standby { publicBlocks.received(block) }
        return verdict
    }

    var mayWithholdTransactions: Bool { node.transactions.queue != nil }

    func withholds(packed: Checksum256) -> Bool { node.transactions.queue?.given.contains(packed) ?? false }

    func nodeosLeft() {
        signatures?.nodeosMayHaveRestarted()
        driver.handle(.linksLost)
    }

    func held(block: SignedBlockView) {
        halt?.at(.held)
        // Blocks signed before this process started, or elsewhere, are proposed by the driver if they fit.
        guard node.isLeader, let signature = block.signature, signatures?.gave(signature) ?? true
        else { return }
        let bytes = block.packed
        guard (try? SignedBlock(parsing: bytes)) != nil else {
            return node.logger.error("nodeos made an unreadable block, \(block.number) \(block.id.hex)")
        }
        propose(BlockRef(block.header), bytes)
    }
}
