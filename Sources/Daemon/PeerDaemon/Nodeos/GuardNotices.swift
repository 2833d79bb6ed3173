// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Gate
import Guard
import Logging
import Queue
import Vocabulary

// Passes the guard's notices to the log and to the other parts of the peer.

extension NodeosAttachment {
    func passOn(_ notice: NodeosGuard.Notice) {
        let logger = group.logger
        switch notice {
        case .statusChanged(let status):
            // A nodeos that has just started, or is about to be resumed, should not wait for the timer.
            listConnectionsIfDue()
            observer?.nodeosChanged(to: status)
        case .scheduled(let isScheduled):
            group.announce(.nodeos, "the producer is \(isScheduled ? "in" : "not in") the chain's schedule")
        case .queueOrderWasJudged: observer?.queue?.feed.newBlockWasJudged()
        case .ownBlockCommitted: observer?.queue?.feed.signedBlockWasCommitted()
        case .productionTested(.passed): logger.info("nodeos has passed its production test")
        // The check `production_test` reports it.
        case .productionTested(.failed): break
        case .foundPaused:
            group.problems.log(
                .pausedByOthers, at: Clock.now(),
                """
                nodeos has paused without prodha's order, and is resumed. Unless it was restarted, somebody has called its pause \
                or pause_at_block, which are not supported beside prodha: stop production with prodha pause
                """)
        case .closesLinksPastGate(let addresses):
            group.announce(
                .nodeos,
                """
                closing nodeos's p2p links past the gate, to \(printable(addresses.joined(separator: ", "))): list such nodes \
                in nodeos.p2p.peers, and remove p2p-peer-address from nodeos's file and command line
                """, level: .warning)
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
                nodeos has the key, perhaps in another region. The group follows the chain; prodha status says what to stop
                """, ["block_num": .integer(Int64(id.blockNumber)), "block_id": .string(id.hex)], level: .critical)
        case .syncStalled(let blocks):
            logger.notice(
                "nodeos has stopped catching up, \(blocks) blocks behind another peer, and gets new p2p links")
        case .startsAt(let height): logger.notice("the group starts at block \(height)")
        case .startsWithoutBlocks(let head):
            logger.warning(
                """
                \(head.source) has announced block \(head.height), but has not delivered it. The region starts without it; if \
                that node does not follow, restore it from a snapshot
                """)
        case .finalizerIsActive:
            logger.notice("the finalizer key in this peer's file is active", metadata: finalizerKey)
        case .finalizerWasNotActivated(let reason):
            logger.error("the finalizer key of this peer's nodeos was not activated: \(reason)", metadata: finalizerKey)
        }
    }

    private var finalizerKey: Logger.Metadata? { settings.finalizer.map { ["finalizer_key": "\($0.finalizerKey)"] } }
}
