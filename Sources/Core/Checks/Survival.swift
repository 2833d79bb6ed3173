// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

/// What would happen if some peers' machines, or another region, were lost now.
public enum Survival: Hashable, Sendable {
    /// What would stop although blocks go on.
    public enum Duty: String, Sendable {
        case votes, finality, queue
        /// Each slot of the producer gets its block.
        case slots
        /// Nodes outside the group, such as API nodes, get the blocks.
        case outsideNodes = "outside_nodes"
        /// The regions hear each other, so that the old one stops after a forced switch.
        case fencing
    }

    case survives
    case stops(because: String)
    case impaired([Duty], because: String)
    case unknown(because: String)
}

extension Survival {
    public var text: String {
        switch self {
        case .survives: "survives"
        case .stops(let reason): "stops, because \(reason)"
        case .impaired(let duties, let reason):
            "blocks continue, \(enumeration(duties.uniqued().map(Self.end))), because \(reason)"
        case .unknown(let reason): "unknown, because \(reason)"
        }
    }

    private static func end(of duty: Duty) -> String {
        switch duty {
        case .slots: "slots are missed"
        case .votes: "votes stop"
        case .finality: "finality stops"
        case .queue: "the queue stops"
        case .outsideNodes: "nodes outside are cut off"
        case .fencing: "fencing fails"
        }
    }
}

/// What a region would have to do without.
struct Outage {
    /// Peers of the region itself.
    var peers: Set<Int> = []
    /// Those of them whose machines' other programs are lost, too.
    var machines: Set<Int> = []
    /// Another region, with all its machines.
    var region: CheckInput?
}

extension CheckInput {
    public func survival(ofLosing lost: Set<Int>) -> Survival {
        let survival: Survival = survival(of: Outage(peers: lost, machines: lost))
        // A peer that refuses this command's token may well vote and lead.
        let unasked: [Int] = silentPeers.filter { $0.isUnasked && !lost.contains($0.id) }.map(\.id)
        guard case .stops = survival, !unasked.isEmpty else { return survival }
        return .unknown(because: "\(peerNames(unasked)) could not be asked")
    }

    /// For a standby, this is what follows a forced switch.
    public func survival(ofLosing region: CheckInput) -> Survival { survival(of: Outage(region: region)) }

    /// Whether a follower's nodeos would be left. The leader's serves only `get_info` and blocks.
    public func keepsAllReads(losing lost: Set<Int>) -> Bool {
        let left = all.filter { !lost.contains($0.peer.id) && $0.nodeos?.reachable == true }
        return left.count != 1 || !status.production.regionActive
    }

    /// The machine's relay, keosd and broker go on. A restart can wait, so another nodeos must have proved itself.
    public func survival(ofRestartingNodeosOf peer: Int) -> Survival {
        survival(of: Outage(peers: [peer])) { able in
            let isCovered = able.contains {
                $0.liveChain?.productionTest?.proved == true || $0.nodeos?.scheduled == false
            }
            guard !isCovered, let spare = able.map(\.peer.id).min() else { return nil }
            return
                "no other nodeos has passed a production test or made a block since its start or its last change of keys; "
                + "wait for that, or try one with prodha transfer \(spare)" + whereabouts(of: spare).fill("{region}")
        }
    }

    /// Nil if the other peers have a quorum.
    public func lackOfQuorum(without peers: Set<Int>) -> String? {
        let (left, quorum) = (
            ofEachPeer.count { $0.status.canVote && !peers.contains($0.status.peer.id) }, status.raft.quorumSize
        )
        return left < quorum ? "\(quorum) votes are needed and \(left) would be left" : nil
    }

    /// - Parameter objection: gets the peers that could lead, and returns why they may not be enough.
    private func survival(of outage: Outage, objection: ([StatusDocument]) -> String? = { _ in nil }) -> Survival {
        let left = ofEachPeer.filter { !outage.peers.contains($0.status.peer.id) }
        let voters = Set(left.map(\.status).filter(\.canVote).map(\.peer.id))
        let quorum = status.raft.quorumSize
        if let lack = lackOfQuorum(without: outage.peers) { return .stops(because: lack) }
        let candidates = left.filter { !$0.status.peer.isWitness }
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
        let needs = dependencies(of: able, in: outage) + needForFastDisks(without: outage.peers)
        if let fatal = needs.first(where: { $0.duty == nil }) { return .stops(because: fatal.text) }
        if !needs.isEmpty {
            return .impaired(needs.compactMap(\.duty), because: needs.map(\.text).joined(separator: "; "))
        }
        if able.allSatisfy({ $0.liveChain?.productionTest?.failedBefore == true }) {
            return .unknown(because: "each nodeos that is left has failed before, and has not proved itself since")
        }
        return doubt(about: able, in: outage).map { .unknown(because: $0) } ?? .survives
    }
}

extension StatusDocument {
    var canVote: Bool { !peer.joining && evidence.voter && !evidence.diskBlocked }
}
