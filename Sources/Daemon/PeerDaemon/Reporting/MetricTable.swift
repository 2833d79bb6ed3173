// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Checks
import Guard
import Raft
import ReplicatedState
import Slots
import Storage
import Vocabulary

/// What one request for the metrics reads.
struct Scrape {
    let peer: PeerSnapshot
    let facts: CheckInput

    init(_ peer: PeerSnapshot) {
        self.peer = peer
        facts = peer.facts
    }
}

extension Scrape {
    /// Every metric that a peer serves. Documentation/reference/metrics.md is generated from it.
    static var metrics: [Metric<Scrape>] {
        let role: [Metric<PeerSnapshot>] = [
            Metric("prodha_can_produce", "1 if this peer may produce now.") { $0.obstacle == nil },
            Metric("prodha_is_leader", "1 if this peer leads its group.") { $0.replica.raft.role == .leader },
            Metric("prodha_has_leader", "1 if this peer knows a leader.") { $0.replica.raft.leader != nil },
        ]
        let checks: [Metric<CheckInput>] = [
            Metric("prodha_ready", "1 if this peer could take over, or continue leading.") {
                $0.peerResults.obstacle == nil
            },
            Metric(
                "prodha_check_failed", "1 if the check has a finding of at least its own severity, which is the level."
            ) { CheckGauges(facts: $0) },
            Metric("prodha_unit_info", "1, with this peer's systemd unit as a label.") {
                UnitInfo(unit: $0.status.evidence.service)
            },
            Metric(
                "prodha_snapshot_pause", "1 while nodeos makes a snapshot, for two hours at most.", \.isInSnapshotPause),
            Metric(
                "prodha_kept_snapshot_age_seconds",
                "The age of the block of the newest snapshot of nodeos that this peer keeps."
            ) { facts in
                facts.status.evidence.snapshots?.newest.map {
                    Duration.milliseconds(max(0, facts.now.unixMilliseconds - $0.unixMilliseconds))
                }
            },
            Metric("prodha_replication_lag_blocks", "Blocks of the active region that this standby region lacks.") {
                $0.replicationLag?.blocks
            },
            Metric(
                "prodha_replication_lag_seconds", "The age of this standby region's last block, or 0 if it lacks none."
            ) {
                $0.replicationLag.map { Duration.milliseconds($0.time.value) }
            },
        ]
        let general: [Metric<PeerSnapshot>] = [
            Metric("prodha_lease_remaining_seconds", "Remaining time of this peer's lease; 0 without one.") {
                if case .held(let rest) = $0.replica.raft.lease(at: $0.now) { rest } else { Duration.zero }
            },
            Metric("prodha_in_maintenance", "1 if this peer is in maintenance.") { $0.replica.isInMaintenance($0.id) },
            Metric(
                "prodha_regions_in_conflict",
                "1 if this region is active, and another one was activated later or with the same epoch."
            ) {
                $0.replica.regions.isContested($0.replica.state)
            },
            Metric("prodha_regions_heard", "Other regions from which an up-to-date report has arrived in the last 3 s.")
            {
                $0.replica.regionsHeard(at: $0.now)
            },
            Metric(
                "prodha_regions_configured", "Other regions in this peer's configuration.",
                \.replica.regions.others.count),
            Metric("prodha_head_block_num", "The number of the group's last committed block, or 0.") {
                $0.replica.state.head?.block.number ?? 0
            },
            Metric(
                "prodha_missed_slots_total", "The producer's slots of which the chain has no block, by cause.",
                \.missedSlots),
            Metric(
                "prodha_missed_turns_total", "The producer's turns of which the chain has no block at all.",
                \.missedSlots?.accounts.missedTurns),
            Metric(
                "prodha_unconfirmed_slots",
                "Slots of which no block has reached this peer, and that do not count as missed yet.",
                \.missedSlots?.unconfirmedSlots),
            Metric("prodha_links_up", "Established links to other peers.") { $0.links.keys.count(where: $0.isLinked) },
            Metric("prodha_links_configured", "Other peers of the group, and so the links that this peer should have.")
            {
                $0.replica.raft.members.others(than: $0.id).count
            },
            Metric("prodha_http_wrong_tokens_total", "Requests to the API with a wrong token.", \.wrongTokens),
        ]
        var all = group(\.peer, of: role)
        all += group(\.facts, of: checks)
        all += group(\.peer, of: general)
        all += group(
            \.peer.certificates,
            Metric(
                "prodha_peers_certificate_expiry_timestamp_seconds",
                "When this peer's certificate for other peers expires, in Unix time."
            ) {
                $0.expiry(for: .peers)
            },
            Metric(
                "prodha_api_certificate_expiry_timestamp_seconds",
                "When the certificate of this peer's API expires, in Unix time."
            ) { $0.expiry(for: .api) })
        all += group(
            \.peer.replica.state.region,
            Metric("prodha_region_active", "1 if the region is active.") { $0.activity == .active },
            Metric("prodha_region_paused", "1 if an operator has paused the region's production.", \.isPaused),
            Metric(
                "prodha_region_epoch", "The region's epoch, which rises with every change of its state.", \.epoch.number
            ),
            Metric(
                "prodha_region_activated_epoch", "The epoch of the region's last activation, or 0.",
                \.activatedEpoch.number),
            Metric("prodha_region_switch_open", "1 during a switch between regions.") { $0.openSwitch != nil })
        all += group(
            \.peer.replica.raft,
            Metric("prodha_raft_term", "The current Raft term, which rises with every election.", \.term),
            Metric("prodha_raft_commit_index", "The index of the last committed entry of the Raft log.", \.commitIndex),
            Metric(
                "prodha_raft_last_index", "The index of the last entry of this peer's Raft log, committed or not.",
                \.lastIndex),
            Metric(
                "prodha_raft_base_index",
                "The index of the last entry that was dropped from the Raft log after a snapshot.", \.baseIndex),
            Metric(
                "prodha_raft_votes",
                "1 if this peer may vote; 0 while a new peer, or one that lost its data, catches up.", \.isVoter),
            Metric("prodha_store_blocked", "1 if the disk of this peer's store accepts no writes.", \.storageIsBlocked))
        all += group(
            \.peer.counters,
            Metric(
                "prodha_blocks_committed_total", "Committed blocks that this peer has applied, as leader or follower.",
                \.blocksCommitted),
            Metric(
                "prodha_entries_applied_total", "Committed entries of all kinds that this peer has applied.",
                \.entriesApplied),
            Metric(
                "prodha_entries_refused_total",
                "Committed entries that had no effect, because they did not fit the group's state.", \.entriesRefused),
            Metric(
                "prodha_commits_refused_total", "Blocks that this peer was asked to commit, and refused.",
                \.commitsRefused),
            Metric(
                "prodha_commit_seconds", "Time from a block's submission at the leader to its commit.", \.commitTime),
            Metric("prodha_elections_won_total", "Elections that this peer won.", \.electionsWon),
            Metric("prodha_leaderships_lost_total", "Times that this peer stopped leading.", \.leadershipsLost),
            Metric(
                "prodha_leader_changes_total", "Changes of the leader that this peer knows, also to none.",
                \.leaderChanges),
            Metric("prodha_leases_acquired_total", "Leases that this peer acquired.", \.leasesAcquired),
            Metric(
                "prodha_snapshots_total",
                "Snapshots of the Raft log that this peer has made. They are not those of nodeos.", \.snapshots),
            Metric(
                "prodha_snapshots_installed_total",
                "Snapshots of the Raft log that this peer has received from a leader.", \.snapshotsInstalled),
            Metric(
                "prodha_raft_forced_trims_total",
                "Times that the Raft log had to drop blocks which fewer than two nodeos were known to have.",
                \.forcedTrims))
        all += group(
            \.peer, Metric("prodha_http_requests_total", "Requests that this peer's API has received.", \.requests))
        all += group(
            \.peer.store,
            Metric(
                "prodha_store_writes_total", "Writes to this peer's store, each with one sync of the disk.", \.syncs),
            Metric("prodha_store_write_seconds_total", "Time spent in writes to this peer's store.", \.total),
            Metric(
                "prodha_store_write_seconds_max", "The longest write to the store since this peer started.", \.longest))
        all += group(
            \.peer.nodeos,
            Metric("prodha_nodeos_reachable", "1 if nodeos answers.", \.status.isReachable),
            Metric("prodha_nodeos_well", "1 if nodeos is healthy, so that it could produce or follow.", \.isHealthy),
            Metric("prodha_nodeos_producing", "1 if the production of nodeos is resumed, and not paused.") {
                $0.status.production == .resumed
            },
            Metric("prodha_nodeos_head_block_num", "The number of nodeos's head block, or 0 if it is unknown.") {
                $0.status.head?.blockNumber ?? 0
            },
            Metric(
                "prodha_nodeos_distance_blocks",
                "The group's head minus nodeos's: positive if nodeos is behind, 0 if it is unknown."
            ) {
                $0.status.distance ?? 0
            },
            Metric("prodha_nodeos_scheduled", "1 if one of nodeos.producers is in the active schedule.") {
                $0.document.scheduled
            },
            Metric(
                "prodha_nodeos_signed_elsewhere_total",
                "Blocks that a nodeos outside the group has signed with the producer's key."
            ) {
                $0.blocksSignedElsewhere
            },
            Metric("prodha_signatures_given_total", "Signatures given to nodeos.") { $0.document.signer?.signed },
            Metric("prodha_signatures_refused_total", "Signing requests refused for any reason.") {
                $0.document.signer?.refused.values.reduce(0, +)
            },
            Metric("prodha_signatures_unused_total", "Signatures that appeared in no block of nodeos.") {
                $0.document.signer?.unused
            },
            Metric("prodha_signing_seconds", "Time from a signing request to its answer.") {
                $0.signingTime
            })
        all += group(
            \.peer.nodeos,
            Metric("prodha_p2p_links", "Established links of the p2p gate.") {
                $0.document.p2p?.links.count(where: \.up)
            },
            Metric("prodha_p2p_blocks_held_total", "Blocks of nodeos that the gate has held back until their commit.") {
                $0.document.p2p?.held
            },
            Metric("prodha_p2p_blocks_released_total", "Committed blocks that the gate has released to other nodes.") {
                $0.document.p2p?.released
            },
            Metric("prodha_p2p_blocks_dropped_total", "Blocks from other nodes that the gate has kept from nodeos.") {
                $0.document.p2p?.dropped.values.reduce(0, +)
            },
            Metric(
                "prodha_p2p_transactions_withheld_total",
                "Queue transactions kept from other nodes to preserve their order."
            ) { $0.withheldTransactions },
            Metric("prodha_p2p_turned_away_total", "Connections from outside that did not become a link.") {
                $0.turnedAway
            })
        all += group(
            \.peer.transactions,
            Metric(
                "prodha_transactions_waiting", "Submitted transactions that wait at this peer for a block.",
                \.document.waiting),
            Metric("prodha_transactions_waiting_bytes", "Size of the waiting transactions.", \.document.waitingBytes),
            Metric(
                "prodha_transactions_known",
                "Transactions of the latest blocks that this peer has indexed for look-ups.", \.known),
            Metric("prodha_transaction_seconds", "Time from a transaction's submission to its commit.", \.commitTime))
        all += group(
            \.peer.transactions.document,
            Metric("prodha_transactions_handed_in_total", "Transactions submitted by clients.", \.handedIn),
            Metric("prodha_transactions_committed_total", "Submitted transactions that were committed.", \.committed),
            Metric("prodha_transactions_rejected_total", "Submitted transactions that nodeos refused.", \.rejected),
            Metric("prodha_transactions_expired_total", "Submitted transactions that expired.", \.expired),
            Metric(
                "prodha_transactions_unknown_total",
                "Answers that told a client that its transaction's outcome is unknown.", \.unknown),
            Metric("prodha_transactions_overloaded_total", "Transactions refused because too many wait.", \.overloaded),
            Metric(
                "prodha_transactions_repeated_total", "Times that this peer sent a transaction to a nodeos again.",
                \.repeated))
        all += group(
            \.peer.transactions.document.queue,
            Metric("prodha_queue_consuming", "1 if this peer consumes the queue.") { $0.state == .consuming },
            Metric("prodha_queue_failing", "1 if this peer should consume the queue, and cannot.") {
                $0.state == .failing
            },
            Metric(
                "prodha_queue_waiting", "Messages that were delivered to this peer and are still in progress.",
                \.waiting))
        all += group(
            \.peer.transactions,
            Metric(
                "prodha_queue_replies_lost_total",
                "Replies that were lost: their queue did not exist, or the broker did not confirm them."
            ) { $0.lostReplies },
            Metric("prodha_queue_seconds", "Time from a message's delivery to the commit of its block.") {
                $0.queueCommitTime
            })
        all += group(
            \.peer.transactions.document.queue,
            Metric("prodha_queue_delivered_total", "Messages that the broker has delivered to this peer.", \.delivered),
            Metric(
                "prodha_queue_redelivered_total", "Messages that had been delivered before, to any peer.", \.redelivered
            ),
            Metric("prodha_queue_committed_total", "Messages whose transaction was committed.", \.committed),
            Metric("prodha_queue_failed_total", "Messages that nodeos refused or that expired.", \.failed),
            Metric(
                "prodha_queue_rejected_total", "Messages that were dropped because they hold no transaction.",
                \.rejected),
            Metric("prodha_queue_requeued_total", "Messages returned to the queue at the end of a session.", \.requeued)
        )
        return all
    }

    /// The metrics of one part of the peer. They are omitted on a peer that lacks this part.
    private static func group<Part>(_ part: @escaping (Scrape) -> Part?, _ metrics: Metric<Part>...) -> [Metric<Scrape>]
    {
        group(part, of: metrics)
    }

    private static func group<Part>(_ part: @escaping (Scrape) -> Part?, of metrics: [Metric<Part>]) -> [Metric<Scrape>]
    {
        metrics.map { metric in
            Metric(name: metric.name, help: metric.help, valueType: metric.valueType) { part($0).flatMap(metric.value) }
        }
    }
}
