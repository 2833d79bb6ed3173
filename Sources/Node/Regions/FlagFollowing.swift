// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import ProducerHA

// Lets the region follow `is_active_raft_cluster` in the configuration files. `FileFlags` has the rules.

extension Node {
    /// Call this with the file's value at the start and at SIGHUP. Call it regularly without one, so that an edit gets
    /// its epoch once the peer has caught up.
    func readFlag(_ isActive: Bool? = nil) {
        if isActive != nil { handOverPolicy.sawOperatorChange() }
        let before = replica.flags.record.lastRead
        perform { replica, _ in replica.readFlag(isActive).map { [.write(.flag($0))] } ?? [] }
        if let before, let isActive, isActive != before {
            logger.notice(
                "is_active_raft_cluster was edited to \(isActive); it takes effect when \(quorum) peers have the same edit"
            )
        }
        if replica.isForbidden(), !wasForbiddenByFile {
            logger.warning(
                """
                this peer does not produce, since its file says false; if the region is to stay active, set \
                is_active_raft_cluster to true and reload
                """)
        }
        wasForbiddenByFile = replica.isForbidden()
    }

    /// Applies the flag of a reloaded file, and warns of changes that need a restart.
    func reload(_ configuration: Configuration) {
        if replica.flags.record.lastRead == configuration.isActive {
            logger.notice("is_active_raft_cluster is \(configuration.isActive), as before")
        }
        readFlag(configuration.isActive)
        lastingProblems.membersInFile = GroupMembers(configuration)
        // The others need not wait for the next second.
        runPeriodicTasks()
        if self.configuration.reloaded(from: configuration) != configuration {
            logger.warning("other settings of the file have changed too; they take effect at the next start")
        }
    }

    func followEditedFlags() {
        let now = Clock.now()
        // A pending activation continues when the lease is back.
        guard replica.raft.lease(at: now).isHeld else { return }
        guard var change = replica.changeByFiles(at: now) else {
            attachment?.withdrawActivationByFiles()
            return
        }
        if change.activity == .active, let objection = objectionToActivation() {
            attachment?.withdrawActivationByFiles()
            if flagObjection != objection.kind {
                flagObjection = objection.kind
                logger.error(
                    "a quorum edited is_active_raft_cluster to true, and this region stays standby: \(objection.why)")
            }
            return
        }
        flagObjection = nil
        // With a nodeos, the region starts at the chain's head, not at its own.
        if change.activity == .active, let attachment {
            _ = attachment.begin(with: change, isForced: false, within: nil)
            return
        }
        if change.activity == .active {
            // If the other region's last block is still being fetched, the next call finds it.
            do { change.base = try baseWithoutNodeos() } catch { return }
        }
        changeRegion(change)
    }
}
