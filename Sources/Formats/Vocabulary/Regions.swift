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

/// Identifies a block by its height and id.
public struct BlockReference: Codable, Hashable, Sendable {
    public var blockNum: UInt32
    /// 64 hex digits.
    public var blockID: String

    public init(blockNum: UInt32, blockID: String) {
        self.blockNum = blockNum
        self.blockID = blockID
    }
}

/// The region that a forced activation gave up, and what was known about it then. The log stores it with the
/// activation.
public struct GivenUpRegion: Codable, Hashable, Sendable {
    /// Empty when nobody knew which region was active.
    public var region: String
    /// The region's highest known epoch, or 0.
    public var epoch: Epoch
    /// Null if none of the region's blocks was known.
    @Nullable public var known: Known?

    /// The largest `ageMS` that the log accepts: about 279 years, which JSON can still represent exactly.
    public static let longestAgeMS: UInt64 = 1 << 43

    public struct Known: Codable, Hashable, Sendable {
        /// The region's last known block.
        public var block: BlockReference
        /// The peer of that region that reported the block, if known.
        @Nullable public var toldBy: Int?
        public var source: KnowledgeSource
        /// The time since the last contact with that region.
        public var ageMS: Milliseconds

        public init(block: BlockReference, toldBy: Int?, source: KnowledgeSource, ageMS: Milliseconds) {
            self.block = block
            self.toldBy = toldBy
            self.source = source
            self.ageMS = min(ageMS, Milliseconds(Double(GivenUpRegion.longestAgeMS)))
        }
    }

    public init(region: String, epoch: Epoch = .unset, known: Known? = nil) {
        self.region = region
        self.epoch = epoch
        self.known = known
    }

    /// Takes the higher epoch and the higher block of the two. For equal blocks, the more recent report wins.
    public func merged(with other: GivenUpRegion) -> GivenUpRegion {
        var best = self
        best.epoch = max(epoch, other.epoch)
        guard let theirs = other.known else { return best }
        if let known, (theirs.block.blockNum, known.ageMS) <= (known.block.blockNum, theirs.ageMS) { return best }
        best.known = theirs
        return best
    }
}

/// Who obtained a report about another region.
public struct KnowledgeSource: Word {
    public let rawValue: String
    public init(rawValue: String) { self.rawValue = rawValue }

    /// A peer, which polls the other regions continuously.
    public static let beacon: Self = "beacon"
    /// The `failover` command, which queried the region itself.
    public static let command: Self = "command"
    /// The log stores a source as its position in this list, counted from 1.
    public static let known: [Self] = [.beacon, .command]
}
