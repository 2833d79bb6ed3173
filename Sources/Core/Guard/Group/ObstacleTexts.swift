// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft

extension BaseSearch.Obstacle {
    /// With the remedy.
    package var text: String {
        switch self {
        case .nodeosIsNotReady:
            "the region cannot start before the leader's nodeos answers, has the group's blocks and is paused: see prodha status"
        case .otherProducers:
            """
            the group cannot start, because it expects to make all blocks, and the chain has other producers: write \
            "producers: [YOUR_PRODUCER]" under nodeos in every peer's file
            """
        case .otherNodeosProduces:
            "the group cannot start while another nodeos makes blocks: stop or pause that nodeos"
        case .awaitsReports: "the region first waits for the other peers to report their nodeos's heads"
        case .tooFewNodeos(let found, let needed):
            """
            the region cannot start: \(needed) of its nodeos must agree on the chain's last block, and only \(found) \
            \(found == 1 ? "answers" : "answer") on the leader's chain. Start another one and its peer
            """
        case .noCommonBlock:
            "the region cannot start: no quorum of its nodeos has one recent block. Link them to each other and to the chain"
        case .cannotRead(let height, let failure):
            """
            the region cannot start, because the leader's nodeos does not give its block \(height) (\(failure)). After a start \
            from a snapshot it lacks that block: copy the block log that has it, or restore nodeos from an earlier snapshot
            """
        case .leaderLacksBlock(let height):
            """
            the region cannot start: other nodeos of it have block \(height), but not the leader's. Link that nodeos to \
            them, or choose another leader with prodha transfer
            """
        case .fetchesBlocks(let head):
            "the region first fetches the blocks up to \(head.height), which \(head.source) has"
        case .refused(let objection, let chainEnd): objection.text(ofChainEnd: chainEnd)
        }
    }
}

extension BaseObjection {
    package static let lastBlockIsProvisional = "this region's last block is provisional until it has heard the others"

    /// For the end of nodeos's chain, with the remedy.
    package func text(ofChainEnd end: BlockID) -> String {
        switch self {
        case .discardsOwnBlock(let block), .discardsOtherRegionsBlock(let block), .overtaken(_, let block):
            """
            the region cannot start: block \(block.blockNumber) is committed, and no quorum of its nodeos has it. Link them to \
            a node that has it, or restore them with prodha reinit --from a snapshot of that node
            """
        case .rivalsProvisionalBlock(let height):
            """
            the region cannot start: the log's block \(height) may have been published, and nodeos's chain, which ends \
            at block \(end.blockNumber), neither has it nor leads to it. Link nodeos to a node that has the chain's \
            last blocks
            """
        case .blocksArrive(let height):
            """
            the region cannot start while the producer's blocks arrive from elsewhere, most recently \(height): stop the nodeos \
            that signs them. The chain shows that when a whole turn of the producer has stayed empty. If you have stopped it \
            since its last turn, give --old-producer-stopped to prodha activate, confirm or survive before the next one
            """
        case .oldBlocksArrive(let height):
            "the region first waits for the lost region's last blocks, which still arrive; nodeos has come to block \(height)"
        case .lacksLastTurn(let height):
            """
            the region cannot start: nodeos's chain ends at block \(height), before the producer's last turn, so it cannot show \
            whether another nodeos has signed that. Link nodeos to the chain. If the chain stands still and no other nodeos has \
            the key, give --old-producer-stopped to prodha activate, confirm or survive
            """
        case .outsideIsSilent(let names):
            """
            the region cannot start before an outside node has named its head, because it may have later blocks: start or reach \
            \(names.joined(separator: " or ")). To give up any blocks that only they have, give --accept-loss to prodha \
            activate, confirm or survive
            """
        case .headRises(let height):
            """
            this peer cannot continue alone while the head of a node in nodeos.p2p.peers keeps rising, most recently to \(height): \
            the other peers may still produce. Stop them, and wait until it has stood still for \(RisingHead.memorySeconds) s. If you \
            know that they have stopped, give --old-producer-stopped to prodha survive
            """
        case .nodeosIsSilent:
            "the leader's nodeos does not answer, so it cannot show whether the producer's blocks arrive from elsewhere: start it"
        case .readsLastTurn: "the leader first asks its nodeos for the blocks of the producer's last turn"
        case .hasLateBlock: Self.lastBlockIsProvisional
        case .nodeosLacksBase: "the region cannot start: nodeos has not come to block \(end.blockNumber)"
        case .nodeosIsAhead(let head):
            """
            the region cannot start below block \(head.height), which \(head.source) has. Link the other nodeos to it. If \
            its blocks are not the chain's, restore it with prodha reinit, or stop its peer
            """
        case .chainIsLonger(let head):
            """
            the region cannot start: \(head.source) has announced block \(head.height), and nodeos has not got that far. \
            Link nodeos to that node. If its blocks are not the chain's, give --accept-loss to prodha activate, confirm or \
            survive. For any other command, stop that node
            """
        }
    }

    /// For a base from a call or from the logs, with the remedy.
    package func text(ofGivenBase base: BlockID, leader: PeerID) -> String {
        func name(_ block: BlockID) -> String { "block \(block.blockNumber), \(block.hex)" }
        return switch self {
        case .discardsOwnBlock(let own):
            "\(name(base)), is not on top of this region's last block, \(own.blockNumber), \(own.hex): "
                + "see which of the two is the chain's; only a forced switch or a rebase goes back"
        case .discardsOtherRegionsBlock(let block):
            "another region has committed \(name(block)): name it as base; only a forced switch goes back"
        case .overtaken(let region, let last):
            "region \(region) has taken over from this one, and ended at \(name(last)): "
                + "this region's later blocks are not on the chain; force it, and give the starting block as base"
        case .rivalsProvisionalBlock(let height):
            "\(name(base)), is not on top of the log's block \(height), which may have been published: "
                + "only a forced switch or a rebase goes back"
        case .nodeosLacksBase: "the nodeos of peer \(leader) has not come to \(name(base))"
        case .hasLateBlock, .nodeosIsAhead, .chainIsLonger, .blocksArrive, .headRises, .nodeosIsSilent, .readsLastTurn,
            .oldBlocksArrive, .lacksLastTurn, .outsideIsSilent:
            text(ofChainEnd: base)
        }
    }
}
