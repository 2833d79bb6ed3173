// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import Vocabulary

// When the `true` in the files of a new group activates it.
//
// Rule "all founders": a file's `true` activates a new group only while every voter is linked, and none has the data of
// another group. A mere quorum begins as standby. Say peers 1, 2 and 3 have committed block 2. Then 1 and 2 start with empty
// data folders while 3 is down. They cannot tell that from a first start, and if they were active, they would commit
// another block 2.
//
// Peers that are started by hand meet one after the other. So the first entry of such a standby is marked as a change by
// the files, and the leader activates the group once the last peer has joined.

/// Why the files do not activate a new group.
public enum FirstActivationObstacle: Hashable, Sendable {
    /// They have no link, or have the data of another group.
    case peersAreMissing([PeerID])
    case filesSayFalse([PeerID])
    case regionIsUnheard(String)
    /// An operator has chosen which region produces. If it stops, this one must not take over by itself.
    case regionWasActive(String)

    public var text: String {
        switch self {
        case .peersAreMissing(let peers):
            "the group is new, and \(Self.names(peers)) may have the data of an earlier one. It starts by itself once all peers "
                + "have joined without data. If no earlier group has produced, prodha activate starts it now"
        case .filesSayFalse(let peers):
            "the group is new, and is_active_raft_cluster is false for \(Self.names(peers)); prodha activate starts it"
        case .regionIsUnheard(let name): "the group is new, and waits for an answer of region \(name)"
        case .regionWasActive(let name):
            "the group is new, and region \(name) has been active; while no region is, prodha activate starts this one"
        }
    }

    fileprivate static func names(_ peers: [PeerID]) -> String {
        "\(peers.count == 1 ? "peer" : "peers") \(enumeration(peers.map(\.description)))"
    }
}

extension GroupState {
    /// The group has begun as standby only because a peer was missing, and no operator has changed its region or its
    /// members since. If the history has dropped the mark, the group stays standby.
    public var awaitsFirstActivation: Bool {
        guard region.epoch == .first, region.activity == .standby, members == nil else { return false }
        let last: History.Item? = history.items.last {
            switch $0.event {
            case .leads, .transfer, .maintenance, .configuration: false
            case .region, .confirm, .switches, .leftBehind, .member: true
            }
        }
        return last?.act?.automaticChange == .editedFiles
    }
}

extension Replica {
    private var otherVoters: [PeerID] { raft.members.voters.filter { $0 != raft.id }.sorted() }

    private var missingFounders: [PeerID] { otherVoters.filter { !greeted.isPresent($0, in: state.groupID) } }

    /// Whether a group that this peer begins at this moment is active.
    var beginsActive: Bool { options.startsActive && missingFounders.isEmpty }

    /// The mark of `GroupState.awaitsFirstActivation`, for a group that this peer begins at this moment. Version 0.6.0 reads
    /// it as any other change by the files.
    func markOfMissingFounders(at now: Instant) -> OperatorAct? {
        guard options.startsActive, !beginsActive else { return nil }
        return OperatorAct(
            .editedFiles, number: Epoch.first.number, from: "peer \(raft.id)",
            reason: "a new group began without \(FirstActivationObstacle.names(missingFounders))",
            at: regions.wall(at: now))
    }

    /// Nil also unless the group `awaitsFirstActivation`.
    public var obstacleToFirstActivation: FirstActivationObstacle? {
        guard state.awaitsFirstActivation else { return nil }
        let absent: [PeerID] = missingFounders
        let missing: [PeerID] = otherVoters.filter { absent.contains($0) || fileSaysTrue(of: $0) == nil }
        guard missing.isEmpty else { return .peersAreMissing(missing) }
        let forbidding: [PeerID] = raft.members.voters.filter { fileSaysTrue(of: $0) == false }.sorted()
        guard forbidding.isEmpty else { return .filesSayFalse(forbidding) }
        for name in regions.others {
            guard let report = regions.heard[name]?.report else { return .regionIsUnheard(name) }
            if report.activatedEpoch.isSet { return .regionWasActive(name) }
        }
        return nil
    }

    var isFirstActivationDue: Bool { state.awaitsFirstActivation && obstacleToFirstActivation == nil }

    /// Nil unless the region is standby although no operator wanted that.
    public var reasonOfStandby: String? {
        guard state.awaitsFirstActivation else { return state.reasonOfAutomaticStandby }
        return obstacleToFirstActivation?.text ?? "the group is new, and starts as soon as it can"
    }
}
