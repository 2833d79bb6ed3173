// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

/// The symptoms that show only when the answers of all peers are put side by side.
extension ObservedRegion {
    var lackOfQuorum: Symptom? {
        if lacksVotes {
            return Symptom(
                "too few peers have kept their data and their vote",
                remedy:
                    "start the peers that have their data; if it is lost for good, on a machine that has kept it: prodha survive{region}"
            )
        }
        guard !hasQuorum, let quorum else { return nil }
        return Symptom("fewer than the quorum of \(quorum) answer", involving: ids)
    }

    var lackOfAgreement: [Symptom] {
        disagreements.map { Symptom($0.sentence, involving: $0.isAboutFiles ? [] : ids) } + strays
    }

    var silentPeers: [SilentPeer] { peers.compactMap(\.silence) }

    private var arrivingBlocksText: String? { answers.map(\.status).arrivingBlocksText }

    var ids: [Int] { peers.compactMap(\.id) }

    package var stoppedLocalPeer: MachinePeer? {
        peers.contains { $0.id == localPeer?.id && $0.isDown } ? localPeer : nil
    }

    package var standstill: Symptom? {
        let isAsIntended = producers.count == 1 || state == .standby
        if state == .standby, isNoOtherRegionActive, let remedy = remedyOfUnseenChain {
            return Symptom(stateClause.text, remedy: remedy, involving: ids, relation: .unrelated)
        }
        // A survivor is a quorum by itself, however many members are silent.
        if isAsIntended, isCertain || hasQuorum, leader?.isSelfDeclared == true { return nil }
        switch state {
        case .paused:
            return Symptom(
                stateClause.text, remedy: "when the reason is gone: prodha resume{region}", relation: .unrelated)
        case .stopped(.regionUnconfirmed), .waiting(.regionUnconfirmed, _):
            return Symptom(stateClause.text, remedy: remedyOfMissingConfirmation, involving: ids, relation: .unrelated)
        case .stopped(.otherSigner), .waiting(.otherSigner, _):
            return Symptom(stateClause.text, remedy: remedyOfOtherSigner, involving: ids, relation: .unrelated)
        case .stopped(.askingMembers) where remedyOfUnseenChain != nil,
            .waiting(.askingMembers, _) where remedyOfUnseenChain != nil:
            return Symptom(stateClause.text, remedy: remedyOfUnseenChain, involving: ids, relation: .unrelated)
        case .stopped(.regionsInConflict):
            let choice = shell("prodha failover --region \(label) --accept-loss")
            return Symptom(
                stateClause.text,
                remedy: "if this lasts, choose the region with the right chain; for \(label): \(choice)",
                involving: ids, relation: .unrelated)
        case .stopped(let reason), .waiting(let reason, _):
            return Symptom(
                stateClause.text, remedy: (reason.isOfNodeos ? "on {host}: " : "") + reason.message,
                involving: reason.isOfNodeos ? [] : ids)
        case .standby, .producing:
            return Symptom(
                .sentence, "no leader of \(label) is confirmed by a quorum here", label: "leader unconfirmed",
                involving: ids)
        case .unknown: return Symptom(.sentence, stateClause.text, label: "production unknown", involving: ids)
        case .severalMayProduce, .unreachable: return Symptom(stateClause.text, involving: ids)
        }
    }

    private var isNoOtherRegionActive: Bool {
        !surroundings.otherRegions.joined().contains(where: \.production.regionActive)
    }

    private var remedyOfOtherSigner: String {
        let stopped: String = shell("prodha confirm --region \(label) --old-producer-stopped")
        let stolen: String = shell("prodha confirm --region \(label) --key-stolen")
        return
            "\(arrivingBlocksText.map { "\($0): " } ?? "")stop the nodeos that signs them, and \(label) continues when a "
            + "whole turn has stayed empty. If you have stopped it since its last turn: \(stopped). If it is a thief's: \(stolen)"
    }

    /// Nil unless the leader does not start because it cannot see the end of the chain.
    private var remedyOfUnseenChain: String? {
        let verb: String = state == .standby ? "activate" : "confirm"
        if let nodes = leaderStatus?.nodeos?.awaitedNodes {
            let names: String = printable(nodes.joined(separator: " or "), limit: 400)
            return
                "\(label) waits for the head and the blocks of \(names), because an outside node may have later blocks: start it, "
                + "or repair its p2p link. To continue without the blocks that only outside nodes have: "
                + shell("prodha \(verb) --region \(label) --accept-loss")
        }
        guard leaderStatus?.nodeos?.lacksLastTurn == true else { return nil }
        return
            "nodeos's chain ends before the producer's last turn, so it cannot show whether another nodeos has signed that: "
            + "repair its p2p links. If the chain stands still, and no other nodeos has the key: "
            + shell("prodha \(verb) --region \(label) --old-producer-stopped")
    }

