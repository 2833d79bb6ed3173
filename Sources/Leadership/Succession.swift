// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import ProducerHA
import Raft

/// Why a peer could not take over from the leader at once.
public enum SuccessionObstacle: Hashable, Sendable, CustomStringConvertible {
    case notAMember
    case witness
    case maintenance
    case forbiddenByFile
    case unreachable
    case noVote
    case behind(entries: UInt64)
    case unhealthyNodeos

    /// The most entries by which the target of a transfer may lag.
    static let maxLag: UInt64 = 20

    public var description: String {
        switch self {
        case .notAMember: "it is not in this group"
        case .witness: "it is a witness, which has no nodeos"
        case .maintenance: "it is in maintenance"
        case .forbiddenByFile: "its file says is_active_raft_cluster: false"
        case .unreachable: "it cannot be reached"
        case .noVote: "its vote does not count yet, since it came without data"
        case .behind(let entries): "it is \(entries) entries behind"
        case .unhealthyNodeos: "its nodeos is unhealthy"
        }
    }
}

extension Replica {
    /// Nil if the peer could take over at once. Only a leader knows that.
    /// - Parameter hasNodeos: this peer has a nodeos, so its successor needs a healthy one.
    public func obstacleToLeading(_ peer: PeerID, hasNodeos: Bool) -> SuccessionObstacle? {
        guard peer != raft.id else { return nil }
        guard let progress = raft.progress[peer] else { return .notAMember }
        if groupMembers.isWitness(peer) { return .witness }
        if isInMaintenance(peer) { return .maintenance }
        if isForbidden(peer) { return .forbiddenByFile }
        guard progress.isLinked else { return .unreachable }
        guard progress.isVoter, raft.members.voters.contains(peer) else { return .noVote }
        let behind = raft.lastIndex - min(progress.match, raft.lastIndex)
        if behind > SuccessionObstacle.maxLag { return .behind(entries: behind) }
        let needsNodeos = hasNodeos && state.region.activity == .active
        return needsNodeos && !peersWithHealthyNodeos.contains(peer) ? .unhealthyNodeos : nil
    }

    func expectedLoss(of peer: PeerID) -> Int { Int(leadingRecords[peer]?.expectedLoss ?? 0) }

    func hasCleanRecord(_ peer: PeerID) -> Bool { leadingRecords[peer, default: LeadingRecord()] == LeadingRecord() }

    /// The best of these peers that could take over at once.
    public func readySuccessor(among peers: some Sequence<PeerID>, hasNodeos: Bool, at now: Instant) -> PeerID? {
        let able = peers.filter { $0 != raft.id && obstacleToLeading($0, hasNodeos: hasNodeos) == nil }
        return bestSuccessor(among: Set(able), at: now)
    }
}
