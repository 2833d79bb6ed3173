// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API

extension Facts {
    /// Why the group would make no blocks if these peers were lost now; nil if it would go on.
    public func obstacle(toLosing lost: Set<Int>) -> String? {
        let left = ofEachPeer.filter { !lost.contains($0.status.peer.id) }
        let voters = Set(left.map(\.status).filter(\.canVote).map(\.peer.id))
        let quorum = status.raft.quorumSize
        guard voters.count >= quorum else { return "\(quorum) votes are needed and \(voters.count) would be left" }
        let candidates = left.filter { $0.status.peer.witness != true }
        guard !candidates.isEmpty else { return "only witnesses would be left" }
        // A peer in maintenance leads if no other can, and the links that matter are counted here.
        let harmless = [Check.maintenance.name, Check.spareQuorum.name]
        var reasons: [String] = []
        for candidate in candidates {
            let linked = candidate.status.peers.count { $0.connected && voters.contains($0.id) }
            if let obstacle = candidate.peerResults.filter({ !harmless.contains($0.check.name) }).obstacle {
                reasons.append(obstacle.sentence)
            } else if linked + 1 < quorum {
                reasons.append("peer \(candidate.status.peer.id) would have no links to a quorum")
            } else {
                return nil
            }
        }
        return reasons.joined(separator: "; ")
    }
}

extension StatusDocument {
    fileprivate var canVote: Bool { peer.joining != true && evidence.map { $0.voter && !$0.diskBlocked } ?? true }
}
