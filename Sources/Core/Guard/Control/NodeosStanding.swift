// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope

/// Where a nodeos stands on a chain with several producers, and so whether it may produce.
///
/// On such a chain the chain is the truth. The group's log says only what this producer has signed, and the chain may
/// have dropped that. So a nodeos need not have the group's last block. It may produce if its next block
/// - has a parent that is committed or public. Otherwise that parent would become visible without a commit;
/// - has a later slot and a greater height than the group's last block. The log refuses any other.
///
/// The decision needs only nodeos's head, the group's head and the time. It is the same after a restart, without a
/// block log, and after a snapshot.
public enum NodeosStanding: Hashable, Sendable {
    /// The head is the group's last block.
    case atGroupHead
    /// The head is another producer's block, and the group could commit a block on top of it.
    case followsChain
    /// The head is a block of a guarded producer that the group could still commit.
    case uncommittedHead
    /// The head is a block of a guarded producer that the group can no longer commit.
    case orphanedHead
    /// The next block would have a height or a slot that the group has used.
    case behind

    public struct Block: Hashable, Sendable {
        public var id: BlockID
        public var slot: BlockTimestamp

        public init(id: BlockID, slot: BlockTimestamp) {
            self.id = id
            self.slot = slot
        }
    }

    /// - Parameters:
    ///   - isGuarded: a guarded producer made nodeos's head.
    ///   - committed: the group's head.
    ///   - wallClock: the time in milliseconds since 1970, or an earlier one.
    public init(head: Block, isGuarded: Bool, committed: Block, wallClock: Int64) {
        let (height, usedHeight) = (head.id.blockNumber, committed.id.blockNumber)
        if head.id == committed.id {
            self = .atGroupHead
        } else if height < usedHeight {
            self = .behind
        } else if isGuarded {
            self = height > usedHeight && head.slot > committed.slot ? .uncommittedHead : .orphanedHead
        } else {
            // nodeos takes the first slot after both its head and its clock (`calculate_pending_block_time`).
            let nextSlotIsUnused = max(head.slot.unixMilliseconds, wallClock) >= committed.slot.unixMilliseconds
            self = nextSlotIsUnused ? .followsChain : .behind
        }
    }

    public var mayProduce: Bool { self == .atGroupHead || self == .followsChain }
}

extension NodeosControl {
    /// Nil if the group makes all blocks, or if a head is unknown.
    var standing: NodeosStanding? {
        guard let head, let info else { return nil }
        // A head that `get_info` has not reported yet came from the group's log, so its slot does not matter.
        return standing(of: .init(id: head, slot: info.headTime), isGuarded: headIsOurs)
    }

    private func standing(of head: NodeosStanding.Block, isGuarded: Bool) -> NodeosStanding? {
        guard producers != .all, let committed = orders.committed else { return nil }
        return NodeosStanding(
            head: head, isGuarded: isGuarded, committed: .init(id: committed, slot: orders.committedSlot),
            wallClock: wallClock)
    }

    /// Whether the group could commit nodeos's next block.
    var isInStep: Bool {
        guard let head else { return false }
        return standing?.mayProduce ?? (head == orders.committed)
    }

    /// Whether `get_info` has reported the head. Spring shows a block in `get_block_info` as soon as it has checked the
    /// header, and serves `resume` before it applies the block. It would then produce on the parent.
    var hasAppliedHead: Bool { head == info?.head }

    /// No block waits in nodeos that it may have signed earlier.
    var hasAppliedAll: Bool { hasAppliedHead && info?.unapplied == nil }

    /// nodeos's head, if it is a guarded producer's block above the group's head, which can be proposed.
    var ownHead: BlockID? {
        guard let head, let committed = orders.committed else { return nil }
        switch producers {
        case .all: return head.blockNumber == committed.blockNumber + 1 ? head : nil
        case .only: return standing == .uncommittedHead ? head : nil
        }
    }

    /// The head for deciding whether nodeos used a signature. Another producer's block on which nodeos may produce is
    /// as good as the group's head.
    func headForConfirmation(_ info: NodeosInfo) -> BlockID {
        let standing = standing(of: .init(id: info.head, slot: info.headTime), isGuarded: isOurs(info))
        guard standing == .followsChain, let committed = orders.committed else { return info.head }
        return committed
    }

    func isOurs(_ info: NodeosInfo) -> Bool { info.headProducer.map(producers.contains) ?? false }
}
