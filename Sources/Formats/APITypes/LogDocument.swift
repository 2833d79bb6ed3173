// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// The answer of `log`: a page of the peer's Raft log.
public struct LogDocument: Document {
    public var schemaVersion = SchemaVersion.current
    /// The first entry that the log still holds; `last_index` + 1 when it holds none.
    public var firstIndex: UInt64
    public var lastIndex: UInt64
    public var commitIndex: UInt64
    public var entries: [LogEntryDocument]

    public init(firstIndex: UInt64, lastIndex: UInt64, commitIndex: UInt64, entries: [LogEntryDocument]) {
        self.firstIndex = firstIndex
        self.lastIndex = lastIndex
        self.commitIndex = commitIndex
        self.entries = entries
    }
}

/// One log entry. In JSON, the members of `block` are at the top level, and the parts for other kinds are left out.
public struct LogEntryDocument: Document {
    public struct Block: Codable, Hashable, Sendable {
        public var number: UInt32
        public var id: String
        public var previous: String
        public var producer: String
        /// The block's time slot.
        public var timestamp: UTCInstant

        public init(number: UInt32, id: String, previous: String, producer: String, timestamp: UTCInstant) {
            self.number = number
            self.id = id
            self.previous = previous
            self.producer = producer
            self.timestamp = timestamp
        }

        private enum CodingKeys: String, CodingKey {
            case number = "num"
            case id, previous, producer, timestamp
        }
    }

    /// A change of the region's state.
    public struct Region: Codable, Hashable, Sendable {
        public var epoch: Epoch
        /// The epoch that the change required.
        public var expects: Epoch
        public var state: RegionActivity
        public var paused: Bool
        /// The number of the block from which the region continues, if the change names one.
        @Nullable public var base: UInt32?
        @Nullable public var act: OperatorAct?
        /// Set for a forced activation.
        @Nullable public var givenUp: GivenUpRegion?

        public init(
            epoch: Epoch, expects: Epoch, state: RegionActivity, paused: Bool, base: UInt32? = nil,
            act: OperatorAct? = nil,
            givenUp: GivenUpRegion? = nil
        ) {
            self.givenUp = givenUp
            self.epoch = epoch
            self.expects = expects
            self.state = state
            self.paused = paused
            self.base = base
            self.act = act
        }
    }

    /// What an operator did, or who leads.
    public struct Operation: Codable, Hashable, Sendable {
        public var event: HistoryEvent
        @Nullable public var peer: Int?
        /// See `HistoryEntry.about`.
        @Nullable public var about: String?
        /// By the clock of the peer that wrote it.
        public var at: UTCInstant
        @Nullable public var act: OperatorAct?
        /// The id of the operation that this entry ends.
        @Nullable public var ends: String?
        @Nullable public var outcome: String?

        public init(
            event: HistoryEvent, peer: Int? = nil, about: String? = nil, at: UTCInstant, act: OperatorAct? = nil,
            ends: String? = nil, outcome: String? = nil
        ) {
            self.about = about
            self.event = event
            self.peer = peer
            self.at = at
            self.act = act
            self.ends = ends
            self.outcome = outcome
        }
    }

    /// The group's identity.
    public struct Settings: Codable, Hashable, Sendable {
        public var group: String
        /// Null if the group was bootstrapped without a nodeos.
        @Nullable public var chain: String?
        /// `sole` or `several`.
        public var producers: String

        public init(group: String, chain: String? = nil, producers: String) {
            self.group = group
            self.chain = chain
            self.producers = producers
        }
    }

    public var index: UInt64
    public var term: UInt64
    public var kind: LogEntryKind
    /// The size of the payload in bytes.
    public var size: Int
    /// At most one of these four is set, depending on `kind`.
    public var block: Block?
    public var region: Region?
    public var operation: Operation?
    public var settings: Settings?

    public init(index: UInt64, term: UInt64, kind: LogEntryKind, size: Int, block: Block? = nil) {
        self.index = index
        self.term = term
        self.kind = kind
        self.size = size
        self.block = block
    }

    public init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: CodingKeys.self)
        index = try container.decode(UInt64.self, forKey: .index)
        term = try container.decode(UInt64.self, forKey: .term)
        kind = try container.decode(LogEntryKind.self, forKey: .kind)
        size = try container.decode(Int.self, forKey: .size)
        if try container.decodeIfPresent(UInt32.self, forKey: .num) != nil { block = try Block(from: decoder) }
        region = try container.decodeIfPresent(Region.self, forKey: .region)
        operation = try container.decodeIfPresent(Operation.self, forKey: .operation)
        settings = try container.decodeIfPresent(Settings.self, forKey: .settings)
    }

    public func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: CodingKeys.self)
        try container.encode(index, forKey: .index)
        try container.encode(term, forKey: .term)
        try container.encode(kind, forKey: .kind)
        try container.encode(size, forKey: .size)
        try container.encodeIfPresent(region, forKey: .region)
        try container.encodeIfPresent(operation, forKey: .operation)
        try container.encodeIfPresent(settings, forKey: .settings)
        try block?.encode(to: encoder)
    }

    private enum CodingKeys: String, CodingKey {
        case index, term, kind, size, num, region, operation, settings
    }
}

public struct LogEntryKind: Word {
    public let rawValue: String
    public init(rawValue: String) { self.rawValue = rawValue }

    public static let noop: Self = "noop"
    public static let block: Self = "block"
    public static let region: Self = "region"
    public static let operation: Self = "operation"
    public static let settings: Self = "settings"
}
