// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// The state of a region. Only an active region produces blocks.
public enum RegionActivity: Word {
    case standby
    case active
    /// The region has stopped and handed over: another region is about to become active.
    case activating
    /// A state in a document from a later version. The replicated log never accepts it.
    case unknown(String)

    /// The log stores a state as its position in this list.
    public static let known: [Self] = [.standby, .active, .activating]

    public init(rawValue: String) { self = Self.known.first { $0.rawValue == rawValue } ?? .unknown(rawValue) }

    public var rawValue: String {
        switch self {
        case .standby: "standby"
        case .active: "active"
        case .activating: "activating"
        case .unknown(let name): name
        }
    }
}

/// A block by height and id.
public struct BlockReference: Codable, Hashable, Sendable {
    public var blockNum: UInt32
    /// 64 hex digits.
    public var blockID: String

    public init(blockNum: UInt32, blockID: String) {
        self.blockNum = blockNum
        self.blockID = blockID
    }
}

/// The region without which another one was made active by force, and what was known of it at that moment.
public struct GivenUpRegion: Codable, Hashable, Sendable {
    /// Empty when nobody knew which region was active.
    public var region: String
    /// The highest epoch of it that was known; 0: none was.
    public var epoch: UInt64
    /// Null: no block of it was known.
    @Nullable public var known: Known?

    /// The greatest `ageMS` that the log takes, some 279 years.
    public static let longestAgeMS: UInt64 = 1 << 43

    public struct Known: Codable, Hashable, Sendable {
        /// Its last block.
        public var block: BlockReference
        /// The peer of that region that told it; null when that is not known.
        @Nullable public var toldBy: Int?
        public var source: KnowledgeSource
        /// How long before that region had been heard last.
        public var ageMS: Milliseconds

        public init(block: BlockReference, toldBy: Int?, source: KnowledgeSource, ageMS: Milliseconds) {
            self.block = block
            self.toldBy = toldBy
            self.source = source
            self.ageMS = min(ageMS, Milliseconds(Double(GivenUpRegion.longestAgeMS)))
        }
    }

    public init(region: String, epoch: UInt64 = 0, known: Known? = nil) {
        self.region = region
        self.epoch = epoch
        self.known = known
    }

    /// Takes the higher epoch and the higher block of the two. For equal blocks, the more recent report wins.
    public func knowing(_ other: GivenUpRegion) -> GivenUpRegion {
        var best = self
        best.epoch = max(epoch, other.epoch)
        guard let theirs = other.known else { return best }
        if let known, (theirs.block.blockNum, known.ageMS) <= (known.block.blockNum, theirs.ageMS) { return best }
        best.known = theirs
        return best
    }
}

/// Who heard what is known of another region.
public struct KnowledgeSource: Word {
    public let rawValue: String
    public init(rawValue: String) { self.rawValue = rawValue }

    /// Peers, which ask those of other regions all the time.
    public static let beacon: Self = "beacon"
    /// A command, which asked them itself.
    public static let command: Self = "command"
    /// The log stores a source as its position in this list, counted from 1.
    public static let known: [Self] = [.beacon, .command]
}
