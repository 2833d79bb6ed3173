// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope

/// Notices a nodeos that rejects the chain's next block, for example because it lacks a protocol feature. nodeos gives no reason
/// over p2p. It closes each link that brings the block, which would otherwise look like a fault of the network.
struct P2PRejectedBlock {
    /// A link that nodeos closes later than this after a block has ended for another reason.
    static let longestReaction = Duration.seconds(2)

    private var head: BlockID?
    /// Bounded by `nodeos.p2p.peers`.
    private var nodes: Set<String> = []
    /// A nodeos that stops closes all its links once, so only the second end of one node's link counts.
    private var isRepeated = false

    /// nodeos has closed the link to a listed node just after it got a child of its head over it.
    mutating func noteClosedLink(to node: String, afterChildOf parent: BlockID) {
        if parent != head { self = P2PRejectedBlock(head: parent) }
        if !nodes.insert(node).inserted { isRepeated = true }
    }

    /// The height of the rejected block, as long as nodeos has not moved on.
    func height(whileHeadIs present: BlockID?) -> UInt32? {
        isRepeated && present == head ? head.map { $0.blockNumber &+ 1 } : nil
    }
}

extension P2PRejectedBlock {
    private init(head: BlockID) {
        self.init()
        self.head = head
    }
}
