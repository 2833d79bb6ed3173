// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Antelope
import Gate
import Logging

// Passes the guard's notices to the log and to the other parts of the peer.

extension NodeosAttachment {
    func passOn(_ notice: NodeosGuard.Notice) {
        let logger = group.logger
        switch notice {
        case .statusChanged(let status): observer?.nodeosChanged(to: status)
        case .scheduled(let isScheduled):
            group.announce(.nodeos, "the producer is \(isScheduled ? "in" : "not in") the chain's schedule")
        case .queueOrderWasJudged: observer?.queue?.feed.newBlockWasJudged()
        case .ownBlockCommitted: observer?.queue?.feed.signedBlockWasCommitted()
        case .productionTested(.passed): logger.info("nodeos has passed its production test")
        // The check `production_test` reports it.
        case .productionTested(.failed): break
        case .unusedSignature(let digest):
            signing?.port.countUnusedSignature()
            logger.warning(
                """
                a signature appeared in no block of the local nodeos: either nodeos stopped waiting for it (see its log and \
                keosd-provider-timeout), or another program on this machine asked for it
                """, metadata: ["digest": "\(digest)"])
        case .unreadableBlock(let height): logger.error("nodeos's block \(height) cannot be read")
        case .stampedAhead(let height, let seconds):
            logger.error(
                """
                nodeos's block \(height) is stamped \(seconds) s ahead of this machine's clock and is not proposed: set \
                nodeos's clock
                """)
        case .notCommitted(let height, let reason):
            let message = "nodeos's block \(height) was not committed: \(reason)"
            // The id of an uncommitted block is not shown.
            group.events.emit(.nodeos, message, ["block_num": .integer(Int64(height)), "block_id": .null])
            logger.warning("\(message)")
        case .signedElsewhere(let id):
            group.announce(
                .nodeos,
                """
                the chain has built on block \(id.blockNumber) of this producer, which the group did not commit: another \
                nodeos has the key. The group follows the chain; find that nodeos and stop it
                """, ["block_num": .integer(Int64(id.blockNumber)), "block_id": .string(id.hex)], level: .critical)
        case .syncStalled(let blocks):
            logger.notice(
                "nodeos has stopped catching up, \(blocks) blocks behind another peer, and gets new p2p links")
        case .startsAt(let height): logger.notice("the group starts at block \(height)")
        case .cannotStartAt(let height, let failure):
            logger.warning("the group cannot start at block \(height): \(failure)")
        case .finalizerIsActive:
            logger.notice("the finalizer key of this peer's nodeos is active", metadata: finalizerKey)
        case .finalizerWasNotActivated(let reason):
            logger.error("the finalizer key of this peer's nodeos was not activated: \(reason)", metadata: finalizerKey)
        }
    }

    private var finalizerKey: Logger.Metadata? { settings.finalizer.map { ["finalizer_key": "\($0.finalizerKey)"] } }
}

extension BaseSearch.Hindrance {
    var text: String {
        switch self {
        case .otherNodeosProduces:
            """
            the group cannot start while another nodeos makes blocks: pause that nodeos. If the chain has other \
            producers, write "producers: [YOUR_PRODUCER]" under nodeos in every peer's file instead
            """
        case .undecidedBlock(let height, let chainEnd):
            """
            the region cannot start: the log's block \(height) may have been published, and nodeos's chain, which ends \
            at block \(chainEnd), neither has it nor leads to it. Link nodeos to a node that has the chain's \
            last blocks
            """
        case .lacksCommittedBlock(let height):
            """
            the region cannot start: block \(height) is committed, and no quorum of its nodeos has it. Link them to a node \
            that has it, or start them from a snapshot of that node
            """
        case .leaderLacksBlock(let height):
            """
            the region cannot start: a quorum of its nodeos has block \(height), but not the leader's. Link that nodeos to \
            them, or choose another leader with prodha transfer
            """
        case .nodeosIsAhead(let head):
            """
            the region cannot start below block \(head.height), which \(head.source) has. Link the other nodeos to it. If \
            its blocks are not the chain's, restore it from a snapshot, or stop its peer
            """
        case .chainIsLonger(let head):
            """
            the region cannot start: \(head.source) has announced block \(head.height), and nodeos has not got that far. \
            Link nodeos to that node. If its blocks are not the chain's, take it out of nodeos.p2p.peers, or stop it
            """
        }
    }
}
