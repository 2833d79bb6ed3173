// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// When another peer was certainly still on its link, by this peer's clock.
///
/// Rule "dated message": a message counts as sent when the last answered question on its link was asked, plus the time
/// by which the leader's stamps have advanced since. It may have waited for any time, in the network or for a frozen
/// receiver, so its arrival proves nothing. But a link keeps the order: whatever follows an answer was sent after the
/// question.
///
/// Say peers 2 and 3 are frozen for an hour, with heartbeats of leader 1 in their sockets. Meanwhile an operator lets
/// peer 1 survive alone. When they thaw, the heartbeats arrive. If those showed that peer 1 was just there, the two
/// would elect a leader without looking for a survivor, and sign its heights again.
struct Presence {
    private(set) var provedAt: Instant?
    /// The leader's last time stamp, and the earliest moment that it can stand for.
    private var lastRound: (stamp: Instant, earliest: Instant)?

    /// The peer has answered something that was sent at this moment.
    mutating func answered(askedAt: Instant, now: Instant) {
        // By both clocks, because either may have stood still in between.
        if let provedAt, now.passed(since: provedAt) <= now.passed(since: askedAt) { return }
        provedAt = askedAt
    }

    /// - Parameter drift: by how much the leader's clock may be faster.
    mutating func received(_ round: Round, drift: Double, now: Instant) {
        if let lastRound {
            let later = Double(round.sentAt.nanoseconds &- lastRound.stamp.nanoseconds) / (1 + drift)
            guard later >= 0 else { return }
            // A wrong stamp must not prove a moment that is yet to come.
            let most = Double((now - lastRound.earliest).inNanoseconds)
            answered(askedAt: lastRound.earliest + .nanoseconds(Int64(min(later, most))), now: now)
        }
        lastRound = provedAt.map { (round.sentAt, $0) }
    }
}

extension RaftCore {
    /// The latest moment at which the peer was certainly on its present link; nil without a proof.
    public func provedPresence(of peer: PeerID) -> Instant? { links[peer]?.presence.provedAt }

    /// The peers whose link is older than `limit`, and has brought no proof of their presence within it.
    public func silentLinks(for limit: Duration, at now: Instant) -> [PeerID] {
        links.filter { now.passed(since: $0.value.presence.provedAt ?? $0.value.since) > limit }.keys.sorted()
    }

    mutating func notePresence(of peer: PeerID, in message: Message, at now: Instant) {
        switch message {
        case .append(let append): links[peer]?.presence.received(append.round, drift: settings.maxClockDrift, now: now)
        case .appendResponse(let response):
            guard response.term == term, let corrected = clocks.corrected(now, since: response.sentAt) else { return }
            links[peer]?.presence.answered(askedAt: now + min(response.sentAt - corrected, .zero), now: now)
        case .preVoteRequest, .preVoteResponse, .voteRequest, .voteResponse, .installSnapshot, .timeoutNow,
            .transferRequest:
            break
        }
    }
}
