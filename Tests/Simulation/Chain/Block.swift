// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Guard
import Transactions
import Vocabulary

/// A block in the chain's format, and what the model knows about it. Two nodeos that make the same header share one.
final class Block: CustomStringConvertible {
    /// Numbers all blocks of a run, from 0.
    let serial: Int
    let header: BlockHeader
    let parent: Block?
    let transactions: [Transaction]
    /// With Savanna: the latest ancestor for which the block claims a quorum certificate.
    let claim: Block?
    /// The latest block that this one makes irreversible.
    let irreversible: Block?
    private(set) var signature = Signature.zero
    private(set) var bytes: [UInt8]
    /// It has the producer's signature, and not a forged one.
    private(set) var isGenuine = false
    /// Whether a signature gate of the group has signed it, and whether another nodeos has. Empty blocks can be equal.
    var signers = (gate: false, otherNodeos: false)
    /// It is the group's. An uncommitted block that another nodeos has made, too, is that one's to publish.
    var isSignedByGate: Bool { signers.gate && (isCommitted || !signers.otherNodeos) }
    var committedAt: Time?
    /// A forced switch has given up the region that made it, and no node that the new region could reach had it.
    var isOrphaned = false
    /// The form in which the transaction tracker takes it.
    private(set) lazy var receipts = CommittedBlock(packed: bytes)
    /// What a gate keeps of it.
    private(set) lazy var copy = BlockCopy(bytes, of: id)

    init(serial: Int, _ builder: BlockBuilder, parent: Block?, transactions: [Transaction], finality: Finality) {
        guard let bytes = try? builder.build(), let header = try? BlockHeader(parsingPrefixOf: bytes) else {
            preconditionFailure("a block of the model cannot be built")
        }
        (self.serial, self.bytes, self.header) = (serial, bytes, header)
        (self.parent, self.transactions) = (parent, transactions)
        (claim, irreversible) = (finality.claim, finality.irreversible)
    }

    /// An unlisted node's copy, which has the same id and another signature.
    init(forging block: Block) {
        (serial, bytes, header) = (block.serial, block.bytes, block.header)
        (parent, transactions) = (block.parent, block.transactions)
        (claim, irreversible) = (block.claim, block.irreversible)
        sign(with: .zero, isGenuine: false)
    }

    struct Finality {
        var claim: Block?
        var irreversible: Block?
    }

    var isCommitted: Bool { committedAt != nil }
    var id: BlockID { header.id }
    var number: UInt32 { header.number }
    var slot: BlockTimestamp { header.timestamp }
    var asNodeosHasIt: NodeosHeader { NodeosHeader(header, signature: signature) }
    var claimedSlot: BlockTimestamp { claim?.slot ?? BlockTimestamp(slot: 0) }
    var description: String { "block \(number)/\(id.hex.suffix(4)) of slot \(slot.time.inSeconds)" }

    func sign(with signature: Signature, isGenuine: Bool = true) {
        (self.signature, self.isGenuine) = (signature, isGenuine)
        bytes.replaceSubrange(header.packedSize..<header.packedSize + signature.packed.count, with: signature.packed)
    }

    /// The block of this height on the way to the first one, or the first one.
    func ancestor(at number: UInt32) -> Block {
        var block = self
        while block.number > number, let parent = block.parent { block = parent }
        return block
    }

    /// A block descends from itself.
    func descends(from other: Block) -> Bool { ancestor(at: other.number) === other }
}

extension Signature {
    /// Stands for the signature of a digest with one of the producer's keys, or with a foreign key.
    init(of digest: Checksum256, key: Int) {
        self = Signature(k1: [31] + digest.bytes + [UInt8](repeating: UInt8(key + 1), count: 32)) ?? .zero
    }

    init(for request: SigningRequest) {
        self.init(of: request.digest, key: ChainPlan.signingKeys.firstIndex(of: request.key) ?? 0)
    }
}

/// A finalizer's vote.
final class Vote {
    /// The key that stands for the finalizers of all other producers, who are a quorum.
    static let keyOfOthers: UInt8 = 100
    static let foreignKey: UInt8 = 200

    let block: Block
    let key: UInt8
    let isStrong: Bool
    let isGenuine: Bool
    /// As the gate reads it.
    let parsed: FinalizerVote
    /// The nodeos that have it, by their numbers.
    var holders: UInt32 = 0

    init(for block: Block, key: UInt8, isStrong: Bool, isGenuine: Bool = true) {
        let keyBytes = [UInt8](repeating: key, count: FinalizerVote.keySize)
        let content = block.id.checksum.bytes + [isStrong ? 1 : 0, UInt8(keyBytes.count)] + keyBytes
        guard let parsed = try? FinalizerVote(parsing: content) else { preconditionFailure("a vote cannot be built") }
        (self.block, self.key, self.isStrong, self.isGenuine, self.parsed) = (block, key, isStrong, isGenuine, parsed)
    }

    var signatureEnd: UInt64 { isGenuine ? 1 : 2 }
}

/// Savanna's rule for voting, by which no two branches become final (Spring's `finalizer::decide_vote`).
struct Finalizer {
    let key: UInt8
    private var lastVoted: Block?
    private var lock: Block?

    init(key: UInt8) { self.key = key }

    mutating func vote(for block: Block) -> Vote? {
        if let lastVoted, block.slot <= lastVoted.slot { return nil }
        if let lock, block.claimedSlot <= lock.slot, !block.descends(from: lock) { return nil }
        let isStrong = lastVoted.map { $0.slot <= block.claimedSlot || block.descends(from: $0) } ?? true
        lastVoted = block
        if isStrong, lock.map({ block.claimedSlot > $0.slot }) ?? true { lock = block.claim }
        return Vote(for: block, key: key, isStrong: isStrong)
    }
}

/// A client's transaction without actions.
final class Transaction {
    let number: Int
    /// In seconds since 1970.
    let expiration: UInt32
    let packed: [UInt8]
    let id: TransactionID
    /// Whether it succeeds depends on the state and the load of nodeos, so some attempts are refused.
    let isMarginal: Bool
    /// Only its descendants can contain the transaction.
    let reference: Block
    /// Its client has sent it a second time.
    var isRepeated = false
    /// nodeos has answered it with an error that says nothing about it.
    var metError = false
    /// It comes from the message queue.
    var isQueued = false
    /// Only for a transaction of a peer's own.
    var onAnswer: ((Peer, TransactionTracker.Answer) -> Void)?
    /// The blocks that contain it, by their serial numbers.
    var blocks: [Int] = []

    init(number: Int, expiration: UInt32, isMarginal: Bool, reference: Block) {
        (self.number, self.expiration, self.isMarginal, self.reference) = (number, expiration, isMarginal, reference)
        let start: [UInt8] = .littleEndian(expiration) + .littleEndian(UInt16(truncatingIfNeeded: reference.number))
        // The limit of its bandwidth makes it unique.
        packed = start + reference.id.checksum.bytes[8..<12] + .varuint32(number) + [0, 0, 0, 0, 0]
        id = .sha256(packed)
    }

    /// The body of `send_transaction`.
    var body: [UInt8] { Array(#"{"compression":"none","packed_trx":"\#(Hex.encode(packed))"}"#.utf8) }

    func hasExpired(at slot: BlockTimestamp) -> Bool { slot.unixMilliseconds > Int64(expiration) * 1000 }
}
