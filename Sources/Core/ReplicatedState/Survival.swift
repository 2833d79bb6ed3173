// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import Vocabulary

// The last survivor of a group goes on alone.
//
// This breaks the rule of quorums, so the survivor begins another group: it keeps the state, and takes a new id. Data of
// the two groups never meets, because peers of different groups do not link. The other members stay on the list without
// a vote, and get it back like any new member when they return with empty disks.
//
// The new id shows which group it continues, and when. So any peer can tell from two ids alone which one is obsolete.

extension GroupID {
    // A survivor's id: 6 bytes of the former id, a mark, the time in milliseconds (6 bytes), and a byte of the peer's id.
    private static let lineageBytes = 6
    private static let mark = Array("srv".utf8)
    private static let timeBytes = 6

    /// Time and peer, in an order that can be compared. Empty unless a survivor made this id.
    private var survival: ArraySlice<UInt8> {
        let rest = bytes.dropFirst(Self.lineageBytes)
        return rest.starts(with: Self.mark) ? rest.dropFirst(Self.mark.count) : []
    }

    /// In milliseconds since 1970.
    var survivedAt: Int64? {
        survival.isEmpty ? nil : survival.prefix(Self.timeBytes).reduce(0) { $0 << 8 | Int64($1) }
    }

    /// A survivor has continued `other`, or a group that continued it, as this group.
    public func supersedes(_ other: GroupID) -> Bool {
        bytes.starts(with: other.bytes.prefix(Self.lineageBytes)) && other.survival.lexicographicallyPrecedes(survival)
    }

    /// An id that supersedes this one, even if the clock is behind.
    func successor(by peer: PeerID, at wall: Int64) -> GroupID? {
        let time = max(wall, (survivedAt ?? 0) + 1)
        let digits = (0..<Self.timeBytes).reversed().map { UInt8(truncatingIfNeeded: time >> (8 * $0)) }
        let lineage = Array(bytes.prefix(Self.lineageBytes))
        return GroupID(bytes: lineage + Self.mark + digits + [UInt8(truncatingIfNeeded: peer.value)])
    }
}

/// Why a peer cannot go on alone.
public enum SurvivalRefusal: Hashable, Sendable {
    /// The peer has nothing to continue from, or is still joining.
    case noData
    case witness
    /// The group has a leader, or had one a moment ago.
    case hasQuorum
    /// The disk is full, or the process ends.
    case cannotWrite
}

extension Replica {
    public func refusalOfSurvival(at now: Instant) -> SurvivalRefusal? {
        // A peer without a vote may not have caught up.
        guard state.groupID != nil, state.region.epoch.isSet, groupMembers.voters.contains(raft.id) else {
            return .noData
        }
        if isWitness { return .witness }
        if raft.storageIsBlocked || raft.isBacklogged || isShuttingDown { return .cannotWrite }
        // Rule "wait anew": each message that shows this peer leading or following makes it wait anew before it may
        // continue alone, because the receiver takes it for back. Say peer 3 answers one heartbeat of leader 1, which
        // has returned with block 40, and is cut off. If it could survive at once, both would sign block 41.
        if let showedLeadershipAt, now - showedLeadershipAt <= severalElections { return .hasQuorum }
        return supersededBy != nil || raft.leader == nil && isAway(at: now) ? nil : .hasQuorum
    }

    /// Makes this peer the only voter of a new group. The region is standby afterwards: the chain may have blocks that
    /// only the lost peers committed, and an activation continues from the chain's head. The last uncommitted block is
    /// provisional until then.
    /// The caller must have closed all links.
    /// - Parameter linked: the peers that were linked before. They may rejoin by themselves.
    public mutating func survive(_ act: OperatorAct, takingAlong linked: Set<PeerID> = [], at now: Instant) -> [Action]
    {
        guard refusalOfSurvival(at: now) == nil, let former = supersededBy ?? state.groupID,
            let group = former.successor(by: raft.id, at: act.at.unixMilliseconds)
        else { return [] }
        var next = state
        // The lost peers may have committed these entries.
        for entry in raft.entriesInMemory(from: state.index + 1, through: raft.lastIndex) { _ = next.apply(entry) }
        next.unsettle(to: state.head, as: .survival)
        // The head remains an orphaned block, even if an uncommitted entry has replaced it.
        if next.provisional != nil { next.region.superseded = next.region.superseded ?? state.region.superseded }
        // An uncommitted removal of this peer does not keep it from going on.
        let members = next.members.flatMap { $0[raft.id] == nil ? nil : $0 } ?? groupMembers
        next.begin(group, of: members, survivor: raft.id, term: raft.term + 1, act)
        (supersededBy, greeted.takenAlong) = (nil, linked)
        drive(.survive(next.snapshot()), at: now)
        return takeActions()
    }

    /// A member has shown that a survivor continues this group as `group`. This peer takes no part in its group any more.
    /// - Returns: whether that is true and new. The caller must then store the id for the next start.
    public mutating func supersede(by group: GroupID) -> Bool {
        guard let own = supersededBy ?? state.groupID, group.supersedes(own) else { return false }
        supersededBy = group
        return true
    }
}

extension RegionState {
    public var epochAfterSurvival: Epoch { epoch.afterSurvival(duringSwitch: openSwitch != nil) }
}

extension GroupState {
    fileprivate mutating func begin(
        _ group: GroupID, of former: GroupMembers, survivor: PeerID, term: Term, _ act: OperatorAct
    ) {
        func place() -> Entry { Entry(index: index + 1, term: term, kind: .members) }
        groupID = group
        maintenance = [:]
        for peer in former.voters where peer != survivor { addToHistory(.member(peer, .leave), place(), act: act) }
        let standby = RegionChange(
            expects: region.epoch, epoch: region.epochAfterSurvival, activity: .standby, isPaused: region.isPaused,
            act: act,
            renews: true)
        _ = apply(Entry(index: index + 1, term: term, kind: .region, payload: standby.encoded()))
        (members, membersAt) = (former.reduced(to: survivor), index)
    }
}
