// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

@testable import Antelope
@testable import Keys

/// The tree over the ids of all blocks from the first one on (`incremental_merkle.hpp`, `incremental_canonical_merkle`),
/// grown block by block. Holds one node for each bit of the count that is set.
struct BlockRootTree: Hashable, Sendable {
    /// How many ids are in the tree.
    private(set) var count: UInt32 = 0
    /// The roots of the full trees that the ids fill, the smallest one first.
    private var full: [Checksum256] = []

    init() {}

    /// Adds the id of the next block.
    mutating func append(_ id: BlockID) {
        var node = id.checksum
        var level = count
        while level & 1 == 1 {
            node = Self.parent(full.removeFirst(), node)
            level >>= 1
        }
        full.insert(node, at: 0)
        count += 1
    }

    /// Zeros for an empty tree. Where the right side of a node is missing, the left one is taken twice.
    var root: Checksum256 {
        guard var node = full.first else { return .zero }
        var others = full.dropFirst()
        // Where `node` stands among the nodes of its level, which is the level of the smallest full tree at first.
        var position = (count >> UInt32(count.trailingZeroBitCount)) - 1
        while position > 0 {
            if position.isMultiple(of: 2) {
                node = Self.parent(node, node)
            } else if let left = others.popFirst() {
                node = Self.parent(left, node)
            }
            position >>= 1
        }
        return node
    }

    /// The node above two others, whose first bits say which side each is on (`merkle.cpp`, `make_canonical_pair`).
    private static func parent(_ left: Checksum256, _ right: Checksum256) -> Checksum256 {
        var (left, right) = (left.bytes, right.bytes)
        left[0] &= 0x7f
        right[0] |= 0x80
        return .sha256(left + right)
    }
}

/// The digest that a producer signs for a block (`block_header_state.cpp`, `sig_digest`). Besides the block it covers
/// the IDs of all earlier blocks and the latest schedule that a header announced. It can therefore be computed for a
/// chain that was followed from its first block, or from a node that knows both. It does not apply after the change to
/// Savanna, where blocks are signed over their ID.
struct BlockSignatureDigest: Hashable, Sendable {
    /// The ids of all blocks up to the last one taken.
    private(set) var blocks: BlockRootTree
    /// The digest of the schedule that was announced last, active or not.
    private(set) var schedule: Checksum256

    /// At the start of a chain: no block has been taken. `initialSchedule` is the packed schedule of the first block:
    /// version 0 and one producer, `eosio`, with the key that the chain's genesis names.
    init(initialKey: PublicKey) {
        blocks = BlockRootTree()
        schedule = .sha256([0, 0, 0, 0, 1] + .littleEndian(0x5530_ea00_0000_0000 as UInt64) + initialKey.packed)
    }

    /// At a block that is known: `blocks` has the ids of all blocks up to it, `schedule` is the digest of the schedule
    /// that was announced last, up to and including it.
    init(blocks: BlockRootTree, schedule: Checksum256) {
        self.blocks = blocks
        self.schedule = schedule
    }

    /// Takes the chain's first block, which nobody signs.
    mutating func start(with first: BlockID) {
        blocks.append(first)
    }

    /// Takes the next block and returns the digest that its producer signed. `bytes` is the packed block that `header`
    /// was read from, or its header alone.
    mutating func next(_ header: BlockHeader, in bytes: [UInt8]) -> Checksum256 {
        if let announced = Self.schedule(announcedIn: header) {
            schedule = announced
        }
        let headerDigest = Checksum256.sha256(Array(bytes.prefix(header.packedSize)))
        let both = Checksum256.sha256(headerDigest.bytes + blocks.root.bytes)
        blocks.append(header.id)
        return .sha256(both.bytes + schedule.bytes)
    }

    /// The digest of the schedule that a header announces; nil when it announces none. The legacy field is packed again;
    /// header extension 1 is taken as it is.
    private static func schedule(announcedIn header: BlockHeader) -> Checksum256? {
        if let announced = header.newProducers {
            var packed: [UInt8] = .littleEndian(announced.version) + .varuint32(announced.producers.count)
            for producer in announced.producers { packed += .littleEndian(producer.name.rawValue) + producer.key }
            return .sha256(packed)
        }
        return header.extensions.first { $0.kind == 1 }.map { .sha256($0.data) }
    }
}
