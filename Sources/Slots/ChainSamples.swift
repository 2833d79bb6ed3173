// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// Tells which slots have a block in nodeos's chain, from the heights and slots of a few blocks. The heads that the guard
/// polls anyway are usually enough: no slot between two consecutive blocks has one, and all slots between two blocks have
/// one if their heights differ as much as their slots.
struct ChainSamples {
    struct Block: Hashable {
        var number: UInt32
        var slot: UInt32

        fileprivate func mayPrecede(_ later: Block) -> Bool {
            number < later.number && slot < later.slot && later.number - number <= later.slot - slot
        }
    }

    enum Finding: Hashable {
        case filled
        /// The next block is in this slot.
        case empty(until: UInt32)
        /// The slot of the block of this height would help.
        case ask(UInt32)
        case unknown
    }

    private static let mostBlocks = 64

    private(set) var head: Block?
    /// Oldest first.
    private var blocks: [Block] = []

    /// - Parameter isPublic: false for a block that only this nodeos may have. It is forgotten with the next head.
    mutating func saw(head: Block, isPublic: Bool) {
        self.head = head
        blocks.removeAll { !$0.mayPrecede(head) }
        if isPublic { add(head) }
    }

    /// Forgets the blocks that cannot be on one branch with this one.
    mutating func add(_ block: Block) {
        if blocks.count >= Self.mostBlocks { blocks.removeLast() }
        blocks = blocks.filter { $0.mayPrecede(block) } + [block] + blocks.filter(block.mayPrecede)
        if let known = head, block != known, !block.mayPrecede(known) { head = nil }
    }

    mutating func forget(before slot: UInt32) { blocks.removeFirst(blocks.lastIndex { $0.slot < slot } ?? 0) }

    /// Slots seem empty before this head, but it may be the end of another branch, which has blocks in them.
    mutating func forgetIfGap(before new: Block) {
        guard let head, head.mayPrecede(new), new.number - head.number < new.slot - head.slot else { return }
        blocks = []
    }

    /// The head is in the producer's own turn, and the other producers may never have got the blocks that nodeos has shown of it.
    /// They count only as long as each slot up to the new head has a block.
    mutating func forgetOpenTurn(unlessContinuedBy new: Block) {
        guard let head, head != new, !blocks.contains(head) else { return }
        let isContinued = head.mayPrecede(new) && new.number - head.number == new.slot - head.slot
        if !isContinued { blocks.removeAll { $0.slot >= TurnRecord.start(of: head.slot) } }
    }

    func finding(at slot: UInt32) -> Finding {
        guard let head, head.slot >= slot else { return .unknown }
        let after = blocks.first { $0.slot >= slot } ?? head
        if after.slot == slot { return .filled }
        guard let before = blocks.last(where: { $0.slot < slot }) else {
            // Each block takes a slot, so this one is not later than `slot`.
            return after.number > 1 ? .ask(after.number - min(after.number - 1, after.slot - slot)) : .unknown
        }
        let count = after.number - before.number
        if count == 1 { return .empty(until: after.slot) }
        return count == after.slot - before.slot ? .filled : .ask(before.number + count / 2)
    }
}
