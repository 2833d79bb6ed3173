// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// What a region says to others: the answer of `/v1/prodha/region`.
public struct RegionReportDocument: Document {
    public var schemaVersion = SchemaVersion.current
    public var region: String
    /// Who says so. In what others tell of it: who told them of its head, -1 when they do not know.
    public var peer: Int
    /// Of the region's state. Grows with every change of it.
    public var epoch: UInt64
    public var state: RegionStanding
    public var paused: Bool
    /// The epoch at which it became active last; 0: it never was. Of two regions that with the higher one is right.
    public var activatedEpoch: UInt64
    /// This peer leads with a lease, or follows a leader that it heard a moment ago, and has applied what was committed
    /// before that leader's term: so this is how the region stands.
    public var current: Bool
    /// -1 when it knows of none.
    public var leaderID: Int
    public var term: UInt64
    @Nullable public var head: BlockReference?
    /// The block that the region went on from when it became active last, or that it was given since. Null in what others tell of
    /// it.
    @Nullable public var base: BlockReference?
    /// The last block that the region has of others: it made those above itself. Null: not known.
    @Nullable public var inherited: BlockReference?
    @Nullable public var `switch`: SwitchDocument?

    public init(
        region: String, peer: Int, epoch: UInt64, state: RegionStanding, paused: Bool, activatedEpoch: UInt64,
        current: Bool, leaderID: Int, term: UInt64, head: BlockReference? = nil, base: BlockReference? = nil,
        inherited: BlockReference? = nil, switch: SwitchDocument? = nil
    ) {
        self.region = region
        self.peer = peer
        self.epoch = epoch
        self.state = state
        self.paused = paused
        self.activatedEpoch = activatedEpoch
        self.current = current
        self.leaderID = leaderID
        self.term = term
        self.head = head
        self.base = base
        self.inherited = inherited
        self.switch = `switch`
    }
}

/// What `region/switch/end` is asked for; `region/switch/begin` takes a `SwitchRecord`.
public struct SwitchEndRequest: Codable, Hashable, Sendable {
    public var id: String
    public var result: SwitchResult
    /// How it ended, in a few words, up to 512 bytes.
    public var words: String
    /// From the old region's last block to the new one's first, by the blocks' times, in milliseconds.
    @Nullable public var gapMS: Int64?

    public init(id: String, result: SwitchResult, words: String, gapMS: Int64? = nil) {
        self.id = id
        self.result = result
        self.words = words
        self.gapMS = gapMS
    }
}

/// The blocks that a region had committed when another one had already gone on from an earlier block: the answer of
/// `/v1/prodha/loss`.
public struct LossDocument: Document {
    public var schemaVersion = SchemaVersion.current
    public var region: String
    /// Null: this region was never overtaken.
    @Nullable public var superseded: Superseded?
    /// Blocks of this region's log that the other region does not have, oldest first.
    public var blocks: [Block]
    /// False: this region does not have the block that the other one went on from, so `blocks` are all that it may not have.
    public var forkKnown: Bool
    /// There are more than can be told, or some are no longer in the log.
    public var truncated: Bool

    /// The region that overtook this one.
    public struct Superseded: Codable, Hashable, Sendable {
        public var by: String
        public var epoch: UInt64
        /// The block that the other region went on from; null when it named none.
        @Nullable public var base: BlockReference?
        /// The last block of this region.
        @Nullable public var head: BlockReference?
        @Nullable public var at: UTCInstant?

        public init(
            by: String, epoch: UInt64, base: BlockReference? = nil, head: BlockReference? = nil, at: UTCInstant? = nil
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
        public var transactions: [String]

        public init(blockNum: UInt32, blockID: String, transactions: [String]) {
            self.blockNum = blockNum
            self.blockID = blockID
            self.transactions = transactions
        }
    }

    public init(
        region: String, superseded: Superseded? = nil, blocks: [Block] = [], forkKnown: Bool = true,
        truncated: Bool = false
    ) {
        self.region = region
        self.superseded = superseded
        self.blocks = blocks
        self.forkKnown = forkKnown
        self.truncated = truncated
    }
}
