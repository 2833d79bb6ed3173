// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope

/// Blocks that are known to be part of the chain, whichever region made them: the group's head, heads that
/// nodeos accepted from outside, and their ancestors. The log lacks other regions' blocks. As long as
/// nodeos can undo them, nothing else distinguishes them from uncommitted, orphaned ones.
struct PublicBlocks {
    /// nodeos stops 3600 blocks above its last irreversible one.
    static let capacity = 8192
    /// More ancestors would push out the head, and each later head would add them all again.
    private static let maxAncestors = UInt32(capacity / 2)
    /// Blocks whose parent is searched for at the same time. Only nodes that send one branch after the other cause
    /// more.
    private static let maxUnlinked = 16

    private var ids = RecentIDs<BlockID>(limit: capacity)
    /// The parents of these blocks are unknown.
    private(set) var unlinked: [BlockID] = []

    func contains(_ id: BlockID) -> Bool { ids.contains(id) }

    /// Adds `id` and its ancestors, as far as `previous` knows them.
    /// - Parameter floor: nodeos never undoes its block of this height.
    mutating func insert(_ id: BlockID, above floor: UInt32, previous: (BlockID) -> BlockID?) {
        let floor = max(floor, id.blockNumber - min(id.blockNumber, Self.maxAncestors))
        var id = id
        while id.blockNumber > floor, ids.insert(id) {
            guard let next = previous(id) else {
                if unlinked.count == Self.maxUnlinked { unlinked.removeFirst() }
                return unlinked.append(id)
            }
            id = next
        }
    }

    /// `previous` is the parent of the unlinked block `id`.
    mutating func adopt(_ id: BlockID, previous: BlockID, above floor: UInt32, before: (BlockID) -> BlockID?) {
        guard let place = unlinked.firstIndex(of: id) else { return }
        unlinked.remove(at: place)
        insert(previous, above: floor, previous: before)
    }

    mutating func drop(unlinkedUpTo floor: UInt32) { unlinked.removeAll { $0.blockNumber <= floor + 1 } }
}
