// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// The answer of `/v1/prodha/loss`: committed blocks that were orphaned when another region took over. All members but
/// `records` describe the latest loss.
public struct LossDocument: Document {
    public var schemaVersion = SchemaVersion.current
    public var region: String
    /// Null if no region has superseded this one, or if the region is active again and keeps no record of it.
    @Nullable public var superseded: Superseded?
    /// The blocks that are orphaned or may be, oldest first.
    public var blocks: [Block]
    /// If false, this region lacks the other region's base, and `blocks` lists every block that may be orphaned.
    public var forkKnown: Bool
    /// True if the list reached its limit, or if some blocks are no longer in the log.
    public var truncated: Bool
    /// The losses that this peer keeps, oldest first.
    public var records: [LossRecordDocument]
    /// What else the operator must know, such as a record that was discarded or cannot be read.
    public var notes: [String]

    /// The region that overtook this one.
    public struct Superseded: Codable, Hashable, Sendable {
        public var by: String
        public var epoch: Epoch
        /// The block from which the other region continued, if it reported one.
        @Nullable public var base: BlockReference?
        /// The last block of this region.
        @Nullable public var head: BlockReference?
        /// When this region learned of it.
        @Nullable public var at: UTCInstant?

        public init(
            by: String, epoch: Epoch, base: BlockReference? = nil, head: BlockReference? = nil, at: UTCInstant? = nil
        ) {
            self.by = by
            self.epoch = epoch
            self.base = base
            self.head = head
            self.at = at
        }
    }

    public struct Block: Codable, Hashable, Sendable {
        public var blockNum: UInt32
        public var blockID: String
        /// The ids of its transactions, without those that were found in the chain.
        public var transactions: [String]

        public init(blockNum: UInt32, blockID: String, transactions: [String]) {
            self.blockNum = blockNum
            self.blockID = blockID
            self.transactions = transactions
        }
    }

    public init(
        region: String, superseded: Superseded? = nil, blocks: [Block] = [], forkKnown: Bool = true,
        truncated: Bool = false, records: [LossRecordDocument] = [], notes: [String] = []
    ) {
        self.region = region
        self.superseded = superseded
        self.blocks = blocks
        self.forkKnown = forkKnown
        self.truncated = truncated
        self.records = records
        self.notes = notes
    }
}

/// One loss that a peer keeps. `superseded.epoch` names it.
public struct LossRecordDocument: Codable, Hashable, Sendable {
    public var superseded: LossDocument.Superseded
    public var blockCount: Int
    /// Each of its blocks was compared with the continued chain, and is orphaned.
    public var decided: Bool
    /// Older blocks may be orphaned, too: the record reached its limit, or they had left the log.
    public var truncated: Bool
    /// The chain's block on which the first orphaned one was built, once the chain has shown that.
    @Nullable public var fork: BlockReference?
    /// The time of the chain's block after `fork`.
    @Nullable public var continuedAt: UTCInstant?
    /// The last block of the chain that was searched for the transactions.
    @Nullable public var searchedThrough: UInt32?
    /// The record is on this peer's disk.
    public var saved: Bool
    /// Why it is not saved or not compared.
    public var problems: [String]

    public init(
        superseded: LossDocument.Superseded, blockCount: Int, decided: Bool, truncated: Bool = false,
        fork: BlockReference? = nil, continuedAt: UTCInstant? = nil, searchedThrough: UInt32? = nil, saved: Bool,
        problems: [String] = []
    ) {
        self.superseded = superseded
        self.blockCount = blockCount
        self.decided = decided
        self.truncated = truncated
        self.fork = fork
        self.continuedAt = continuedAt
        self.searchedThrough = searchedThrough
        self.saved = saved
        self.problems = problems
    }
}

/// How many transactions of one loss's orphaned blocks have not been found in the continued chain.
public struct LostTransactions: Codable, Hashable, Sendable {
    /// Names the record.
    public var epoch: Epoch
    public var count: Int

    public init(epoch: Epoch, count: Int) {
        self.epoch = epoch
        self.count = count
    }
}

