// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import NIOCore
import ProducerHA
import Raft

/// The site where leadership belongs. It returns there by itself when a peer of that site could lead and has been well for a while.
struct Home {
    /// So many times the delay passes between two returns, so that a site that comes and goes does not take leadership with it.
    static let pause = 10
    static let operation = "home-"

    let site: String
    let delay: Duration
    private var wellSince: [PeerID: Instant] = [:]

    /// Nil without a preferred site, and for its own peers: they never send leadership away.
    init?(_ configuration: Configuration) {
        guard let site = configuration.preferredSite, configuration.selfPeer?.site != site else { return nil }
        self.site = site
        delay = configuration.returnHomeAfter
    }

    /// Those that could lead there; the members of the group may change.
    func peers(among members: [Peer]) -> Set<PeerID> {
        Set(members.filter { $0.site == site && !$0.isWitness }.map { PeerID($0.id) })
    }

    /// To be called regularly.
    /// - Parameter able: those that could take over now.
    /// - Returns: those that have been able to for the whole delay.
    mutating func settled(among able: Set<PeerID>, at now: Instant) -> Set<PeerID> {
        wellSince = wellSince.filter { able.contains($0.key) }
        for peer in able where wellSince[peer] == nil { wellSince[peer] = now }
        return Set(wellSince.filter { now - $0.value >= delay }.keys)
    }

    /// Whether the last return is long enough ago. All peers know of it.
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
    func leadHome(at now: Instant) {
        guard let home else { return }
        let leads = replica.raft.role == .leader && replica.state.region.activity == .active
        // Who does not lead cannot tell how the others are, so the time begins anew.
        let able: Set<PeerID> = leads ? home.peers(among: peers).filter { obstacleToLeading($0) == nil } : []
        let settled = self.home?.settled(among: able, at: now) ?? []
        guard leads, !isHandingOver, !replica.isShuttingDown, turnEndsIn ?? .zero == .zero,
            home.mayReturn(after: replica.state.history, at: Clock.unixMilliseconds()),
            let successor = replica.bestSuccessor(among: settled, at: now)
        else { return }
        logger.notice("leadership returns to site \(home.site): peer \(successor) takes over")
        let act = OperatorAct(
            operation: "\(Home.operation)\(replica.raft.term)", who: OperatorAct.prodha,
            from: "peer \(replica.raft.id)",
            reason: "leadership belongs to site \(home.site)", at: Clock.unixMilliseconds())
        _ = transfer(to: successor, act)
    }
}
