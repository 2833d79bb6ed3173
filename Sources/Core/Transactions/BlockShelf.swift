// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope

/// The latest blocks that came through the p2p gate, kept until nodeos has applied them. Reading them from nodeos
/// instead would make it write every block of the chain as JSON.
///
/// Anybody can send blocks. So the shelf is small, and whoever takes a block must read it with
/// `CommittedBlock(copy:of:)`, and ask nodeos if that fails.
public struct BlockShelf<Block> {
    /// A whole turn can arrive at once.
    static var mostBlocks: Int { 16 }
    static var mostBytes: Int { 4 << 20 }

    private var items: [(id: BlockID, size: Int, block: Block)] = []

    public init() {}

    /// Evicts the oldest blocks if there is no room.
    public mutating func put(_ block: Block, id: BlockID, size: Int) {
        guard size <= Self.mostBytes else { return }
        items.append((id, size, block))
        while items.count > Self.mostBlocks || items.reduce(0, { $0 + $1.size }) > Self.mostBytes {
            items.removeFirst()
        }
    }

    public mutating func take(_ id: BlockID) -> Block? {
        items.firstIndex { $0.id == id }.map { items.remove(at: $0).block }
    }
}
