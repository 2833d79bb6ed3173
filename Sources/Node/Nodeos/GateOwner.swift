// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Gate
import ProducerHA

// Supplies the facts on which the signature gate and the p2p gate decide. All of them come from memory.
// ProofWaiters.swift has the answers that can take time.

extension NodeosAttachment: SignatureGateOwner {
    func obstacleToSigning() -> SigningObstacle? { obstacleToProducing.map(SigningObstacle.init) }

    func keepsQueueOrder() -> Bool { observer?.queue?.overtaking.maySign() ?? true }

    func askForHead(_ question: SignaturePermit.Question) { driver.handle(.confirm(question)) }

    func sawRequest(isRefused: Bool) {
        driver.handle(.signing(isRefused ? .refused : .signed))
        let now = Clock.now()
        overdue.sawSigningRequest(wasSigned: !isRefused, at: now)
        if !isRefused { lastSignedAt = Clock.unixMilliseconds() }
        if signatures?.trouble == nil { troubleSeen = nil } else { troubleSeen = (troubleSeen?.first ?? now, now) }
        if isRefused { observer?.queue?.signatureRefused() } else { halt?.at(.signed) }
    }
}

extension NodeosAttachment: P2PGateOwner {
    var chainID: Checksum256? { driver.status.chainID }

    var isNodeosReady: Bool { takesBlocksFromOutside }

    var nodeosHeight: UInt32? { driver.status.head?.blockNumber }

    func incoming(block: SignedBlockView) -> P2PIncomingVerdict {
        if mayBeOfSurvivor(height: block.number) { observer?.wasOffered(height: block.number, at: now) }
        // The group's own blocks come from its log.
        let isNew = !producers.contains(block.header.producer) && !publicBlocks.hasArrived(block.id)
        let verdict = judgeIncoming(block.header, signature: block.signature, isFromStranger: block.isFromStranger)
        if verdict == .pass, isNew { observer?.arrived(block) }
        return verdict
    }

    var mayWithholdTransactions: Bool { observer?.queue != nil }

    func withholds(_ id: TransactionID) -> Bool { observer?.queue?.given.contains(id) ?? false }

    func nodeosLeft() { driver.handle(.linksLost) }

    func held(block: SignedBlockView) {
        halt?.at(.held)
        // Blocks signed before this process started, or elsewhere, are proposed by the driver if they fit.
        guard group.isLeader, let signature = block.signature, signatures?.gave(signature) ?? true
        else { return }
        let bytes = block.packed
        guard (try? SignedBlock(parsing: bytes)) != nil else {
            return group.logger.error("nodeos made an unreadable block, number \(block.number)")
        }
        // Only a block that was signed here shows the driver that it need not read that block over HTTP.
        if signatures != nil { driver.handle(.proposed(block.id)) }
        propose(BlockRef(block.header), bytes)
    }
}
