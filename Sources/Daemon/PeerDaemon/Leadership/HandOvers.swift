// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Configuration
import Gate
import Guard
import Leadership
import Logging
import Raft
import ReplicatedState
import Vocabulary

/// Gives `HandOverPolicy` its facts, and carries out its decisions.
final class HandOvers {
    /// Shorter stays are part of every takeover.
    private static let shortestReportedStay = Duration.seconds(1)

    private let group: any Group
    private let attachment: NodeosAttachment?
    private let transfers: Transfers
    private let leaders: LeaderHistory
    private var policy: HandOverPolicy
    /// The last decision, if it was to stay, and since when this leader has stayed.
    private var stay:
        (reason: HandOverPolicy.Reason, why: HandOverPolicy.Stay, facts: HandOverPolicy.Facts, since: Instant)?

    init(
        _ group: any Group, attachment: NodeosAttachment?, transfers: Transfers, leaders: LeaderHistory
    ) {
        self.group = group
        self.attachment = attachment
        self.transfers = transfers
        self.leaders = leaders
        policy = HandOverPolicy(preferredSite: PreferredSite(group.settings.atStart))
    }

    func sawOperatorChange() { policy.sawOperatorChange() }

    /// Must be called after anything that may have given a leader a reason to hand over.
    func consider(at now: Instant) {
        guard group.isLeader else { return }
        var facts = transfers.facts
        facts.termsHandedOver = leaders.departures.handedOver
        let since = stay.take()?.since ?? now
        switch policy.decide(group.replica, facts, at: now) {
        case nil: break
        case .stay(let reason, let why): stay = (reason, why, facts, since)
        case .handOver(let successor, let reason): handOver(to: successor, reason, facts, at: now)
        }
    }

    private func handOver(
        to successor: PeerID, _ reason: HandOverPolicy.Reason, _ facts: HandOverPolicy.Facts, at now: Instant
    ) {
        let cause = reason.text(facts.nodeos)
        switch reason {
        case .results:
            group.logger.warning("hands leadership to peer \(successor), which may keep more blocks: \(cause)")
        case .nodeos: group.logger.warning("hands leadership to peer \(successor), whose nodeos is healthy: \(cause)")
        case .lastResort:
            group.logger.warning("hands leadership to peer \(successor), the best one whose nodeos answers: \(cause)")
        case .failedCheck: group.logger.warning("hands leadership to peer \(successor), which is ready: \(cause)")
        case .regionStart: group.logger.notice("hands leadership to peer \(successor): \(cause)")
        case .file:
            group.logger.notice("may not produce, since its file says false: hands leadership to peer \(successor)")
        case .maintenance: group.logger.notice("is in maintenance: hands leadership to peer \(successor)")
        case .preferredSite:
            guard let home = policy.preferredSite else { return }
            group.logger.notice("leadership returns to site \(home.site): peer \(successor) takes over")
            _ = transfers.transfer(
                to: successor, home.act(of: group.id, term: group.replica.raft.term, at: facts.wallClock))
            return
        }
        leaders.intendHandOver(because: cause, isFailure: reason.isFailure || reason == .failedCheck, at: now)
        guard reason.isFailure, let attachment, let diagnosis = facts.nodeos else {
            return transfers.handOver(to: successor)
        }
        attachment.handle(.request(.handOver(to: successor, after: diagnosis)))
    }

    /// Why this peer leads although it fails.
    func explanationOfStay(at now: Instant) -> StatusDocument.Stay? {
        guard group.isLeader, let stay, stay.reason.isFailure, now - stay.since >= Self.shortestReportedStay else {
            return nil
        }
        return StatusDocument.Stay(
            stay.why, despite: stay.reason.text(stay.facts.nodeos), group.replica, region: group.settings.region,
            need: stay.facts.need)
    }

    /// Call this once a second.
    func logStay(at now: Instant) {
        if !group.isLeader { stay = nil }
        if let explanation = explanationOfStay(at: now) {
            group.problems.log(
                .leaderStays(explanation.reason.rawValue), at: now, "\(explanation.text); \(explanation.remedy)")
        } else if stay?.reason == .maintenance, stay?.why == .noSuccessor {
            group.problems.log(
                .leaderStays("maintenance"), at: now,
                "is in maintenance and leads nevertheless: no other peer could take over")
        }
    }

    /// Call this once a second.
    func watchPreferredSite(among peers: [Peer], at now: Instant) {
        guard let home = policy.preferredSite?.peers(among: peers) else { return }
        policy.watchPreferredSite(peers: home, group.replica, hasNodeos: attachment != nil, at: now)
    }
}

extension PreferredSite {
    /// Nil if no site is preferred, or if this peer is in that site.
    init?(_ configuration: Configuration) {
        guard let site = configuration.preferredSite, configuration.selfPeer?.site != site else { return nil }
        self.init(site, delay: configuration.returnHomeAfter)
    }

    /// The members in the site that are not witnesses.
    func peers(among members: [Peer]) -> Set<PeerID> {
        Set(members.filter { $0.site == site && !$0.isWitness }.map { PeerID($0.id) })
    }
}
