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
    public func survival(ofLosing lost: Set<Int>) -> Survival { survival(without: lost, machines: lost) { _ in nil } }

    /// The machine's relay, keosd and broker go on. A restart can wait, so another nodeos must have proved itself.
    public func survival(ofRestartingNodeosOf peer: Int) -> Survival {
        survival(without: [peer], machines: []) { able in
            let isCovered = able.contains {
                $0.liveChain?.productionTest?.proved == true || $0.nodeos?.scheduled == false
            }
            guard !isCovered, let spare = able.map(\.peer.id).min() else { return nil }
            return
                "no other nodeos has passed a production test or made a block since its start or its last change of keys; "
                + "wait for that, or try one with prodha transfer \(spare)" + whereabouts(of: spare).fill("{region}")
        }
    }

    /// - Parameters:
    ///   - machines: those whose other programs are lost, too.
    ///   - objection: gets the peers that could lead, and returns why they may not be enough.
    private func survival(without lost: Set<Int>, machines: Set<Int>, objection: ([StatusDocument]) -> String?)
        -> Survival
    {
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
        if let reason = objection(able) { return .unknown(because: reason) }
        let needs = dependencies(of: able, on: lost, machines: machines)
        if let fatal = needs.first(where: { $0.duty == nil }) { return .stops(because: fatal.text) }
        if !needs.isEmpty {
            return .impaired(needs.compactMap(\.duty), because: needs.map(\.text).joined(separator: "; "))
        }
        if able.allSatisfy({ $0.liveChain?.productionTest?.failedBefore == true }) {
            return .unknown(because: "each nodeos that is left has failed before, and has not proved itself since")
        }
        return doubt(about: able, losing: lost, machines: machines).map { .unknown(because: $0) } ?? .survives
    }
}

extension StatusDocument {
    fileprivate var canVote: Bool { peer.joining != true && evidence.map { $0.voter && !$0.diskBlocked } ?? true }
}
