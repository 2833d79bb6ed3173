// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// A complete packed `signed_block` (`block.hpp`): header, producer's signature, transaction receipts, extensions.
///
/// If it parses, the bytes are the only form of this block. That does not mean that the signature is valid, or that the
/// chain would accept the block. `transactionRoot` shows whether the transactions belong to the header.
///
/// This is the format of EOSIO 1.x and 2.0, of Leap and of Spring. EOSIO 2.1 added a byte (`prune_state`) between
/// signature and transactions, and other fields to these. Leap returned to the old format.
public struct SignedBlock: Hashable, Sendable {
    public let bytes: [UInt8]
    public let header: BlockHeader
    /// The producer's signature. If the producer uses several keys, the other signatures are in block extension 2.
    public let signature: Signature
    public let receipts: [TransactionReceipt]
    public let extensions: [BlockHeader.Extension]

    public var id: BlockID { header.id }
    public var number: UInt32 { header.number }
    public var previous: BlockID { header.previous }

    /// Reads a block. Bytes after its end are an error. Allocates at most a small multiple of the size of `bytes`.
    public init(parsing bytes: some Collection<UInt8>) throws(MalformedBlock) {
        guard bytes.count <= ChainLimits.blockSize else {
            throw MalformedBlock(reading: "block", offset: 0, problem: .tooLong(bytes.count))
        }
        self.bytes = Array(bytes)
        var reader = ByteReader(self.bytes)
        header = try BlockHeader(from: &reader)
        signature = try Signature(from: &reader, "producer signature")
        receipts = try reader.list("count of transactions", elementSize: TransactionReceipt.smallestSize) {
            reader throws(MalformedBlock) in try TransactionReceipt(from: &reader)
        }
        extensions = try reader.extensions("block extensions")
        try reader.end("end of the block")
    }

    /// Reads a block, and checks that its transactions belong to its header, which alone the id covers.
    public init(checking bytes: [UInt8]) throws {
        try self.init(parsing: bytes)
        guard transactionRoot == header.transactionRoot else {
            throw PlainError("the transactions are not those of the header's transaction_mroot")
        }
    }

    /// The root computed from the receipts. In a valid block it equals `header.transactionRoot` (`controller.cpp`,
    /// `apply_block`). The header shows which kind of tree the chain uses.
    ///
    /// The id covers only the header. So a block with another root has the id of a valid block and other transactions.
    public var transactionRoot: Checksum256 { root(over: leaves) }

    /// Whether every valid block with this id has exactly these receipts. The root alone does not show that:
    ///
    /// | other bytes with the same root | why they do not pass |
    /// |---|---|
    /// | an id in place of a packed transaction, or the reverse | `TransactionReceipt.isOnlyOneWithItsDigest` |
    /// | the last receipts twice, before Savanna | no digest may repeat; a valid block has no transaction twice |
    /// | an inner node as a leaf | none exist: a leaf hashes 38 to 42 bytes, and a node 64 |
    /// | the other kind of tree | the header decides the kind |
    /// | another compression, context-free data or signatures of a transaction | the receipt's digest covers them |
    ///
    /// Nothing ties the producer's signature and the block's extensions to the id.
    public var areReceiptsDeterminedByID: Bool {
        guard receipts.allSatisfy({ $0.isOnlyOneWithItsDigest(in: bytes) }) else { return false }
        let leaves = leaves
        return Set(leaves).count == leaves.count && root(over: leaves) == header.transactionRoot
    }

    private var leaves: [Checksum256] { receipts.map { $0.digest(in: bytes) } }

    private func root(over leaves: [Checksum256]) -> Checksum256 {
        header.isSavanna ? Self.savannaRoot(of: leaves[...]) : Self.root(of: leaves)
    }

    /// The root before Savanna: an odd last leaf is used twice (`merkle.cpp`). Zeros without leaves.
    static func root(of leaves: [Checksum256]) -> Checksum256 {
        var level = leaves
        while level.count > 1 {
            if let last = level.last, !level.count.isMultiple(of: 2) {
                level.append(last)
            }
            level = stride(from: 0, to: level.count, by: 2).map { parent(level[$0], level[$0 + 1]) }
        }
        return level.first ?? .zero
    }

    /// The root with Savanna: the left half has the largest power of two that leaves something for the right half, and
    /// nodes are hashed unchanged (Spring's `merkle.hpp`, `calculate_merkle`). Zeros without leaves.
    static func savannaRoot(of leaves: ArraySlice<Checksum256>) -> Checksum256 {
        guard leaves.count > 1 else { return leaves.first ?? .zero }
        let half = 1 << (Int.bitWidth - 1 - (leaves.count - 1).leadingZeroBitCount)
        let left = savannaRoot(of: leaves.prefix(half))
        let right = savannaRoot(of: leaves.dropFirst(half))
        return .sha256(left.bytes + right.bytes)
    }

    /// The parent of two nodes, whose first bits show which side they are on (`merkle.cpp`, `make_canonical_pair`).
    private static func parent(_ left: Checksum256, _ right: Checksum256) -> Checksum256 {
        var pair = left.bytes + right.bytes
        pair[0] &= 0x7f
        pair[32] |= 0x80
        return .sha256(pair)
    }
}