/// The answer of `loss/blocks`: a page of a record's blocks, oldest first.
public struct OrphanedBlocksDocument: Document {
    public var schemaVersion = SchemaVersion.current
    public var blocks: [Block]
    /// The `from` of the next page, or null after the last one.
    @Nullable public var next: UInt32?

    public struct Block: Codable, Hashable, Sendable {
        public var blockNum: UInt32
        public var blockID: String
        /// If false, it may be orphaned: the chain has not shown its own block of this height yet.
        public var lost: Bool
        public var transactions: [OrphanedTransaction]

        public init(blockNum: UInt32, blockID: String, lost: Bool, transactions: [OrphanedTransaction]) {
            self.blockNum = blockNum
            self.blockID = blockID
            self.lost = lost
            self.transactions = transactions
        }
    }

    public init(blocks: [Block], next: UInt32? = nil) {
        self.blocks = blocks
        self.next = next
    }
}

/// A transaction of an orphaned block, and what has become of it.
public struct OrphanedTransaction: Codable, Hashable, Sendable {
    public var id: String
    public var state: State
    /// Null for a deferred transaction.
    @Nullable public var expiration: UTCInstant?
    /// The chain's block that has it.
    @Nullable public var inBlock: UInt32?
    /// Its first different actions.
    public var actions: [Action] = []
    /// How many more different actions it has.
    public var moreActions = 0
    /// Only on request, and null for a deferred transaction.
    @Nullable public var packed: Packed?

    public struct State: Word {
        public let rawValue: String
        public init(rawValue: String) { self.rawValue = rawValue }

        /// A block of the continued chain has it.
        public static let inChain: Self = "in_chain"
        /// It has not been found in the chain, but may be there or get there. Sending the same bytes again is safe.
        public static let pending: Self = "pending"
        /// The chain has passed its expiration without it.
        public static let expired: Self = "expired"
        /// Its reference block (TaPoS) is orphaned, so the chain can never accept it.
        public static let invalid: Self = "invalid"
        /// The block has only its id. The chain schedules such transactions itself.
        public static let deferred: Self = "deferred"

        /// It is proved that the chain has not executed it, and never will.
        public var needsNewSignature: Bool { self == .expired || self == .invalid }
    }

    public struct Action: Codable, Hashable, Sendable {
        /// The contract.
        public var account: String
        public var name: String
        /// Each like `alice@active`.
        public var authorization: [String]

        public init(account: String, name: String, authorization: [String]) {
            self.account = account
            self.name = name
            self.authorization = authorization
        }
    }

    /// The body of nodeos's `send_transaction`.
    public struct Packed: Codable, Hashable, Sendable {
        public var signatures: [String]
        public var compression: String
        public var packedContextFreeData: String
        public var packedTrx: String

        public init(signatures: [String], compression: String, packedContextFreeData: String, packedTrx: String) {
            self.signatures = signatures
            self.compression = compression
            self.packedContextFreeData = packedContextFreeData
            self.packedTrx = packedTrx
        }
    }

    public init(id: String, state: State, expiration: UTCInstant? = nil, inBlock: UInt32? = nil) {
        self.id = id
        self.state = state
        self.expiration = expiration
        self.inBlock = inBlock
    }
}

/// The answer of `region/outline`: the ids of a committed block and of its transactions, without their content.
public struct BlockOutlineDocument: Document {
    public var schemaVersion = SchemaVersion.current
    public var blockID: String
    public var previous: String
    public var time: UTCInstant
    /// Null if some of them cannot be read.
    @Nullable public var transactions: [String]?

    public init(blockID: String, previous: String, time: UTCInstant, transactions: [String]?) {
        self.blockID = blockID
        self.previous = previous
        self.time = time
        self.transactions = transactions
    }
}

/// The body of `loss/discard`.
public struct LossDiscardRequest: Codable, Hashable, Sendable {
    /// The record's `superseded.epoch`.
    public var epoch: Epoch

    public init(epoch: Epoch) { self.epoch = epoch }
}

/// The answer of `loss/discard`.
public struct LossDiscardDocument: Document {
    public var schemaVersion = SchemaVersion.current
    /// False if this peer had no such record.
    public var changed: Bool

    public init(changed: Bool) { self.changed = changed }
}
