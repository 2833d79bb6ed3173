// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import ChainFiles
import Checks
import CommandKit
import Configuration
import Operations
import Setup
import Vocabulary

/// `prodha snapshot --if-first`, which a systemd timer runs every minute. Until a region has a snapshot, a power failure of all
/// its machines needs a replay, so the first one does not wait for the regular timer.
enum FirstSnapshot {
    /// In milliseconds. A run that fails may have kept nodeos busy for minutes, so it is not repeated at once.
    static let delayAfterFailure: Int64 = 3_600_000

    struct Facts {
        /// A peer of the region keeps a snapshot, or is making one.
        var hasSnapshot: Bool = false
        /// Before the first activation, a take-over may be waiting for this very nodeos.
        var hasActiveRegion: Bool = true
        /// Each peer of the region answers, and neither a maintenance nor a switch is under way. A silent peer may have the
        /// snapshot, and an incident is no time to keep a spare busy.
        var isRegionSettled: Bool = true
        /// This nodeos is healthy, and the group loses neither blocks nor votes while it writes.
        var isSpare: Bool = true
        /// In milliseconds: the time since the last run on this machine, if that has failed. A refusal does not count.
        var failureAge: Int64?
    }

    static func isDue(_ facts: Facts) -> Bool {
        !facts.hasSnapshot && facts.hasActiveRegion && facts.isRegionSettled && facts.isSpare
            && facts.failureAge ?? .max >= delayAfterFailure
    }
}

extension FirstSnapshot.Facts {
    init(_ own: ClusterMember, at now: UTCInstant) {
        let region: RegionView = own.region
        let kept: [StatusDocument.Snapshots] = region.peers.compactMap(\.status?.evidence.snapshots)
        let failure: SnapshotFailure? = own.status.evidence.snapshots?.failure
        self.init(
            hasSnapshot: kept.contains { $0.count > 0 || $0.writingSince != nil },
            hasActiveRegion: own.cluster.hasActiveRegion,
            isRegionSettled: region.up == region.peers.count && region.maintenance.isEmpty && region.openSwitch == nil,
            isSpare: own.maker(own).map { RestorePlan.cost(of: $0) == nil } ?? false,
            failureAge: failure.flatMap { $0.refused ? nil : now.unixMilliseconds - $0.at.unixMilliseconds })
    }
}

extension KeptSnapshots {
    /// Whether this machine should make its region's first snapshot now. False while its peer does not answer.
    public static func isFirstDue(file: String, selfID: Int?, _ client: ClusterClient) throws(CommandError) -> Bool {
        let configuration: Configuration = try PeerFiles.load(file, selfID: selfID).0
        try configuration.requireNodeos()
        do {
            return FirstSnapshot.isDue(.init(try client.member(configuration), at: .now))
        } catch {
            if error.kind == .unreachable { return false }
            throw error
        }
    }
}
