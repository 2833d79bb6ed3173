// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Leadership
import Raft
import ReplicatedState
import Vocabulary

// The decisions of `HandOverPolicy` for the log, the history and the status.

extension HandOverPolicy.Reason {
    func text(_ nodeos: Diagnosis?) -> String {
        switch self {
        case .results: (nodeos?.shortfall ?? .emptySlots).text
        case .nodeos, .lastResort: (nodeos?.fault ?? .lateBlock).text
        case .failedCheck: "it fails the check \(nodeos?.failedCheck ?? "")"
        case .regionStart:
            "the region is about to start, and the local nodeos lacks the chain's last blocks or does not answer"
        case .file: "its file says is_active_raft_cluster: false"
        case .maintenance: "it is in maintenance"
        case .preferredSite: "another site is preferred"
        }
    }
}

extension Shortfall {
    fileprivate var text: String {
        switch self {
        case .emptySlots: HandOverCause.lateBlock.text
        case .failedTest: "the local nodeos has failed its production test"
        case .droppedBlocks(let count): "the chain has dropped \(count) or more blocks of two of its recent turns"
        case .clock(let offset): "its clock differs from the other peers' by \(Int(offset.inMilliseconds)) ms"
        }
    }
}

extension HandOverCause {
    fileprivate var text: String {
        switch self {
        case .obstacle(let obstacle): "it led, \(obstacle.clause)"
        case .lag(let blocks): "the local nodeos lacks \(counted(Int(blocks), "block")) of the chain"
        case .lateBlock: "the local nodeos makes no block"
        case .noVotes: "the local nodeos gets no finalizers' votes"
        case .unhealthy: "the local nodeos is unhealthy"
        }
    }
}

extension StatusDocument.Stay {
    init(
        _ stay: HandOverPolicy.Stay, despite failure: String, _ replica: Replica, region name: String,
        need: SuccessionNeed
    ) {
        let region = replica.regions.others.isEmpty ? "" : " " + shell("--region \(name)")
        func transfer(_ peer: PeerID) -> String { "to try it now: prodha transfer \(peer)\(region)" }
        let obstacles = replica.raft.members.others(than: replica.raft.id).sorted().compactMap { peer in
            replica.obstacleToLeading(peer, hasNodeos: true, need: need).map { "peer \(peer): \($0)" }
        }
        let listed = obstacles.isEmpty ? "" : " (\(obstacles.joined(separator: "; ")))"
        let repair = "repair this nodeos or another one; prodha doctor lists what each lacks"
        let (reason, because, remedy): (Reason, String, String) =
            switch stay {
            case .noSuccessor: (.noSuccessor, "no other peer could take over\(listed)", repair)
            case .noneIsBetter: (.noneIsBetter, "no other peer is known to keep more blocks\(listed)", repair)
            case .allAreSlow:
                (
                    "all_are_slow", "the other nodeos are slow, too",
                    "reduce the load of the machines; if only this one is slow: prodha transfer\(region)"
                )
            case .awaitsResults:
                (
                    "awaits_results", "the end of a turn must show whether that continues",
                    "to move leadership anyway: prodha transfer\(region)"
                )
            case .awaitsOwnNodeos(let next):
                (
                    "awaits_own_nodeos", "it may recover within seconds, and peer \(next) has a fault, too",
                    transfer(next)
                )
            case .othersWereTried(let next):
                (
                    "others_were_tried",
                    "the other peers have failed, too; peer \(next) is tried again within a minute",
                    transfer(next)
                )
            case .noPeerGetsVotes:
                (
                    "no_peer_gets_votes",
                    "no other nodeos gets votes either, so the group may be cut off from the chain",
                    "restore the links to the finalizers; to produce without votes, start nodeos with "
                        + "production-pause-vote-timeout-ms = 0"
                )
            case .backsOff(let next):
                (
                    "backs_off", "the last hand-over has not helped; peer \(next) is tried within a minute",
                    transfer(next)
                )
            }
        self.init(
            reason: reason, text: "keeps the lead despite its fault (\(failure)), because \(because)", remedy: remedy)
    }
}
