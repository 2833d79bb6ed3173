// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

extension Check {
    /// It never passes, so that `doctor` always shows the age.
    static let snapshots = Check(
        "snapshots", .note, about: .group, label: "snapshots",
        promise: "the age of the region's newest snapshot of nodeos, from which prodha reinit can restore all of them",
        remedy: "prodha snapshot makes one on the follower that you name, and prodha-snapshot@.timer does so regularly",
        alert: nil
    ) { facts in
        let kept = facts.all.compactMap { status in status.evidence.snapshots.map { (status.peer.id, $0) } }
        guard !kept.isEmpty, !facts.isNew else { return .skipped("no peer reports snapshots, or the group is new") }
        let times = kept.compactMap { peer, own in own.newest.map { (peer: peer, time: $0, block: own.newestBlockNum) }
        }
        guard let newest = times.max(by: { $0.time < $1.time }) else {
            return .failed("no peer keeps a snapshot of nodeos, which you need if all machines lose power")
        }
        let age = Double(facts.now.unixMilliseconds - newest.time.unixMilliseconds)
        if let block = newest.block, !facts.mayHaveBlocks(after: block) {
            return .failed(
                "the newest snapshot of nodeos is \(span(age)) old, and cannot restore the chain: no block log of a nodeos "
                    + "and no log of a peer has the next block, \(block &+ 1)",
                remedy:
                    "keep more blocks on one nodeos (block-log-retain-blocks, max-retained-block-files), or on a node outside "
                    + "the group; then run on a follower's machine: prodha snapshot")
        }
        return .failed(
            "the newest snapshot of nodeos is \(span(age)) old, and peer \(newest.peer) keeps it",
            remedy: age < Thresholds.snapshotRuns.value ? "none, as long as a timer runs prodha snapshot" : nil)
    }

    /// The leader always refuses, so refusals count only while no other machine of the region makes a snapshot.
    static let snapshotRuns = Check(
        "snapshot_runs", .warning, about: .group, label: "snapshots fail",
        promise: "the last prodha snapshot has not failed on any machine, nor has it refused on all for 16 hours",
        remedy: "correct that, and give that peer to prodha snapshot",
        alert: Alert("ProdhaSnapshotsFail", after: "10m")
    ) { facts in
        func isRecent(_ time: UTCInstant?) -> Bool {
            time.map { Double(facts.now.unixMilliseconds - $0.unixMilliseconds) < Thresholds.snapshotRuns.value }
                ?? false
        }
        let isCovered = facts.all.contains { isRecent($0.evidence.snapshots?.newest) }
        return Outcome(
            facts.all.sorted { $0.peer.id < $1.peer.id }.compactMap { status -> Symptom? in
                if let folder = status.evidence.unreadable?.snapshots {
                    return Symptom(
                        "peer \(status.peer.id) may not read \(folder), so no restore finds the snapshots there",
                        remedy: facts.whereabouts(of: status.peer.id).fill(
                            "on {host}, let the user prodha read that folder; " + Symptom.sandboxRemedy),
                        relation: .unrelated)
                }
                guard let failure = status.evidence.snapshots?.failure, isRecent(failure.at) else { return nil }
                let lasted = Double(failure.at.unixMilliseconds - failure.since.unixMilliseconds)
                guard !failure.refused || !isCovered && lasted >= Thresholds.snapshotRuns.value else { return nil }
                let what =
                    failure.refused ? "prodha snapshot has refused for \(span(lasted))" : "prodha snapshot has failed"
                return Symptom(
                    "\(what) on peer \(status.peer.id): \(failure.problem)",
                    remedy: facts.whereabouts(of: status.peer.id).fill(
                        "correct that on {host}, then: prodha snapshot {name}{config}"),
                    relation: .unrelated)
            })
    }

    /// The cause of whatever else a nodeos fails meanwhile, because it does nothing else.
    public static let snapshotPause = Check(
        "snapshot_pause", .fault, about: .chainHead, label: "writes snapshot",
        promise: "nodeos is not busy with a snapshot",
        remedy: "wait until it has finished and caught up; the alerts allow that for two hours", alert: nil,
        bearing: .observed
    ) { facts in
        guard let time = facts.snapshotTime, let nodeos = facts.status.nodeos else { return .passed }
        let chain = facts.status.liveChain
        guard nodeos.condition != .well || chain?.steady != true || chain?.lagBlocks != nil else { return .passed }
        let remedy =
            "on {host}, read nodeos's log; it answers only when the snapshot's block is irreversible, so check the chain, too"
        return .failed(
            Symptom(
                .its, "nodeos is busy with a snapshot, for \(span(time)) so far",
                remedy: facts.isInSnapshotPause ? nil : remedy, isExpected: facts.isInSnapshotPause))
    }

    /// Whose pause for a snapshot keeps a check's alert silent.
    public enum SnapshotAllowance: Sendable { case ownPeer, anyPeer }

    public var snapshotAllowance: SnapshotAllowance? {
        let scopes = causes.filter { $0.checks?.contains("snapshot_pause") == true }.map(\.scope)
            // A leader that writes a snapshot loses blocks, so its pause excuses nothing.
            .filter { $0 != .leader }
        return scopes.isEmpty ? nil : scopes.allSatisfy { $0 == .own } ? .ownPeer : .anyPeer
    }
}

extension CheckInput {
    /// In milliseconds: for how long this peer's nodeos has been making a snapshot, or catching up after it.
    fileprivate var snapshotTime: Double? {
        status.evidence.snapshots?.writingSince.map { Double(now.unixMilliseconds - $0.unixMilliseconds) }
    }

    /// False only if that is known. Other producers keep the chain, too.
    fileprivate func mayHaveBlocks(after number: UInt32) -> Bool {
        isAmongOthers || all.count < members.count
            || (all + otherRegions.flatMap(\.all)).contains { status in
                let ofNodeos = status.nodeos == nil ? nil : status.evidence.chain?.earliestBlockNum ?? 0
                return [ofNodeos, status.evidence.snapshots?.earliestBlockNumInLog].contains {
                    $0.map { UInt64($0) <= UInt64(number) + 1 } ?? false
                }
            }
    }

    public var isInSnapshotPause: Bool { snapshotTime.map { $0 < Thresholds.snapshotPause.value } ?? false }
}
