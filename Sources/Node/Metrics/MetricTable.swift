// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import ProducerHA

extension Node {
    /// Every metric that a peer serves. The list in Documentation/reference.md is generated from it. As is usual for
    /// Prometheus, a name that ends with `_total` makes a counter.
    static var metrics: [Metric<Node>] {
        var all: [Metric<Node>] = [
            Metric("prodha_can_produce", "1 if this peer may produce now.") {
                $0.visibleObstacle(at: Clock.now()) == nil
            },
            Metric("prodha_is_leader", "1 if this peer leads its group.", \.isLeader),
            Metric("prodha_has_leader", "1 if this peer knows a leader.") { $0.replica.raft.leader != nil },
            Metric("prodha_ready", "1 if this peer could take over, or go on leading.") {
                $0.obstacleToReadiness == nil
            },
            Metric("prodha_check_failed", "1 if the check has a finding.") { CheckGauges(facts: $0.facts()) },
            Metric("prodha_lease_remaining_seconds", "Remaining time of the lease; 0 without one.") {
                if case .held(let rest) = $0.replica.raft.lease(at: Clock.now()) { rest } else { Duration.zero }
            },
            Metric("prodha_in_maintenance", "1 if this peer is in maintenance.") { $0.replica.isInMaintenance($0.id) },
            Metric("prodha_regions_in_conflict", "1 if this active region conflicts with another activation.") {
                $0.replica.regions.isContested($0.replica.state.region)
            },
            Metric("prodha_regions_heard", "Other regions heard in the last 3 s.") { $0.regionsHeard(at: Clock.now()) },
            Metric("prodha_regions_configured", "Other regions.", \.replica.regions.others.count),
            Metric("prodha_head_block_num", "The last committed block.") { $0.replica.state.head?.block.number ?? 0 },
            Metric("prodha_missed_slots_total", "Slots of this group without a block in the chain.", \.missedSlots),
            Metric(
                "prodha_missed_turns_total", "Whole turns without a block in the chain.",
                \.missedSlots.ledger.missedTurns),
            Metric("prodha_links_up", "Established links to other peers.", \.linkedPeers),
            Metric("prodha_links_configured", "Other peers of the group.", \.others.count),
            Metric("prodha_http_wrong_tokens_total", "Requests with a wrong token.", \.wrongTokens.count),
        ]
        all += group(
            \.certificates,
            Metric("prodha_peers_certificate_expiry_timestamp_seconds", "Expiry in Unix time.") {
                $0.expiry(for: .peers)
            },
            Metric("prodha_api_certificate_expiry_timestamp_seconds", "Expiry in Unix time.") { $0.expiry(for: .api) })
        all += group(
            \.replica.state.region,
            Metric("prodha_region_active", "1 if the region is active.") { $0.activity == .active },
            Metric("prodha_region_paused", "1 if production is paused.", \.isPaused),
            Metric("prodha_region_epoch", "The epoch of the region's state.", \.epoch),
            Metric("prodha_region_activated_epoch", "The epoch of the last activation, or 0.", \.activatedEpoch),
            Metric("prodha_region_switch_open", "1 during a switch between regions.") { $0.openSwitch != nil })
        all += group(
            \.replica.raft,
            Metric("prodha_raft_term", "The current term.", \.term),
            Metric("prodha_raft_commit_index", "The index of the last committed entry.", \.commitIndex),
            Metric("prodha_raft_last_index", "The index of the last entry.", \.lastIndex),
            Metric("prodha_raft_base_index", "The index of the last compacted entry.", \.baseIndex),
            Metric("prodha_raft_votes", "1 if this peer is a voter.", \.isVoter),
            Metric("prodha_store_blocked", "1 if the disk accepts no writes.", \.storageIsBlocked))
        all += group(
            \.counters,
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
            Metric("prodha_snapshots_installed_total", "Snapshots received from a leader.", \.snapshotsInstalled),
            Metric("prodha_http_requests_total", "Requests served.", \.requests))
        all += group(
            \.store.timings,
            Metric("prodha_store_writes_total", "Transactions of the store, one sync each.", \.syncs),
            Metric("prodha_store_write_seconds_total", "Time spent in transactions of the store.", \.total),
            Metric("prodha_store_write_seconds_max", "The store's longest transaction since the start.", \.longest))
        all += group(
            \.attachment,
            Metric("prodha_nodeos_reachable", "1 if nodeos answers.", \.driver.status.isReachable),
            Metric("prodha_nodeos_well", "1 if nodeos could produce or follow.", \.isHealthy),
            Metric("prodha_nodeos_producing", "1 if nodeos was resumed.") { $0.driver.status.production == .resumed },
            Metric("prodha_nodeos_head_block_num", "The head block of nodeos.") {
                $0.driver.status.head?.blockNumber ?? 0
            },
            Metric("prodha_nodeos_distance_blocks", "The group's head minus nodeos's.") {
                $0.driver.status.distance ?? 0
            },
            Metric("prodha_nodeos_scheduled", "1 if one of nodeos.producers is in the schedule.") { $0.isScheduled },
            Metric("prodha_nodeos_signed_elsewhere_total", "The producer's blocks that the group did not commit.") {
                $0.signedElsewhere.count
            },
            Metric("prodha_signatures_given_total", "Signatures given to nodeos.") { $0.signatures?.counters.signed },
            Metric("prodha_signatures_refused_total", "Signing requests refused for any reason.") {
                $0.signatures?.counters.refused.values.reduce(0, +)
            },
            Metric("prodha_signatures_unused_total", "Signatures that appeared in no block of nodeos.") {
                $0.signatures?.counters.unused
            },
            Metric("prodha_signing_seconds", "Time from a signing request to its answer.") {
                $0.signatures == nil ? nil : $0.node.counters.signingTime
            })
        all += group(
            \.attachment?.p2p,
            Metric("prodha_p2p_links", "Established links of the p2p gate.") { $0.status.links.count(where: \.up) },
            Metric("prodha_p2p_blocks_held_total", "Blocks held back until their commit.", \.status.held),
            Metric("prodha_p2p_blocks_released_total", "Committed blocks released.", \.status.released),
            Metric("prodha_p2p_blocks_dropped_total", "Blocks from outside dropped.") {
                $0.status.dropped.values.reduce(0, +)
            },
            Metric(
                "prodha_p2p_transactions_withheld_total",
                "Queue transactions kept from other nodes to preserve their order.", \.withheldTransactions),
            Metric("prodha_p2p_turned_away_total", "Connections from outside that did not become a link.", \.turnedAway)
        )
        all += group(
            \.transactions,
            Metric("prodha_transactions_waiting", "Transactions that wait for a block.", \.tracker.waiting),
            Metric("prodha_transactions_waiting_bytes", "Size of the waiting transactions.", \.tracker.waitingBytes),
            Metric("prodha_transactions_known", "Indexed transactions of the latest blocks.", \.tracker.index.count),
            Metric("prodha_transaction_seconds", "Time from a transaction's submission to its commit.", \.commitTime))
        all += group(
            \.transactions.tracker.status,
            Metric("prodha_transactions_handed_in_total", "Transactions submitted by clients.", \.handedIn),
            Metric("prodha_transactions_committed_total", "Submitted transactions that were committed.", \.committed),
            Metric("prodha_transactions_rejected_total", "Submitted transactions that nodeos refused.", \.rejected),
            Metric("prodha_transactions_expired_total", "Submitted transactions that expired.", \.expired),
            Metric("prodha_transactions_unknown_total", "Responses that the outcome is unknown.", \.unknown),
            Metric("prodha_transactions_overloaded_total", "Transactions refused because too many wait.", \.overloaded),
            Metric("prodha_transactions_repeated_total", "Repeated submissions to nodeos.", \.repeated))
        all += group(
            \.transactions.queue,
            Metric("prodha_queue_consuming", "1 if this peer consumes the queue.") { $0.state == .consuming },
            Metric("prodha_queue_failing", "1 if this peer fails to consume the queue.") { $0.state == .failing },
            Metric("prodha_queue_waiting", "Messages that were delivered and are not done.", \.queue.waiting),
            Metric("prodha_queue_replies_lost_total", "Replies that the broker did not confirm.", \.lostReplies),
            Metric("prodha_queue_seconds", "Time from a message's delivery to the commit of its block.", \.commitTime))
        all += group(
            \.transactions.queue?.queue.counters,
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

    /// The metrics of one part of the node. They are omitted on a peer that lacks this part.
    private static func group<Part>(_ part: @escaping (Node) -> Part?, _ metrics: Metric<Part>...) -> [Metric<Node>] {
        metrics.map { metric in Metric(metric.name, metric.help) { part($0).flatMap(metric.value) } }
    }
}

/// Counted since the process started.
struct Counters {
    var blocksCommitted: UInt64 = 0
    var entriesApplied: UInt64 = 0
    var entriesRefused: UInt64 = 0
    var commitsRefused: UInt64 = 0
    var electionsWon: UInt64 = 0
    var leadershipsLost: UInt64 = 0
    var leaderChanges: UInt64 = 0
    var leasesAcquired: UInt64 = 0
    var snapshots: UInt64 = 0
    var snapshotsInstalled: UInt64 = 0
    var requests: UInt64 = 0
    var signingTime = Histogram(bounds: [0.00005, 0.0001, 0.0002, 0.0005, 0.001, 0.002, 0.005, 0.01, 0.05, 0.25])
    var commitTime = Histogram(bounds: [0.0005, 0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1])

}
