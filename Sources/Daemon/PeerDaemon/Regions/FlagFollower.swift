// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Logging
import NIOCore
import Raft
import RegionRules
import ReplicatedState
import Vocabulary

/// Lets the region follow `is_active_raft_cluster` in the configuration files. `FileFlags` has the rules.
final class FlagFollower {
    private let group: any Group
    private let regions: RegionService
    /// nil when no nodeos is configured.
    private let bootstrap: ActivationWaiters?
    private let handOvers: HandOvers
    /// Why the last edit of `is_active_raft_cluster` was refused.
    private var flagObjection: ErrorKind?

    init(_ group: any Group, regions: RegionService, bootstrap: ActivationWaiters?, handOvers: HandOvers) {
        self.group = group
        self.regions = regions
        self.bootstrap = bootstrap
        self.handOvers = handOvers
    }

    /// Call this with the file's value at the start and at SIGHUP. Call it regularly without one, so that an edit gets
    /// its epoch once the peer has caught up.
    func readFlag(_ isActive: Bool? = nil) {
        if isActive != nil { handOvers.sawOperatorChange() }
        let before = group.replica.flags.record.lastRead
        group.perform { replica, _ in replica.readFlag(isActive).map { [.write(.flag($0))] } ?? [] }
        if let before, let isActive, isActive != before {
            let (logger, quorum): (Logger, Int) = (group.logger, group.quorum)
            // The line tells the operator that the edit survives a crash. A full disk has a line of its own.
            group.flushStore().whenComplete { _ in
                logger.notice(
                    "is_active_raft_cluster was edited to \(isActive); it takes effect when \(quorum) peers have the same edit"
                )
            }
        }
        group.problems.log(
            .forbiddenByFile, if: group.replica.isForbidden(), at: Clock.now(),
            """
            this peer does not produce, since its file says false; if the region is to stay active, set \
            is_active_raft_cluster to true and reload
            """)
    }

    func followEditedFlags() {
        let now = Clock.now()
        // A follower that has joined later may not have heard the others yet.
        let raft: RaftCore = group.replica.raft
        let knowsGroup: Bool = raft.role == .leader || raft.hardState.voterSince == 0
        let obstacle: FirstActivationObstacle? = knowsGroup ? group.replica.obstacleToFirstActivation : nil
        group.problems.log(
            .newGroupIsStandby, if: obstacle != nil, at: now,
            "the region is standby although is_active_raft_cluster is true: \(obstacle?.text ?? "")")
        // A pending activation continues when the lease is back.
        guard group.replica.raft.lease(at: now).isHeld else { return }
        guard var change = group.replica.changeByFiles(at: now) else {
            bootstrap?.withdrawActivationByFiles()
            return
        }
        if change.activity == .active,
            let objection = regions.rules.objectionToActivation ?? regions.rules.objectionToChoosingBase
        {
            bootstrap?.withdrawActivationByFiles()
            if flagObjection != objection.kind {
                flagObjection = objection.kind
                let demand: String =
                    group.replica.state.awaitsFirstActivation
                    ? "the files of this new group say true" : "a quorum edited is_active_raft_cluster to true"
                group.logger.error("\(demand), and this region stays standby: \(objection.why)")
            }
            return
        }
        flagObjection = nil
        // With a nodeos, the region starts at the chain's head, not at its own.
        if change.activity == .active, let bootstrap {
            _ = bootstrap.begin(with: change, isForced: false, within: nil)
            return
        }
        if change.activity == .active {
            // If the other region's last block is still being fetched, the next call finds it.
            do { change.base = try regions.rules.baseWithoutNodeos() } catch { return }
        }
        regions.change(change)
    }
}
