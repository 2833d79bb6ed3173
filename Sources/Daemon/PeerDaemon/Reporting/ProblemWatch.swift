// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import Gate
import Guard
import Logging
import Raft
import RegionRules
import ReplicatedState
import Transport
import Vocabulary

/// Looks for the problems that belong to no other part of the peer.
final class ProblemWatch {
    private let group: any Group
    private let attachment: NodeosAttachment?
    private var lastNodeosText = ""
    private var silences: SilenceRecord

    init(_ group: any Group, attachment: NodeosAttachment?) {
        self.group = group
        self.attachment = attachment
        silences = SilenceRecord(restoring: group.events.earlier)
    }

    // MARK: - nodeos

    func nodeosChanged(to status: NodeosStatus) {
        // After each block, nodeos is behind for some milliseconds.
        switch status.condition {
        case .behind, .diverged: break
        case .well where status.distance != 0 && group.replica.options.producers == .sole: break
        case .well, .unreachable, .wrongChain, .unsupported: announceNodeos(status)
        }
    }

    private func announceNodeos(_ status: NodeosStatus) {
        guard status.logText != lastNodeosText else { return }
        lastNodeosText = status.logText
        group.announce(
            .nodeos, "nodeos \(lastNodeosText)",
            ["condition": .string(status.condition.name.rawValue), "production": .string(status.production.rawValue)])
    }

    func logHindrancesOfGuard(at now: Instant) {
        guard let attachment else { return }
        let producers = attachment.nodeosGuard.unexpectedProducersText(attachment.facts)
        if case .holds = group.problems.update(.unexpectedProducers, holds: producers != nil, at: now), let producers {
            group.announce(.nodeos, producers, level: .error)
        }
        if let obstacle = attachment.nodeosGuard.obstacleToStarting(attachment.facts), obstacle.isLasting {
            group.problems.log(.startHindered, at: now, obstacle.text)
        }
    }

    func logUnhealthyNodeos() {
        if let attachment, !attachment.isHealthy { announceNodeos(attachment.status) }
    }

    // MARK: - The disk and the certificates

    func logLastingProblems(at now: Instant) {
        guard group.replica.raft.isBacklogged else { return }
        group.problems.log(
            .diskBacklog, at: now,
            "the disk does not finish its writes, so this peer takes no part in the group; check the disk")
    }

    func logExpiry(of certificates: OwnCertificates, at now: Instant) {
        for (use, warning) in certificates.warnings(atUnixSeconds: Clock.unixMilliseconds() / 1000) {
            group.problems.log(.certificate(use), at: now, warning)
        }
    }

    // MARK: - The group

    /// The leader logs a standstill. Without a leader, every peer does.
    func logStandstill(at now: Instant) {
        let reason = group.visibleObstacle(with: attachment, at: now)
        switch group.problems.update(.standstill, holds: reason.map { $0.outlook != .intended } ?? false, at: now) {
        case .holds(let length):
            guard let reason else { break }
            if group.replica.raft.leader == nil, group.replica.state.groupID != nil { group.links?.askWhetherRemoved() }
            let links = group.replica.raft.leader == nil || reason == .noQuorum ? linkProblems : []
            group.logger.warning(
                "nobody has been able to produce for \(length.components.seconds) s: \(([reason.message] + links).joined(separator: " "))",
                metadata: ["reason": "\(reason.rawValue)"])
        case .ended(let length):
            group.logger.notice("the standstill is over", metadata: ["seconds": "\(length.components.seconds)"])
        case nil: break
        }
    }

    func recordSilentRegions(at now: Instant) {
        for region in group.replica.regions.others {
            let change: (event: Announcement, at: UTCInstant)? = silences.update(
                region, silence: group.replica.regions.heard[region].map { now - $0.at },
                uptime: now - group.settings.startedAt, at: Clock.unixMilliseconds())
            if let change { group.events.record(change.event, at: change.at) }
        }
    }

    /// A sentence for each peer without a link.
    private var linkProblems: [String] {
        group.others.sorted().filter { !group.isLinked(to: $0) }.map { peer in
            let link = group.links?.links[peer]
            return "Peer \(peer) is not linked: \(link?.lastRefusal ?? link?.lastFailure ?? "it has not called yet")."
        }
    }

    /// If the round trip to a quorum exceeds the shortest election timeout, candidates restart before their votes
    /// arrive, and no leader lasts. Only longer timeouts help, so the warning suggests values.
    func warnOfDistantPeers(at now: Instant) {
        let shortest = group.settings.raft.electionTimeout.lowerBound
        guard group.replica.raft.leader == nil,
            let roundTrip = group.others.compactMap({ group.links?.links[$0]?.roundTrip }).reachingQuorum(
                of: group.quorum),
            roundTrip >= shortest
        else { return }
        let time = roundTrip.inMilliseconds
        let advice = advisedTimings(roundTrip: time)
        group.problems.log(
            .distantPeers, at: now,
            """
            no peer leads, and a round trip to a quorum takes \(Int(time)) ms, longer than the shortest election timer of \
            \(Int(shortest.inMilliseconds)) ms: write "election_timeout_lower_bound_ms": \(advice.election) and \
            "leadership_expiry_ms": \(advice.lease), or more, into the file of every peer
            """)
    }
}
