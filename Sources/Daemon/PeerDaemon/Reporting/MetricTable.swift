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
    let facts: Facts

    init(_ peer: PeerSnapshot) {
        self.peer = peer
        facts = peer.facts
    }
}

extension Scrape {
    /// Every metric that a peer serves. The list in Documentation/reference/api.md is generated from it. As is usual for
    /// Prometheus, a name that ends with `_total` makes a counter.
    static var metrics: [Metric<Scrape>] {
        let role: [Metric<PeerSnapshot>] = [
            Metric("prodha_can_produce", "1 if this peer may produce now.") { $0.obstacle == nil },
            Metric("prodha_is_leader", "1 if this peer leads its group.") { $0.replica.raft.role == .leader },
            Metric("prodha_has_leader", "1 if this peer knows a leader.") { $0.replica.raft.leader != nil },
        ]
        let checks: [Metric<Facts>] = [
            Metric("prodha_ready", "1 if this peer could take over, or continue leading.") {
                $0.peerResults.obstacle == nil
            },
            Metric("prodha_check_failed", "1 if the check has a finding.") { CheckGauges(facts: $0) },
            Metric("prodha_unit_info", "1, with this peer's systemd unit as a label.") {
                $0.status.evidence.map { UnitInfo(unit: $0.service) }
            },
            Metric(
                "prodha_snapshot_pause", "1 while nodeos makes a snapshot, for two hours at most.", \.isInSnapshotPause),
            Metric("prodha_kept_snapshot_age_seconds", "The age of the newest snapshot of nodeos that this peer keeps.")
            { facts in
                facts.status.evidence?.snapshots?.newest.map {
                    Duration.milliseconds(max(0, facts.now.unixMilliseconds - $0.unixMilliseconds))
                }
            },
            Metric("prodha_replication_lag_blocks", "In a standby: blocks of the active region that it lacks.") {
                $0.replicationLag?.blocks
            },
            Metric("prodha_replication_lag_seconds", "In a standby that lacks blocks: the age of its last one.") {
                $0.replicationLag.map { Duration.milliseconds($0.time.value) }
            },
        ]
        let general: [Metric<PeerSnapshot>] = [
            Metric("prodha_lease_remaining_seconds", "Remaining time of the lease; 0 without one.") {
                if case .held(let rest) = $0.replica.raft.lease(at: $0.now) { rest } else { Duration.zero }
            },
            Metric("prodha_in_maintenance", "1 if this peer is in maintenance.") { $0.replica.isInMaintenance($0.id) },
            Metric("prodha_regions_in_conflict", "1 if this active region conflicts with another activation.") {
                $0.replica.regions.isContested($0.replica.state)
            },
            Metric("prodha_regions_heard", "Other regions heard in the last 3 s.") {
                $0.replica.regionsHeard(at: $0.now)
            },
            Metric("prodha_regions_configured", "Other regions.", \.replica.regions.others.count),
            Metric("prodha_head_block_num", "The last committed block.") { $0.replica.state.head?.block.number ?? 0 },
            Metric("prodha_missed_slots_total", "Slots of this group without a block in the chain.", \.missedSlots),
            Metric(
                "prodha_missed_turns_total", "Whole turns without a block in the chain.",
                \.missedSlots?.accounts.missedTurns),
            Metric(
                "prodha_unconfirmed_slots", "Slots without a block here that other peers may have filled.",
                \.missedSlots?.unconfirmedSlots),
            Metric("prodha_links_up", "Established links to other peers.") { $0.links.keys.count(where: $0.isLinked) },
            Metric("prodha_links_configured", "Other peers of the group.") {
                $0.replica.raft.members.others(than: $0.id).count
            },
            Metric("prodha_http_wrong_tokens_total", "Requests with a wrong token.", \.wrongTokens),
        ]
        var all = group(\.peer, of: role)
        all += group(\.facts, of: checks)
        all += group(\.peer, of: general)
        all += group(
            \.peer.certificates,
            Metric("prodha_peers_certificate_expiry_timestamp_seconds", "Expiry in Unix time.") {
                $0.expiry(for: .peers)
            },
            Metric("prodha_api_certificate_expiry_timestamp_seconds", "Expiry in Unix time.") { $0.expiry(for: .api) })
        all += group(
            \.peer.replica.state.region,
            Metric("prodha_region_active", "1 if the region is active.") { $0.activity == .active },
            Metric("prodha_region_paused", "1 if production is paused.", \.isPaused),
            Metric("prodha_region_epoch", "The epoch of the region's state.", \.epoch.number),
            Metric("prodha_region_activated_epoch", "The epoch of the last activation, or 0.", \.activatedEpoch.number),
            Metric("prodha_region_switch_open", "1 during a switch between regions.") { $0.openSwitch != nil })
        all += group(
            \.peer.replica.raft,
            Metric("prodha_raft_term", "The current term.", \.term),
            Metric("prodha_raft_commit_index", "The index of the last committed entry.", \.commitIndex),
            Metric("prodha_raft_last_index", "The index of the last entry.", \.lastIndex),
            Metric("prodha_raft_base_index", "The index of the last compacted entry.", \.baseIndex),
            Metric("prodha_raft_votes", "1 if this peer is a voter.", \.isVoter),
            Metric("prodha_store_blocked", "1 if the disk accepts no writes.", \.storageIsBlocked))
        all += group(
            \.peer.counters,
            Metric("prodha_blocks_committed_total", "Blocks applied.", \.blocksCommitted),
            Metric("prodha_entries_applied_total", "Entries applied.", \.entriesApplied),
            Metric("prodha_entries_refused_total", "Committed entries that the state rejected.", \.entriesRefused),
            Metric("prodha_commits_refused_total", "Blocks submitted and not committed.", \.commitsRefused),
            Metric("prodha_commit_seconds", "Time from a block's submission to its commit.", \.commitTime),
            Metric("prodha_elections_won_total", "Elections that this peer won.", \.electionsWon),
            Metric("prodha_leaderships_lost_total", "Times that this peer stepped down.", \.leadershipsLost),
            Metric("prodha_leader_changes_total", "Changes of the known leader, also to none.", \.leaderChanges),
            Metric("prodha_leases_acquired_total", "Leases that this peer acquired.", \.leasesAcquired),
            Metric("prodha_snapshots_total", "Snapshots made.", \.snapshots),
            Metric("prodha_snapshots_installed_total", "Snapshots received from a leader.", \.snapshotsInstalled))
        all += group(\.peer, Metric("prodha_http_requests_total", "Requests served.", \.requests))
        all += group(
            \.peer.store,
            Metric("prodha_store_writes_total", "Transactions of the store, one sync each.", \.syncs),
            Metric("prodha_store_write_seconds_total", "Time spent in transactions of the store.", \.total),
            Metric("prodha_store_write_seconds_max", "The store's longest transaction since the start.", \.longest))
        all += group(
            \.peer.nodeos,
            Metric("prodha_nodeos_reachable", "1 if nodeos answers.", \.status.isReachable),
            Metric("prodha_nodeos_well", "1 if nodeos could produce or follow.", \.isHealthy),
            Metric("prodha_nodeos_producing", "1 if nodeos was resumed.") { $0.status.production == .resumed },
            Metric("prodha_nodeos_head_block_num", "The head block of nodeos.") {
                $0.status.head?.blockNumber ?? 0
            },
            Metric("prodha_nodeos_distance_blocks", "The group's head minus nodeos's.") {
                $0.status.distance ?? 0
            },
            Metric("prodha_nodeos_scheduled", "1 if one of nodeos.producers is in the schedule.") {
                $0.document.scheduled
            },
            Metric("prodha_nodeos_signed_elsewhere_total", "The producer's blocks that the group did not commit.") {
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
            Metric("prodha_p2p_blocks_held_total", "Blocks held back until their commit.") { $0.document.p2p?.held },
            Metric("prodha_p2p_blocks_released_total", "Committed blocks released.") { $0.document.p2p?.released },
            Metric("prodha_p2p_blocks_dropped_total", "Blocks from outside dropped.") {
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
            Metric("prodha_transactions_waiting", "Transactions that wait for a block.", \.document.waiting),
            Metric("prodha_transactions_waiting_bytes", "Size of the waiting transactions.", \.document.waitingBytes),
            Metric("prodha_transactions_known", "Indexed transactions of the latest blocks.", \.known),
            Metric("prodha_transaction_seconds", "Time from a transaction's submission to its commit.", \.commitTime))
        all += group(
            \.peer.transactions.document,
            Metric("prodha_transactions_handed_in_total", "Transactions submitted by clients.", \.handedIn),
            Metric("prodha_transactions_committed_total", "Submitted transactions that were committed.", \.committed),
            Metric("prodha_transactions_rejected_total", "Submitted transactions that nodeos refused.", \.rejected),
            Metric("prodha_transactions_expired_total", "Submitted transactions that expired.", \.expired),
            Metric("prodha_transactions_unknown_total", "Responses that the outcome is unknown.", \.unknown),
            Metric("prodha_transactions_overloaded_total", "Transactions refused because too many wait.", \.overloaded),
            Metric("prodha_transactions_repeated_total", "Repeated submissions to nodeos.", \.repeated))
        all += group(
            \.peer.transactions.document.queue,
            Metric("prodha_queue_consuming", "1 if this peer consumes the queue.") { $0.state == .consuming },
            Metric("prodha_queue_failing", "1 if this peer fails to consume the queue.") { $0.state == .failing },
            Metric("prodha_queue_waiting", "Messages that were delivered and are not done.", \.waiting))
        all += group(
            \.peer.transactions,
            Metric("prodha_queue_replies_lost_total", "Replies without a queue or confirmation.") { $0.lostReplies },
            Metric("prodha_queue_seconds", "Time from a message's delivery to the commit of its block.") {
                $0.queueCommitTime
            })
        all += group(
            \.peer.transactions.document.queue,
            Metric("prodha_queue_delivered_total", "Messages delivered.", \.delivered),
            Metric(
                "prodha_queue_redelivered_total", "Messages that had been delivered before, to any peer.", \.redelivered
            ),
            Metric("prodha_queue_committed_total", "Messages whose transaction was committed.", \.committed),
            Metric("prodha_queue_failed_total", "Messages that nodeos refused or that expired.", \.failed),
            Metric("prodha_queue_rejected_total", "Messages that hold no transaction.", \.rejected),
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
        metrics.map { metric in Metric(metric.name, metric.help) { part($0).flatMap(metric.value) } }
    }
}
