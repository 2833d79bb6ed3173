// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft

/// Decides how much of the log a snapshot may drop.
///
/// Rule "two copies": a block leaves the log only when two nodeos have made it irreversible, and so have it in their
/// block logs. Say peer 1 produces, peer 2 is down from block 100 on, and peer 3 is a witness. If the logs dropped block
/// 101 an hour later, the disk of nodeos 1 would have its only copy.
///
/// Only present reports count, and none is stored. So a peer that has just started, or hears nobody, drops no block.
public struct LogRetention: Sendable {
    /// How much the log may keep beyond `Replica.Options.snapshotDistance`.
    public struct Limit: Sendable {
        /// Three days of a sole producer's blocks. A start reads the row of each entry, although not its payload.
        public var entries: UInt64 = 518_400
        public var bytes: Int = 4 << 30

        public init() {}
    }

    /// Why the log cannot keep all blocks that it should.
    public enum Obstacle: Hashable, Sendable {
        case limitReached
        case diskNearlyFull
    }

    /// The last irreversible block of each working nodeos, this peer's own included.
    public var irreversibleHeights: [PeerID: UInt32] = [:]
    /// The log must not grow, or nodeos would soon stop itself, and the store after it.
    public var isDiskNearlyFull: Bool = false
    var sizes: LogSizes

    /// - Parameters:
    ///   - usual: where the log would be cut if no block had to stay.
    ///   - addedBytes: by how much the log has grown since the last cut.
    /// - Returns: the last entry to drop. With an obstacle, blocks go that should stay, from that height on.
    func cut(
        usual: LogIndex, blocks: BlockIndex, addedBytes: Int, limit: Limit
    ) -> (through: LogIndex, loss: (from: UInt32, Obstacle)?) {
        let heightOfTwo: UInt32 = irreversibleHeights.values.sorted(by: >).dropFirst().first ?? 0
        guard let height = blocks.firstHeight(from: min(heightOfTwo, .max - 1) + 1),
            let needed = blocks.index(ofHeight: height), needed <= usual
        else { return (usual, nil) }
        let forLimit: LogIndex = max(
            usual - min(usual, limit.entries), sizes.index(freeing: sizes.bytes(through: usual) - limit.bytes))
        // The file never shrinks, so to drop more than was added would free no room.
        let forDisk: LogIndex = isDiskNearlyFull ? sizes.index(freeing: addedBytes) : 0
        let forced: LogIndex = min(usual, max(forLimit, forDisk))
        guard forced >= needed else { return (needed - 1, nil) }
        return (forced, (height, forDisk > forLimit ? .diskNearlyFull : .limitReached))
    }
}

/// The payload sizes of the applied entries that the log still has, in segments.
public struct LogSizes: Sendable {
    /// A segment ends with the entry that brings it to this size. So each GiB of log takes at most 64 KiB of memory.
    private static let segmentBytes: Int = 256 << 10

    private var segments: [(last: LogIndex, bytes: Int)] = []
    private var bytesAfterSegments: Int = 0

    public init() {}

    public mutating func append(_ index: LogIndex, bytes: Int) {
        bytesAfterSegments += bytes
        if bytesAfterSegments >= Self.segmentBytes { segments.append((index, exchange(&bytesAfterSegments, with: 0))) }
    }

    mutating func drop(through index: LogIndex) { segments.removeAll { $0.last <= index } }

    /// Of the whole segments up to this entry.
    func bytes(through index: LogIndex) -> Int { segments.reduce(0) { $0 + ($1.last <= index ? $1.bytes : 0) } }

    /// The last entry to drop so that at least this many bytes are freed.
    func index(freeing bytes: Int) -> LogIndex {
        var (index, freed): (LogIndex, Int) = (0, 0)
        for segment in segments where freed < bytes { (index, freed) = (segment.last, freed + segment.bytes) }
        return freed < bytes ? .max : index
    }
}

extension Replica {
    /// Whether blocks stay in the log until two nodeos have them. A peer awaits a bootstrap if it has a nodeos or is a
    /// witness. A witness may also belong to a group without any nodeos, which has no chain id.
    var retainsBlocks: Bool {
        options.awaitsBootstrap && (!isWitness || state.chainID != nil || !nodeosFitness.isEmpty)
    }

    /// The first entry that the log would have if it had kept no block for a second nodeos.
    public var firstRecentIndex: LogIndex {
        max(raft.baseIndex, snapshotIndex - min(snapshotIndex, options.snapshotDistance)) + 1
    }
}
