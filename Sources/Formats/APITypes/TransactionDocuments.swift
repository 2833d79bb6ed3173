// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// The response of `transaction`: what one peer currently knows about a transaction.
public struct TransactionDocument: Document {
    public var schemaVersion = SchemaVersion.current
    public var transactionID: String
    public var state: TransactionState
    /// The block that contains the transaction. The three members are null unless the state is `committed`.
    @Nullable public var blockNum: UInt32?
    @Nullable public var blockID: String?
    @Nullable public var blockTime: UTCInstant?
    /// The status in the block's receipt: `executed`, `delayed`, ...
    @Nullable public var receiptStatus: String?
    /// Null unless `waiting`: whether a nodeos may have it.
    @Nullable public var handedIn: Bool?
    /// Null when this peer does not know it.
    @Nullable public var expiration: UTCInstant?
    /// The committed blocks that were searched without success; null if it is `committed` or no block is known.
    @Nullable public var notInBlocks: BlockRange?

    public init(transactionID: String, state: TransactionState) {
        self.transactionID = transactionID
        self.state = state
    }
}

/// A range of consecutive committed blocks.
public struct BlockRange: Codable, Hashable, Sendable {
    public var from: UInt32
    public var to: UInt32
    /// The timestamp of block `to`.
    public var toTime: UTCInstant

    public init(from: UInt32, to: UInt32, toTime: UTCInstant) {
        self.from = from
        self.to = to
        self.toTime = toTime
    }
}

public struct TransactionState: Word {
    public let rawValue: String
    public init(rawValue: String) { self.rawValue = rawValue }

    /// A committed block holds it.
    public static let committed: Self = "committed"
    /// It waits at this peer.
    public static let waiting: Self = "waiting"
    /// No committed block holds it, and none will.
    public static let expired: Self = "expired"
    /// None of the blocks that this peer knows holds it.
    public static let unknownHere: Self = "unknown"
}

extension StatusDocument {
    /// Transactions that were handed in at this peer. Counts are since the process started.
    public struct Transactions: Codable, Hashable, Sendable {
        public var waiting = 0
        public var waitingBytes = 0
        public var handedIn: UInt64 = 0
        public var committed: UInt64 = 0
        /// Transactions that nodeos refused.
        public var rejected: UInt64 = 0
        public var expired: UInt64 = 0
        /// Clients that were told that the result is unknown.
        public var unknown: UInt64 = 0
        /// Transactions that were refused because too many were waiting.
        public var overloaded: UInt64 = 0
        /// How often a transaction was sent to a nodeos again.
        public var repeated: UInt64 = 0
        /// The oldest block whose transactions this peer has indexed, if any.
        @Nullable public var knownFromBlockNum: UInt32?
        /// Null if no message queue is configured.
        @Nullable public var queue: Queue?

        public init() {}
    }

    /// The message queue that transactions come from. Counts begin with the process, on this peer.
    public struct Queue: Codable, Hashable, Sendable {
        public enum State: String, Codable, Hashable, Sendable, CaseIterable {
            /// This peer does not produce, so it does not consume.
            case idle
            case connecting
            case consuming
            /// This peer should consume but cannot, and keeps trying; see `reason`.
            case failing
        }

        public var name = ""
        /// The broker's address, without the password.
        public var broker = ""
        /// `received`, `executed` or `in_block`.
        public var ackMode = ""
        /// The key `queue_size`.
        public var queueSize: Int = 0
        public var state = State.idle
        /// Why it is not consumed, if it is failing or an operator has stopped it. While consuming: why it may stand.
        @Nullable public var reason: String?
        /// Why this peer could not consume the queue, or could not reply. Absent if its last try has worked.
        public var brokerProblem: String?
        /// Messages that were delivered and are still in progress.
        public var waiting = 0
        public var delivered: UInt64 = 0
        /// Messages that had been delivered before, to any peer.
        public var redelivered: UInt64 = 0
        public var committed: UInt64 = 0
        /// Messages that nodeos refused or that expired. Their reply contains the error.
        public var failed: UInt64 = 0
        /// Messages that were dropped because they are not transactions.
        public var rejected: UInt64 = 0
        /// Messages that returned to the queue when a session ended.
        public var requeued: UInt64 = 0

        /// Messages that will not be delivered again.
        public var done: UInt64 { committed + failed + rejected }

        public init() {}
    }
}
