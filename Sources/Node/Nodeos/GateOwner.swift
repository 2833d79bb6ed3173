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
        if !isRefused { lastSignedAt = Clock.unixMilliseconds() }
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
        let isGuarded = settings.producers.contains(block.header.producer)
        // Most blocks of a public chain are other producers', and each passes here once for every link.
        guard isGuarded else { return .pass }
        let isSignedHere = block.signature.map { signatures?.gave($0) ?? false } ?? false
        let isIrreversible = driver.status.hasMadeIrreversible(block.number)
        guard isAmongOthers else {
            return P2PGateRule.outgoing(
                block.id, isGuarded: isGuarded, height: height(of: block.id), isSignedHere: isSignedHere,
                isIrreversible: isIrreversible, isPublic: publicBlocks.contains(block))
        }
        return P2PGateRule.outgoingAmongOthers(
            block.id, height: height(of: block.id), isSignedHere: isSignedHere, isIrreversible: isIrreversible,
            isPublic: publicBlocks.contains(block))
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
        if !isAmongOthers, isActive, block.number > state.head?.block.number ?? 0 {
            node.survivors.listening.wasOffered(height: block.number, at: Clock.now())
        }
        if !isAmongOthers, node.survivors.admitsUncommittedBlocks, production == .paused {
            publicBlocks.received(
                .init(id: block.id, previous: block.header.previous, wasUncommitted: false), signature: block.signature)
            return .pass
        }
        let isGuarded = settings.producers.contains(block.header.producer)
        let height = height(of: block.id)
        let nodeosHasIt =
            driver.status.condition == .well && committedIDs[block.number] == block.id
            && driver.status.head.map { block.number <= $0.blockNumber } ?? false
        let isForNodeosToJudge =
            isGuarded && isActive && (isAmongOthers || admitsAsOtherProducer(block.header.producer))
        let verdict =
            isForNodeosToJudge
            ? P2PGateRule.incomingAmongOthers(production: production, nodeosHasIt: nodeosHasIt)
            : P2PGateRule.incoming(
                block.id, isGuarded: isGuarded, height: height, isActive: isActive, production: production,
                nodeosHasIt: nodeosHasIt)
        guard verdict == .pass else { return verdict }
        // The group's own blocks come from its log.
        if !isGuarded, !publicBlocks.hasArrived(block.id) { node.transactions.arrived(block) }
        let wasUncommitted =
            isForNodeosToJudge && isAmongOthers && ![.committed(block.id), .belowTheLog].contains(height)
        publicBlocks.received(
            .init(id: block.id, previous: block.header.previous, wasUncommitted: wasUncommitted),
            signature: isGuarded ? block.signature : nil)
        return .pass
    }

    private var production: P2PProduction {
        if driver.isKnownPaused { return .paused }
        if driver.status.head == nil { return .unknown }
        return driver.status.isReadyToProduce ? .leading : .possible
    }

    var mayWithholdTransactions: Bool { node.transactions.queue != nil }

    func withholds(packed: Checksum256) -> Bool { node.transactions.queue?.given.contains(packed) ?? false }

    func nodeosLeft() { driver.handle(.linksLost) }

    func held(block: SignedBlockView) {
        halt?.at(.held)
        // Blocks signed before this process started, or elsewhere, are proposed by the driver if they fit.
        guard node.isLeader, let signature = block.signature, signatures?.gave(signature) ?? true
        else { return }
        let bytes = block.packed
        guard (try? SignedBlock(parsing: bytes)) != nil else {
            return node.logger.error("nodeos made an unreadable block, number \(block.number)")
        }
        // Only a block that was signed here shows the driver that it need not read that block over HTTP.
        if signatures != nil { driver.handle(.proposed(block.id)) }
        propose(BlockRef(block.header), bytes)
    }
}
