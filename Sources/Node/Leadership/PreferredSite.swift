// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import ProducerHA
import Raft

/// Returns leadership to `preferred_site` once a peer of that site has been able to lead for `delay`.
struct PreferredSite {
    /// Two returns are at least this many delays apart, so that a flapping site does not cause constant transfers.
    static let pause = 10
    static let operation = "home-"

    let site: String
    let delay: Duration
    private var ableSince: [PeerID: Instant] = [:]

    /// Returns nil if no site is preferred, or if this peer is in that site.
    init?(_ configuration: Configuration) {
        guard let site = configuration.preferredSite, configuration.selfPeer?.site != site else { return nil }
        self.site = site
        delay = configuration.returnHomeAfter
    }

    /// The members in the site that are not witnesses.
    func peers(among members: [Peer]) -> Set<PeerID> {
        Set(members.filter { $0.site == site && !$0.isWitness }.map { PeerID($0.id) })
    }

    /// Call this regularly.
    /// - Parameter able: the peers that could take over now.
    /// - Returns: the peers that have been able to for the whole delay.
    mutating func settled(among able: Set<PeerID>, at now: Instant) -> Set<PeerID> {
        ableSince = ableSince.filter { able.contains($0.key) }
        for peer in able where ableSince[peer] == nil { ableSince[peer] = now }
        return Set(ableSince.filter { now - $0.value >= delay }.keys)
    }

    /// Whether the last return is long enough ago. The history is replicated, so it includes returns by other leaders.
    /// - Parameter wall: in milliseconds since 1970.
    func mayReturn(after history: History, at wall: Int64) -> Bool {
        let last = history.items.last {
            $0.act.map { $0.who == OperatorAct.prodha && $0.operation.hasPrefix(Self.operation) } ?? false
        }
        guard let at = last?.at else { return true }
        return Duration.milliseconds(wall - at) >= delay * Self.pause
    }
}

extension Node {
    func returnToPreferredSite(at now: Instant) {
        guard let preferred else { return }
        let leads = isLeader && replica.state.region.activity == .active
        // Only a leader knows the state of the other peers, so the delay restarts with each leadership.
        let able: Set<PeerID> = leads ? preferred.peers(among: peers).filter { obstacleToLeading($0) == nil } : []
        let settled = self.preferred?.settled(among: able, at: now) ?? []
        guard leads, !isHandingOver, !replica.isShuttingDown, turnEndsIn ?? .zero == .zero,
            preferred.mayReturn(after: replica.state.history, at: Clock.unixMilliseconds()),
            let successor = replica.bestSuccessor(among: settled, at: now)
        else { return }
        logger.notice("leadership returns to site \(preferred.site): peer \(successor) takes over")
        let act = OperatorAct(
            operation: "\(PreferredSite.operation)\(replica.raft.term)", who: OperatorAct.prodha,
            from: "peer \(id)",
            reason: "leadership belongs to site \(preferred.site)", at: Clock.unixMilliseconds())
        _ = transfer(to: successor, act)
    }
}
