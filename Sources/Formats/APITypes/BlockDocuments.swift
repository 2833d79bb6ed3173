// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// The answer of `can_produce`.
public struct CanProduceDocument: Document {
    public var schemaVersion = SchemaVersion.current
    public var canProduce: Bool
    /// Null when it may produce.
    @Nullable public var reason: CanProduceReason?
    /// 0 without a lease; with `lease_wait`, how long the wait still is.
    public var leaseRemainingMS: Milliseconds
    /// The committed head; null before the first block.
    @Nullable public var head: BlockReference?

    public init(
        canProduce: Bool, reason: CanProduceReason? = nil, leaseRemainingMS: Milliseconds,
        head: BlockReference? = nil
    ) {
        self.canProduce = canProduce
        self.reason = reason
        self.leaseRemainingMS = leaseRemainingMS
        self.head = head
    }
}

/// The answer of `commit_block`: the block is committed by the quorum and durable.
public struct CommitBlockDocument: Document {
    public var schemaVersion = SchemaVersion.current
    public var index: UInt64
    public var term: UInt64
    public var blockNum: UInt32
    public var blockID: String

    public init(index: UInt64, term: UInt64, blockNum: UInt32, blockID: String) {
        self.index = index
        self.term = term
        self.blockNum = blockNum
        self.blockID = blockID
    }

    /// The general encoder would take a tenth of a small block's commit.
    public func json() -> [UInt8] {
        guard (try? Hex.decode(blockID)) != nil else { return jsonOfEncoder() }
        let block = #""block_id":"\#(blockID)","block_num":\#(blockNum)"#
        return Array(#"{\#(block),"index":\#(index),"schema_version":\#(schemaVersion.number),"term":\#(term)}"#.utf8)
    }
}

/// The body of `check_block`.
public struct CheckBlockRequest: Document {
    public var blockNum: UInt32
    public var blockID: String
    /// The id of the block before it.
    @Nullable public var previous: String?
}

/// The answer of `check_block`.
public struct CheckBlockDocument: Document {
    public var schemaVersion = SchemaVersion.current
    public var accept: Bool
    /// Null if the block is accepted.
    @Nullable public var reason: CheckBlockReason?

    public init(accept: Bool, reason: CheckBlockReason? = nil) {
        self.accept = accept
        self.reason = reason
    }
}

/// The answer of `block`.
public struct BlockDocument: Document {
    public var schemaVersion = SchemaVersion.current
    public var blockNum: UInt32
    public var blockID: String
    /// A packed signed_block.
    public var block: HexBytes

    public init(blockNum: UInt32, blockID: String, block: HexBytes) {
        self.blockNum = blockNum
        self.blockID = blockID
        self.block = block
    }

    /// Fast enough to encode a block of 8 MiB on the event loop.
    public func json() -> [UInt8] {
        guard (try? Hex.decode(blockID)) != nil else { return jsonOfEncoder() }
        let head = #"{"block":""#
        let tail = #"","block_id":"\#(blockID)","block_num":\#(blockNum),"schema_version":\#(schemaVersion.number)}"#
        return Array((head + Hex.encode(block.bytes) + tail).utf8)
    }
}

/// The answer of `wait_block`: the block of that height is committed.
public struct WaitBlockDocument: Document {
    public var schemaVersion = SchemaVersion.current
    public var blockNum: UInt32
    public var blockID: String

    public init(blockNum: UInt32, blockID: String) {
        self.blockNum = blockNum
        self.blockID = blockID
    }
}

/// The answer of `health/live`, `health/ready` and `health/leader`.
public struct HealthDocument: Document {
    public var schemaVersion = SchemaVersion.current
    public var healthy: Bool
    /// Null when healthy, or when no reason has a name.
    @Nullable public var reason: CanProduceReason?
    /// The check that keeps the peer from being ready; null in other answers.
    @Nullable public var check: String?

    public init(healthy: Bool, reason: CanProduceReason? = nil, check: String? = nil) {
        self.check = check
        self.healthy = healthy
        self.reason = reason
    }
}
