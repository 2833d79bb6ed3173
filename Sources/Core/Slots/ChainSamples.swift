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
        if blocks.count >= Self.mostBlocks {
            // A search must keep the neighbours of its answer, or it would ask for the same two blocks in turn.
            let isLateAnswer = block != head && blocks[blocks.count / 2].slot < block.slot
            blocks.remove(at: isLateAnswer ? 0 : blocks.count - 1)
        }
        blocks = blocks.filter { $0.mayPrecede(block) } + [block] + blocks.filter(block.mayPrecede)
        if let known = head, block != known, !block.mayPrecede(known) { head = nil }
    }

    mutating func forget(before slot: UInt32) { blocks.removeFirst(blocks.lastIndex { $0.slot < slot } ?? 0) }

    /// Among other producers, a new head may be the end of another branch, even if the heights and slots fit. Call this
    /// before `saw`.
    mutating func forgetOtherBranch(before new: Block, isPublic: Bool) {
        guard let head, head != new else { return }
        // The old head is in the producer's own turn, which the other producers may never have got.
        if !blocks.contains(head) { blocks.removeAll { $0.slot >= TurnRecord.start(of: head.slot) } }
        // An own turn that began on an old block becomes the head only when it has overtaken the previous producer's branch.
        // Slots then seem empty in which it has blocks.
        if !isPublic, head.mayPrecede(new), new.number - head.number < new.slot - head.slot { blocks = [] }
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
