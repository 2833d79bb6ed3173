// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

extension BaseSearch.Hindrance {
    /// With the remedy.
    package var text: String {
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
