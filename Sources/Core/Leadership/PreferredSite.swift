// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import ReplicatedState
import Vocabulary

/// Returns leadership to `preferred_site` once a peer of that site has been able to lead for `delay`.
public struct PreferredSite: Sendable {
    /// Two returns are at least this many delays apart, so that a flapping site does not cause constant transfers.
    static let pause = 10

    public let site: String
    let delay: Duration
    private var ableSince: [PeerID: HeldSince] = [:]

    public init(_ site: String, delay: Duration) {
        self.site = site
        self.delay = delay
    }

    /// The record of a return, by which `mayReturn` recognizes it in the history.
    /// - Parameter wall: in milliseconds since 1970.
    public func act(of leader: PeerID, term: Term, at wall: Int64) -> OperatorAct {
        OperatorAct(
            .preferredSite, number: term, from: "peer \(leader)",
            reason: "leadership belongs to site \(site)", at: wall)
    }

    /// Call this regularly.
    /// - Parameter able: the peers that could take over now.
    /// - Returns: the peers that have been able to for the whole delay.
    mutating func settled(among able: Set<PeerID>, at now: Instant) -> Set<PeerID> {
        ableSince = ableSince.filter { able.contains($0.key) }
        for peer in able { ableSince[peer, default: HeldSince()].observe(true, at: now) }
        return Set(ableSince.filter { $0.value.hasHeld(for: delay, at: now) }.keys)
    }

    /// Whether the last return is long enough ago. The history is replicated, so it includes returns by other leaders.
    /// - Parameter wall: in milliseconds since 1970.
    func mayReturn(after history: History, at wall: Int64) -> Bool {
        let last = history.items.last { $0.act?.automaticChange == .preferredSite }
        guard let at = last?.at else { return true }
        return Duration.milliseconds(wall - at) >= delay * Self.pause
    }
}