    private var remedyOfMissingConfirmation: String {
        let others = heard
        let silent = others.filter { !$0.isRecent }
        let names = (silent.isEmpty ? others : silent).map { printable($0.name, limit: 64) }
        let other = names.isEmpty ? "the other region" : enumeration(names)
        if let sign = signOfOtherActiveRegion ?? arrivingBlocksText {
            return "\(label) was absent, and \(sign): reach \(other), and \(label) becomes standby if it was replaced"
        }
        let reason = "\(other) has not taken over"
        return "\(label) was absent, and \(other) may have taken over: "
            + (silent.isEmpty ? "" : "start or reach it, and production resumes by itself. ")
            + "If you are sure that it has made no block since, and will make none: "
            + shell("prodha confirm --region \(label) --reason \(reason)")
    }

    /// Peers that should not run, or that are ahead of the leader.
    package var strays: [Symptom] {
        answers.compactMap { answer in
            if wasRemoved(answer.id) {
                let service = answer.status.evidence.service
                return Symptom(
                    "peer \(answer.id) was removed from the group and still runs",
                    remedy: "on its machine: " + shell("systemctl disable --now \(service)"))
            }
            let committed = answer.status.raft.commitIndex
            guard let best = bestCommitIndex, committed > best else { return nil }
            return Symptom("peer \(answer.id), of another term, has committed \(committed - best) entries more")
        }
    }

    var slowRoundTrip: Symptom? {
        guard [.noLeader, .noQuorum].contains(state.reason), let quorum else { return nil }
        for answer in answers {
            guard let time = answer.status.peers.compactMap(\.rttMS).reachingQuorum(of: quorum),
                time.value * 2 > answer.status.raft.lease.expiryMS.value
            else { continue }
            return Symptom(
                "a round trip from peer \(answer.id) to a quorum takes \(span(time.value)), too long for these timings")
        }
        return nil
    }

    /// nodeos may leave its own block for another one of that height only when the other's child arrives. If every nodeos
    /// that runs is in that position, nobody can make the child.
    func stopOnOrphanedBlock(_ whereabouts: (Int) -> Whereabouts) -> Symptom? {
        let attached = answers.filter { $0.status.nodeos?.reachable == true }
        func waitsForChild(_ peer: PeerAnswer) -> Bool {
            // A nodeos that cannot follow for another reason reports it as its problem.
            guard let nodeos = peer.status.nodeos, nodeos.condition == .diverged, nodeos.problem == nil else {
                return false
            }
            return nodeos.distance == 0 && peer.status.production.regionActive
        }
        guard producers.isEmpty, let block = attached.first?.status.nodeos?.head?.blockNum,
            attached.allSatisfy(waitsForChild)
        else { return nil }
        let names = peerNames(attached.map(\.id))
        return Symptom(
            "the nodeos of \(names) holds an abandoned block \(block), and leaves it only for block \(UInt64(block) + 1), "
                + "which no running nodeos can make",
            remedy: "bring back the peer that made the committed block \(block); only if it is lost: "
                + whereabouts(attached[0].id).fill("prodha reinit {name}{config}")
        )
    }
}

extension MachinePeer {
    var symptom: Symptom { Symptom(.it, "does not run on this machine").about(id) }
}

extension PeerFailure {
    /// What it shows of a peer that no other peer hears.
    fileprivate var silence: SilentPeer.Kind {
        switch self {
        case .refused: .stopped
        case .portUnreachable: .portSilent
        case .unlinked: .unlinked
        default: .absent
        }
    }
}

extension PeerView {
    /// Nil if the peer gave a status.
    fileprivate var silence: SilentPeer? {
        guard let id, let failure = report.failure else { return nil }
        let ofAPI = "API: \(failure.message)"
        func unasked(_ remedy: String, seen: String) -> SilentPeer {
            SilentPeer(id, .unasked(remedy: remedy), seen: seen)
        }
        let elsewhere = "on {host}: prodha status; if it gives none there either: systemctl restart {service}"
        switch failure {
        case _ where failure.isDenial: return unasked(PeerFailure.remedyForDenial, seen: ofAPI)
        case .httpError(_, name: .some, _): return unasked(elsewhere, seen: ofAPI)
        case .outdated: return unasked(OutdatedVersion.remedy, seen: failure.message)
        case .cannotBeCalled: return unasked(elsewhere, seen: failure.message)
        case .notListed where isRunning:
            return unasked("write the lines of prodha validate --live into this machine's file", seen: failure.message)
        case .unlinked, .portUnreachable, .notListed:
            return isRunning
                ? unasked(elsewhere, seen: failure.message)
                : SilentPeer(id, failure.silence, seen: failure.message)
        case _ where !failure.isSilence:
            return unasked(
                "correct its api address, \(report.target.api?.place ?? "?"), in this machine's file, or use a prodha of its version",
                seen: ofAPI)
        default:
            return isRunning
                ? unasked(elsewhere, seen: "\(ofAPI), though other peers hear it")
                : SilentPeer(id, failure.silence, seen: ofAPI)
        }
    }
}
