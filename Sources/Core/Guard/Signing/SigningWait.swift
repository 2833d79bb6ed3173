// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft

/// Decides how long a signing request waits for the permit before it is refused.
struct SigningWait: Sendable {
    /// nodeos waits for `keosd-provider-timeout`, which should be at least 300 ms.
    static let usualLimit = Duration.milliseconds(200)
    /// The limit during a commit: less than the timeout that `setup` writes, and than that of the calls to nodeos, which
    /// answers none meanwhile.
    static let usualCommitLimit = Duration.milliseconds(800)
    /// If a request waits and is then refused, later requests do not wait until this long after its start. Some
    /// versions of nodeos repeat a refused request at once and answer other calls only in between, and the gate may be
    /// waiting for such an answer. Shorter than a slot, because Spring asks once in a slot.
    static let usualCooldown = Duration.milliseconds(400)
    /// How often a waiting request is checked again, apart from known changes. No event reports that a lease is valid
    /// again.
    static let recheckInterval = Duration.milliseconds(10)
    /// A production test holds its refusal back so long, to see that nodeos waits. By default it gives up after 5 ms.
    static let testDelay = Duration.milliseconds(20)

    struct Request: Sendable {
        let startedAt: Instant
        /// The end of its waiting time, unless a commit is in progress.
        fileprivate let until: Instant
    }

    var commitWait = CommitWait(longest: usualCommitLimit)
    private let limit: Duration
    private let cooldown: Duration
    private var waitsAgainAt: Instant?

    init(limit: Duration = usualLimit, cooldown: Duration = usualCooldown) {
        self.limit = limit
        self.cooldown = cooldown
    }

    func begin(at now: Instant) -> Request {
        Request(startedAt: now, until: now < waitsAgainAt ?? now ? now : now + limit)
    }

    /// When a request that the permit has refused is decided again; nil if the refusal is final.
    /// - Parameter isCommitting: the group is committing a block of this peer.
    func nextCheck(
        of request: Request, after refusal: SignaturePermit.Refusal, isCommitting: Bool, at now: Instant
    ) -> Instant? {
        guard refusal != .mayNotProduce(.productionTest) else {
            return now < request.startedAt + Self.testDelay ? request.startedAt + Self.testDelay : nil
        }
        let until = end(of: request, after: refusal, isCommitting: isCommitting)
        return refusal.isTransient && now < until ? min(now + Self.recheckInterval, until) : nil
    }

    private func end(of request: Request, after refusal: SignaturePermit.Refusal, isCommitting: Bool) -> Instant {
        // Leap cannot confirm its head while it waits.
        guard refusal != .unconfirmedHead, isCommitting else { return request.until }
        return max(request.until, request.startedAt + commitWait.limit)
    }

    mutating func refusedAfterWaiting(_ request: Request) { waitsAgainAt = request.startedAt + cooldown }
}
