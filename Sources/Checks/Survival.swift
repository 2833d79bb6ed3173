// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API

/// What would happen if some peers' machines were lost now.
public enum Survival: Hashable, Sendable {
    /// What would stop although blocks go on.
    public enum Duty: String, Sendable { case votes, finality, queue }

    case survives
    case stops(because: String)
    case impaired([Duty], because: String)
    case unknown(because: String)
}

extension Facts {
    public func survival(ofLosing lost: Set<Int>) -> Survival {
        let left = ofEachPeer.filter { !lost.contains($0.status.peer.id) }
        let voters = Set(left.map(\.status).filter(\.canVote).map(\.peer.id))
        let quorum = status.raft.quorumSize
        guard voters.count >= quorum else {
            return .stops(because: "\(quorum) votes are needed and \(voters.count) would be left")
        }
        let candidates = left.filter { $0.status.peer.witness != true }
        guard !candidates.isEmpty else { return .stops(because: "only witnesses would be left") }
        // A peer in maintenance leads if no other can, and the links that matter are counted here.
        let harmless = [Check.maintenance.name, Check.spareQuorum.name]
        var reasons: [String] = []
        var able: [StatusDocument] = []
        for candidate in candidates {
            let linked = candidate.status.peers.count { $0.connected && voters.contains($0.id) }
            if let obstacle = candidate.peerResults.filter({ !harmless.contains($0.check.name) }).obstacle {
                reasons.append(obstacle.sentence)
            } else if linked + 1 < quorum {
                reasons.append("peer \(candidate.status.peer.id) would have no links to a quorum")
            } else {
                able.append(candidate.status)
            }
        }
        guard !able.isEmpty else { return .stops(because: reasons.joined(separator: "; ")) }
        let needs = dependencies(of: able, on: lost)
        if let fatal = needs.first(where: { $0.duty == nil }) { return .stops(because: fatal.text) }
        if !needs.isEmpty {
            return .impaired(needs.compactMap(\.duty), because: needs.map(\.text).joined(separator: "; "))
        }
        if able.allSatisfy({ $0.liveChain?.productionTest?.failedBefore == true }) {
            return .unknown(because: "each nodeos that is left has failed before, and has not proved itself since")
        }
        return doubt(about: able, losing: lost).map { .unknown(because: $0) } ?? .survives
    }
}

extension StatusDocument {
    fileprivate var canVote: Bool { peer.joining != true && evidence.map { $0.voter && !$0.diskBlocked } ?? true }
}
