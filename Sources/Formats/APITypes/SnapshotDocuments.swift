// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// A snapshot of nodeos that a peer keeps. The same document lies beside the snapshot's file.
public struct KeptSnapshot: Document {
    public var blockNum: UInt32
    public var blockID: String
    public var blockTime: UTCInstant
    public var chainID: String
    /// The version of nodeos's snapshot format.
    public var format: UInt32
    public var bytes: UInt64
    public var sha256: String
    /// The peer has made it for another machine's `prodha reinit`.
    public var requested: Bool

    public init(
        blockNum: UInt32, blockID: String, blockTime: UTCInstant, chainID: String, format: UInt32, bytes: UInt64,
        sha256: String, requested: Bool
    ) {
        self.blockNum = blockNum
        self.blockID = blockID
        self.blockTime = blockTime
        self.chainID = chainID
        self.format = format
        self.bytes = bytes
        self.sha256 = sha256
        self.requested = requested
    }
}

/// The answer of `snapshots` and of `snapshots/create`.
public struct SnapshotsDocument: Document {
    /// The most bytes that one call of `snapshots/content` returns. With its headers, a part fits into a buffer of
    /// 256 KiB, so a peer that passes it on copies it within the processor's cache.
    public static let partBytes = 252 << 10
    /// The value of `compression` with which a caller accepts compressed parts. It is in the query, and the answer says so by
    /// its content type, because relaying peers pass on no other header.
    public static let compression = "zstd"
    public static let compressedType = "application/zstd"

    /// The latest snapshot that the peer was asked to make since it started.
    public struct Creation: Codable, Hashable, Sendable {
        public var running = true
        /// Set when the snapshot is kept.
        @Nullable public var blockID: String?
        /// Set when it has failed.
        @Nullable public var problem: String?
        /// Always null. The API reference shows the member.
        @Nullable public var leftOver: String?

        public init() {}
    }

    public var schemaVersion = SchemaVersion.current
    /// Where the peer keeps them.
    public var folder: String
    /// The group's chain; null if the peer does not know it yet.
    @Nullable public var chainID: String?
    /// The newest first.
    public var snapshots: [KeptSnapshot]
    @Nullable public var creation: Creation?
    /// Whether `prodha snapshot` is making one on the peer's machine.
    public var claimed: Bool
    /// The number of the user that the peer runs as.
    public var user: UInt32

    public init(
        folder: String, chainID: String?, snapshots: [KeptSnapshot], creation: Creation?, claimed: Bool, user: UInt32
    ) {
        (self.claimed, self.user) = (claimed, user)
        self.folder = folder
        self.chainID = chainID
        self.snapshots = snapshots
        self.creation = creation
    }
}

/// The body of `snapshots/create`.
public struct SnapshotRequest: Codable, Hashable, Sendable {
    /// Without it, the leader of an active region refuses.
    @Nullable public var allowLeader: Bool?

    public init(allowLeader: Bool) { self.allowLeader = allowLeader }
}

/// The answer of `block_id`: the id of the chain's block at one height, as far as this peer can vouch for it.
public struct BlockIDDocument: Document {
    public var schemaVersion = SchemaVersion.current
    /// The committed block. Null among other producers, where the chain may have dropped it.
    @Nullable public var inLog: String?
    /// The irreversible block of a healthy nodeos.
    @Nullable public var inNodeos: String?

    public init(inLog: String?, inNodeos: String?) {
        self.inLog = inLog
        self.inNodeos = inNodeos
    }
}

/// The body and the answer of `reinit/report`, which the peer publishes as an event.
public struct ReinitResult: Document {
    /// In bytes.
    public static let longestMessage = 1000

    public var restored: Bool
    public var message: String

    public init(restored: Bool, message: String) {
        self.restored = restored
        self.message = message
    }
}

/// Why the last runs of `prodha snapshot` on a machine have made none.
public struct SnapshotFailure: Codable, Hashable, Sendable {
    /// That of the last run.
    public var problem: String
    /// The last run was refused, because the group needed that nodeos.
    public var refused: Bool
    /// The times of the first and of the last of these runs.
    public var since: UTCInstant
    public var at: UTCInstant

    public init(problem: String, refused: Bool, since: UTCInstant, at: UTCInstant) {
        (self.problem, self.refused, self.since, self.at) = (problem, refused, since, at)
    }
}

extension StatusDocument {
    /// The snapshots of nodeos that the peer keeps.
    public struct Snapshots: Codable, Hashable, Sendable {
        public var count: Int
        /// The time of the newest one's block.
        @Nullable public var newest: UTCInstant?
        /// Its number, and that of the oldest block in this peer's log.
        public var newestBlockNum: UInt32?
        public var earliestBlockNumInLog: UInt32?
        /// When `prodha snapshot` asked nodeos. Present until that command has ended.
        public var writingSince: UTCInstant?
        /// Absent unless the last run of that command has made no snapshot.
        public var failure: SnapshotFailure?

        public init(count: Int, newest: UTCInstant?) {
            self.count = count
            self.newest = newest
        }
    }
}
