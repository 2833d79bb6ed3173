// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import Vocabulary

// The key `is_active_raft_cluster` of the configuration files. `FirstActivation.swift` says when a new group follows it.
// Later, the region follows it if a quorum of files was edited to the same value since an operator or another region
// last changed it.
//
// A `false` that a peer never saw change is in doubt. The operator may have written it for a region that returns, or the
// machine was reinstalled from its archive. So it counts while the region returns, and not while it runs. Once the peer
// has seen the region run beside it, it is a leftover, and counts only together with another file's `false`.

/// The edits of this peer's file, and those that the other peers have reported.
public struct FileFlags: Sendable {
    public fileprivate(set) var record: FlagRecord
    /// The activation in which the files were seen to permit production, unless the region has been away since.
    var runsSince: Epoch?
    /// The other peers' `flagReport`.
    fileprivate var reported: [PeerID: FlagState?] = [:]

    init(_ record: FlagRecord) { self.record = record }

    mutating func forget(_ peer: PeerID) { reported[peer] = nil }

    /// If only files have changed the region since this peer's edit, the edit stays valid for the new epoch.
    mutating func follow(_ state: GroupState) {
        guard case .edited(let isActive, let epoch) = record.state, epoch < state.region.epoch else { return }
        guard state.isChangedByFilesAlone(since: epoch) else { return }
        record.state = .edited(isActive: isActive, epoch: state.region.epoch)
    }
}

extension GroupState {
    /// Since that epoch, neither an operator nor another region has changed the region's state.
    func isChangedByFilesAlone(since epoch: Epoch) -> Bool { region.authorship.commandEpoch <= epoch }
}

extension Replica {
    /// Call this with the file's value when it is read, and regularly without one, so that an edit gets its epoch.
    /// The first value ever is not an edit.
    /// - Returns: what must be stored, if anything.
    public mutating func readFlag(_ isActive: Bool? = nil) -> FlagRecord? {
        let before = flags.record
        if let isActive, isActive != before.lastRead {
            // The leader may act on the edit at once, so it must survive a restart even without its epoch.
            if before.lastRead != nil { flags.record.state = .pending(isActive: isActive) }
            flags.record.lastRead = isActive
        }
        if hasCaughtUp, case .pending(let value) = flags.record.state {
            flags.record.state = .edited(isActive: value, epoch: max(state.region.epoch, .first))
        }
        if flags.record == FlagRecord(lastRead: false), isRunning, raft.hardState.voterSince != 0 || wasActivatedByFiles
        {
            flags.record.state = .leftover
        }
        return flags.record == before ? nil : flags.record
    }

    private var wasActivatedByFiles: Bool { state.region.authorship.isActiveByFiles }

    /// The region is active, and this process has seen it run without an absence since.
    private var isRunning: Bool {
        state.region.activity == .active && [producesSince, flags.runsSince].contains(state.region.activatedEpoch)
    }

    /// This peer leads an active region, and the files permit it to produce. It tells the others.
    public var isClearedByFiles: Bool {
        raft.role == .leader && hasCaughtUp && state.region.activity == .active && obstacleOfFiles() == nil
    }

    /// Records that `isClearedByFiles` is true on that peer.
    public mutating func hearThatFilesPermit(from peer: PeerID) {
        guard peer == raft.leader, hasCaughtUp, state.region.activity == .active else { return }
        flags.runsSince = state.region.activatedEpoch
    }

    /// What this peer reports to the others about its file.
    public var flagReport: FlagState? {
        guard flags.record == FlagRecord(lastRead: false) else { return flags.record.state }
        // A peer without data cannot know whether its file was edited.
        guard raft.isVoter else { return .doubtful(mayBeEdited: true) }
        // A region that has been active since its first start had `true` in its files. Only a founder with all its
        // data knows that its own file differed from the beginning.
        let region = state.region
        let mustBeEdited =
            region.activity == .active && region.activatedEpoch == .first && raft.hardState.voterSince != 0
        return .doubtful(mayBeEdited: mustBeEdited)
    }

    /// How this peer counts its own file. Without a vote, it relies only on what it has stored.
    private var ownFlag: FlagState? {
        if raft.isVoter { return flagReport }
        return flags.record.state == .leftover ? .doubtful(mayBeEdited: false) : flags.record.state
    }

    /// Whether that file asks for this value, and may have been written since the region's state changed.
    ///
    /// If edited files made the region active, every `false` can count. Its peer may have lost its disk, or may have been
    /// down while the file said `true`; the region would then return and produce beside its successor.
    private func isEdit(_ file: FlagState, to isActive: Bool) -> Bool {
        let everyEditCounts = !isActive && wasActivatedByFiles
        switch file {
        case .edited(let value, let epoch): return value == isActive && (epoch >= state.region.epoch || everyEditCounts)
        case .pending(let value): return value == isActive
        case .doubtful(let mayBeEdited):
            return !isActive && (mayBeEdited || state.region.epoch == .unset || everyEditCounts)
        case .leftover: return false
        }
    }

