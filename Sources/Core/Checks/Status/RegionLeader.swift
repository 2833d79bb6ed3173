// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

public struct RegionLeader: Hashable, Sendable {
    public var id: Int
    public var term: UInt64
    /// False if only other peers name it as the leader.
    public var isSelfDeclared: Bool
}

/// The statuses of one region's peers.
extension [StatusDocument] {
    /// The claim with the highest term wins. Within a term, a peer's own claim takes precedence over what others
    /// report. A claim is ignored if the named peer denies it in that term or a later one.
    var leader: RegionLeader? {
        func denies(_ status: StatusDocument, term: UInt64) -> Bool {
            status.raft.term >= term && !(status.raft.role == .leader && status.raft.term == term)
        }
        var claims: [RegionLeader] = []
        for status in self {
            guard let id = status.knownLeader else { continue }
            if let named = first(where: { $0.peer.id == id }), denies(named, term: status.raft.term) { continue }
            claims.append(RegionLeader(id: id, term: status.raft.term, isSelfDeclared: id == status.peer.id))
        }
        let term: UInt64? = claims.map(\.term).max()
        let latest: [RegionLeader] = claims.filter { $0.term == term }
        if let declared = latest.first(where: \.isSelfDeclared) { return declared }
        return latest.map(\.id).mostFrequent.flatMap { id in latest.first { $0.id == id } }
    }

    /// The leader's own status, if it confirms that it leads.
    package var leaderStatus: StatusDocument? { status(of: leader) }

    func status(of leader: RegionLeader?) -> StatusDocument? {
        guard let leader, leader.isSelfDeclared else { return nil }
        return first { $0.peer.id == leader.id }
    }
}

extension StatusDocument {
    /// The leader according to this peer. Its own role takes precedence over its `leader_id`.
    var knownLeader: Int? { raft.role == .leader ? peer.id : raft.leaderID >= 0 ? raft.leaderID : nil }
}
