// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import ReplicatedState
import Vocabulary

/// What a leader asks of its successor.
public enum SuccessionNeed: Hashable, Sendable {
    /// It takes over at once, so that no block is lost.
    case readiness
    /// The leader fails a check itself, or loses blocks. Its successor may fail a check, unless another peer has neither flaw: a
    /// fault that all peers share, such as a dead relay, must not keep leadership where it is.
    case health
    /// The leader makes no blocks. Only a peer that cannot lead, may not produce, or has no nodeos that answers is left out.
    case anyChance
}

/// Why a peer is no successor.
public enum SuccessionObstacle: Hashable, Sendable, CustomStringConvertible {
    case notAMember
    case witness
    case maintenance
    case forbiddenByFile
    case unreachable
    case noVote
    case behind(entries: UInt64)
    case unhealthyNodeos
    case silentNodeos
    case failedCheck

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
        case .unhealthyNodeos: "its nodeos has a fault, and prodha status says which"
        case .silentNodeos: "its \(NodeosFault.unreachable.text)"
        case .failedCheck: "it is not ready, and prodha status says why"
        }
    }
}

extension Replica {
    /// Nil if the peer is a possible successor. Only a leader knows that.
    /// - Parameter hasNodeos: this peer has a nodeos, so its successor needs one.
    public func obstacleToLeading(_ peer: PeerID, hasNodeos: Bool, need: SuccessionNeed = .readiness)
        -> SuccessionObstacle?
    {
        guard peer != raft.id else { return nil }
        guard let progress = raft.progress[peer] else { return .notAMember }
        if groupMembers.isWitness(peer) { return .witness }
        if need != .anyChance, isInMaintenance(peer) { return .maintenance }
        if isForbidden(peer) { return .forbiddenByFile }
        guard progress.isLinked else { return .unreachable }
        guard progress.isVoter, raft.members.voters.contains(peer) else { return .noVote }
        let behind = raft.lastIndex - min(progress.match, raft.lastIndex)
        if need != .anyChance, behind > SuccessionObstacle.maxLag { return .behind(entries: behind) }
        let isActive: Bool = state.region.activity == .active
        guard hasNodeos, isActive || state.region.activity == .standby else { return nil }
        if need == .anyChance { return isActive && fitness(of: peer) == .unusable ? .silentNodeos : nil }
        guard let obstacle = obstacleToReadiness(of: peer) else { return nil }
        // A standby owes no blocks, so its maintenance must work even while all its nodeos wait for a restore.
        let isTolerable: Bool = obstacle == .failedCheck || !isActive
        return need == .health && isTolerable && flawlessSuccessors.isEmpty ? nil : obstacle
    }

    /// Nil if the peer has reported that it is ready. The region's state does not matter: if both peers of a standby fail a
    /// check, and each took the other for ready, they would pass the lead to and fro.
    private func obstacleToReadiness(of peer: PeerID) -> SuccessionObstacle? {
        guard fitness(of: peer) == .healthy else { return .unhealthyNodeos }
        return leadingRecords[peer]?.failsCheck == true ? .failedCheck : nil
    }

    public func possibleSuccessors(hasNodeos: Bool, need: SuccessionNeed = .readiness) -> Set<PeerID> {
        Set(
            raft.progress.keys.filter {
                $0 != raft.id && obstacleToLeading($0, hasNodeos: hasNodeos, need: need) == nil
            })
    }

    /// They are ready, and are not known to lose blocks.
    var flawlessSuccessors: Set<PeerID> {
        possibleSuccessors(hasNodeos: false).filter { obstacleToReadiness(of: $0) == nil && expectedLoss(of: $0) == 0 }
    }

    func expectedLoss(of peer: PeerID) -> Int { Int(leadingRecords[peer]?.expectedLoss ?? 0) }

    func makesNoBlocks(_ peer: PeerID) -> Bool { leadingRecords[peer]?.makesNoBlocks ?? false }

    func hasCleanRecord(_ peer: PeerID) -> Bool { leadingRecords[peer, default: LeadingRecord()] == LeadingRecord() }
}