    /// The peers, including this one, whose files count as edited to this value.
    private func editors(to isActive: Bool) -> [PeerID] {
        // This runs after each step, and mostly no file was edited.
        func asks(_ file: FlagState?) -> Bool { file.map { isEdit($0, to: isActive) } ?? false }
        guard asks(ownFlag) || flags.reported.values.contains(where: asks) else { return [] }
        var files = flags.reported.compactMapValues { $0 }
        files[raft.id] = ownFlag
        let candidates = files.filter { isEdit($0.value, to: isActive) }
        guard !isActive else { return candidates.keys.sorted() }
        let areAllInDoubt = candidates.values.allSatisfy(\.isDoubtful)
        if candidates.isEmpty || areAllInDoubt && isRunning { return [] }
        // Only files that said `true` can have made the region active.
        let leftoversCount = wasActivatedByFiles || state.region.activatedEpoch == .first
        let leftovers = files.filter { $0.value == .leftover && leftoversCount }
        return (Array(candidates.keys) + leftovers.keys).sorted()
    }

    /// Why the configuration files forbid this leader of an active region to produce.
    func obstacleOfFiles() -> CanProduceReason? {
        // Some tests run without a file.
        guard flags.record.lastRead != nil else { return nil }
        let (quorum, peers) = (raft.members.quorum, raft.members.voters.count)
        let forbidding = editors(to: false)
        if forbidding.contains(raft.id) || forbidding.count >= quorum { return .regionStandby }
        // The region has produced while this process was running, so files that are unknown now do not stop it.
        if producesSince == state.region.activatedEpoch { return nil }
        // Another region may have replaced this one. It waits until a quorum of files can no longer forbid production.
        let permitting = flags.reported.count + 1 - forbidding.count
        if permitting > peers - quorum { return nil }
        return forbidding.isEmpty ? .termNotApplied : .regionStandby
    }

    /// Records another peer's report. The file of a member without a vote does not count.
    public mutating func hear(_ edit: FlagState?, from peer: PeerID) {
        if raft.members.voters.contains(peer) { flags.reported[peer] = .some(edit) }
    }

    /// Nil if that peer has not reported on its present link.
    func fileSaysTrue(of peer: PeerID) -> Bool? {
        // Some tests run without a file.
        guard let own = flags.record.lastRead else { return true }
        guard peer != raft.id else { return own }
        guard let report = flags.reported[peer] else { return nil }
        return switch report {
        case nil: true
        case .edited(let isActive, _)?, .pending(let isActive)?: isActive
        case .doubtful?, .leftover?: false
        }
    }

    /// The change that a quorum of edited files, or all files of a new group, demand; nil if there is none, or if this peer does not lead.
    public func changeByFiles(at now: Instant) -> RegionChange? {
        let region = state.region
        // Without the lease, an earlier leader may still produce.
        let isSoleLeader = raft.role == .leader && raft.lease(at: now).isHeld
        let hasBegun = region.epoch.isSet
        guard isSoleLeader, hasBegun, !isShuttingDown else { return nil }
        for activity in [RegionActivity.active, .standby] where region.activity != activity {
            let isFirst: Bool = activity == .active && isFirstActivationDue
            let editors: [PeerID] = isFirst ? raft.members.voters.sorted() : editors(to: activity == .active)
            guard editors.count >= raft.members.quorum else { continue }
            let epoch = activity == .active ? regions.epochOfActivation(region) : region.epoch.next
            let act = OperatorAct(
                .editedFiles, number: epoch.number, from: "peers \(editors.map(\.description).joined(separator: ", "))",
                reason: isFirst ? "all peers have joined the new group" : "is_active_raft_cluster was edited",
                at: regions.wall(at: now))
            return RegionChange(
                expects: region.epoch, epoch: epoch, activity: activity, isPaused: region.isPaused, act: act)
        }
        return nil
    }

    /// That peer's file was edited to false since the region became active.
    /// - Parameter peer: nil for this one.
    public func isForbidden(_ peer: PeerID? = nil) -> Bool {
        state.region.activity == .active && editors(to: false).contains(peer ?? raft.id)
    }

    /// If only this leader's own file forbids it to produce, another peer can take over.
    public func successorByFiles(at now: Instant) -> PeerID? {
        let canHandOver = raft.role == .leader && raft.transfer == nil && !isShuttingDown
        guard canHandOver, isForbidden() else { return nil }
        let forbidding = editors(to: false)
        // A quorum of such files makes the whole region standby instead.
        let regionStaysActive = forbidding.count < raft.members.quorum
        guard regionStaysActive else { return nil }
        return bestSuccessor(among: Set(flags.reported.keys).subtracting(forbidding), at: now)
    }
}
