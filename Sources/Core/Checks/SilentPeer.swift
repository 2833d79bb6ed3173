// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

/// A member that gave no status.
public struct SilentPeer: Sendable {
    public enum Kind: Hashable, Sendable {
        /// Nothing shows that it runs.
        case absent
        /// Its machine refuses the connection.
        case stopped
        /// Its machine answers, but not at the peer port.
        case portSilent
        /// Its peer port answers, and no peer has a link to it.
        case unlinked
        /// Only this command cannot ask it.
        case unasked(remedy: String)
    }

    let id: Int
    let kind: Kind
    let seen: String

    var isUnasked: Bool { if case .unasked = kind { true } else { false } }

    /// - Parameter seen: the way that was tried, and its error.
    public init(_ id: Int, _ kind: Kind, seen: String) {
        self.id = id
        self.kind = kind
        self.seen = seen
    }
}

extension CheckInput {
    /// A peer does not ask the others, and goes by the links.
    var silentPeers: [SilentPeer] {
        region?.silentPeers
            ?? status.peers.map(\.id).filter { id in !entries(of: id).contains(where: \.connected) }.map { id in
                if let outdated = links(to: id).lazy.compactMap(\.outdated).first {
                    return SilentPeer(id, .unasked(remedy: OutdatedVersion.remedy), seen: "it \(outdated)")
                }
                return SilentPeer(id, .absent, seen: "no link from \(peerNames(all.map(\.peer.id).sorted()))")
            }
    }

    /// Too few peers are within reach, and none of them follows a leader.
    var lacksQuorum: Bool {
        members.count - silentPeers.count < status.raft.quorumSize
            && !all.contains { $0.evidence.inQuorum }
    }

    private func entries(of peer: Int) -> [StatusDocument.OtherPeer] { all.flatMap(\.peers).filter { $0.id == peer } }

    /// What to do about a peer that runs and has no link.
    func linkRemedy(to peers: [Int]) -> String {
        "let the machines reach each other at \(enumeration(peers.sorted().compactMap(address))); if one refuses the other, correct "
            + "what it names, such as allowed_ssl_subject_names in {file} on {host}, then: systemctl reload {service}"
    }

    func symptom(of peer: SilentPeer) -> Symptom {
        let isJoining = entries(of: peer.id).contains { $0.joining }
        switch peer.kind {
        case .unasked(let remedy):
            return Symptom(
                .it, "gives no status here (\(peer.seen))", plural: "give no status here (\(peer.seen))", remedy: remedy
            )
        // A peer that returns to a survivor has no link until it rejoins.
        case .unlinked where !isJoining:
            // Only the peers with a higher id dial it.
            let dialled = all.filter { $0.peer.id > peer.id }.flatMap { $0.evidence.links }
            let problem = dialled.first { $0.peer == peer.id }?.problem.map { " (\($0))" } ?? ""
            return Symptom(
                .it, "listens on its peer port, but has no link to the peers that answer\(problem)",
                remedy: linkRemedy(to: [status.peer.id, peer.id]))
        case .absent, .stopped, .portSilent, .unlinked: break
        }
        let isUnheard = entries(of: peer.id).allSatisfy { $0.lastContactMS == nil }
        if isJoining || isNew && isUnheard {
            let start = "on {host}: systemctl enable --now {service}"
            let next =
                isNew
                ? "when its step of the setup comes, \(start)"
                : "one machine at a time, \(start); if it returns to a survivor, then there: prodha rejoin"
            return Symptom(
                .it, "has not joined yet", plural: "have not joined yet",
                remedy: "\(next); if it runs already, let the others reach {address}",
                isExpected: true)
        }
        let isContinuedElsewhere = all.contains {
            $0.production.reason == .groupSuperseded || !$0.evidence.peersOfOtherGroups.isEmpty
        }
        var remedy = remedy(forSilent: peer)
        if lacksQuorum, let arriving = all.arrivingBlocksText {
            remedy += "; \(arriving), so the missing peers may run"
        } else if lacksQuorum, !isContinuedElsewhere {
            let condition =
                if case .stopped = peer.kind {
                    "peers cannot be started, and certainly do not run, on \(host(of: status.peer.address))"
                } else {
                    "machines are certainly off, and not only cut off"
                }
            remedy += "; if the missing \(condition): prodha survive{region}"
        } else if members.count.isMultiple(of: 2), status.raft.membersIndex > 0 {
            // A replacement adds the new machine first, which makes the number even.
            remedy += "; if it was replaced: prodha member remove {peer}{region}"
        }
        return Symptom(
            .it, "does not answer (\(peer.seen))", plural: "do not answer (\(peer.seen))", remedy: remedy,
            isExpected: isInMaintenance(peer.id))
    }

    private func remedy(forSilent peer: SilentPeer) -> String {
        switch peer.kind {
        case .stopped:
            "on {host}: systemctl restart {service}; if it ends again, the reason is in: journalctl -u {unit}"
        case .portSilent:
            "its machine runs, so let the firewalls pass {address}, its peer port; if they do, it hangs: on {host}: systemctl restart {service}"
        case .absent where isIsolated:
            "peer \(status.peer.id) reaches no p2p node either, so check the network of \(host(of: status.peer.address)) first, and run prodha status on another machine; otherwise "
                + Check.restartRemedy
        case .absent where lacksQuorum:
            "first run prodha status on the other machines: if they produce, repair the network of \(host(of: status.peer.address)), which is cut off; otherwise "
                + Check.restartRemedy
        case .absent, .unlinked, .unasked: Check.restartRemedy
        }
    }

    /// The only peer that answers has also lost the nodes outside the group.
    var isIsolated: Bool {
        others.isEmpty && silentPeers.allSatisfy { $0.kind == .absent } && status.liveChain?.linkedNodes.isEmpty == true
            && status.nodeos?.p2p?.peers.contains { peers(at: $0.address).isEmpty } == true
    }
}
