// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft

/// What a peer stores of the other peers' disks, so that it notices a restored one after its own restart, too.
///
/// A stored watermark may lag, but is never ahead of the disk that it describes. So it can miss the loss of the last
/// writes, and never accuses a disk that has lost none.
public struct StoredWatermarks: Hashable, Sendable {
    /// The watermarks mean nothing in another group. Version 0.6.0 leaves them in the store when it survives alone.
    public var group: GroupID
    public var peers: [PeerID: Watermark]

    public init(group: GroupID, peers: [PeerID: Watermark]) { (self.group, self.peers) = (group, peers) }
}

extension StoredWatermarks: BinaryCodable {
    public func encode(to out: inout BinaryEncoder) {
        out.bytes(group.bytes)
        for (peer, watermark) in peers.sorted(by: { $0.key < $1.key }) {
            out.value(peer)
            out.number(watermark.voterSince)
            out.number(watermark.writes)
        }
    }

    public init(from input: inout BinaryDecoder) throws {
        try self.init(group: require(GroupID(bytes: input.bytes())), peers: [:])
        while !input.rest.isEmpty {
            let peer: PeerID = try input.value()
            peers[peer] = try Watermark(voterSince: input.number(), writes: input.number())
        }
    }
}

/// Decides when the watermarks are written. They share the sync of the next write of the log, so that no commit waits
/// for a sync of theirs.
struct WatermarkWriter: Sendable {
    /// If the log has no write for so long, the watermarks get one of their own. It is longer than a block's interval.
    static let longestDelay: Duration = .seconds(1)

    private var stored: [PeerID: Watermark]
    private var changedAt: Instant?

    init(stored: [PeerID: Watermark]) { self.stored = stored }

    /// - Parameter isAtOnce: this step writes anyway, or the process is about to end.
    /// - Returns: whether the caller must write them now.
    mutating func takeIfDue(_ watermarks: [PeerID: Watermark], isAtOnce: Bool, at now: Instant) -> Bool {
        guard watermarks != stored else { return false }
        let since: Instant = changedAt ?? now
        changedAt = since
        guard isAtOnce || now - since >= Self.longestDelay else { return false }
        (stored, changedAt) = (watermarks, nil)
        return true
    }
}

extension Replica {
    /// What this peer reports to all others. Raft's own messages tell only the leader, and tell nobody of the leader.
    public var reportedWatermark: Watermark { state.groupID == nil ? .none : raft.durableWatermark }

    mutating func storeWatermarksIfDue(isWriting: Bool, at now: Instant) {
        // Writes would pile up until the disk works again.
        guard let group = state.groupID, !raft.storageIsBlocked, !raft.isBacklogged,
            watermarkWriter.takeIfDue(raft.watermarks, isAtOnce: isWriting || isShuttingDown, at: now)
        else { return }
        actions.append(.write(.watermarks(StoredWatermarks(group: group, peers: raft.watermarks))))
    }
}
