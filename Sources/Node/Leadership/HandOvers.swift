// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import Leadership
import ProducerHA
import Raft

// Gives `HandOverPolicy` its facts, and carries out its decisions.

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

extension Node {
    /// Must be called after anything that may have given a leader a reason to hand over.
    func considerHandOver(at now: Instant) {
        guard isLeader else { return }
        let isOverdue = attachment?.isBlockOverdue ?? false
        var facts = HandOverPolicy.Facts(wallClock: Clock.unixMilliseconds())
        facts.isHandingOver = isHandingOver
        facts.hasNodeos = attachment != nil
        facts.hasNodeosFault = (isOverdue || attachment?.isHealthy == false) && !survivors.holdsProof
        facts.isInTurn = handOverPolicy.preferredSite != nil && turnEndsIn ?? .zero != .zero
        switch handOverPolicy.decide(replica, facts, at: now) {
        case nil: break
        case .stayInMaintenance:
            logger.warning("is in maintenance and leads nevertheless: no other peer could take over")
        case .handOver(let successor, .nodeos):
            guard let attachment else { return }
            let fault = attachment.faultText(isOverdue: isOverdue)
            logger.warning("hands leadership to peer \(successor), whose nodeos is well: \(fault)")
            departures.intend(fault, at: now)
            handOver(to: successor, after: attachment.drain(hangs: isOverdue))
        case .handOver(let successor, .file):
            logger.notice("may not produce, since its file says false: hands leadership to peer \(successor)")
            departures.intend("its file says is_active_raft_cluster: false", at: now)
            handOver(to: successor)
        case .handOver(let successor, .maintenance):
            logger.notice("is in maintenance: hands leadership to peer \(successor)")
            departures.intend("it is in maintenance", at: now)
            handOver(to: successor)
        case .handOver(let successor, .preferredSite):
            guard let home = handOverPolicy.preferredSite else { return }
            logger.notice("leadership returns to site \(home.site): peer \(successor) takes over")
            _ = transfer(to: successor, home.act(of: id, term: replica.raft.term, at: facts.wallClock))
        }
    }

    func watchPreferredSite(at now: Instant) {
        guard let home = handOverPolicy.preferredSite?.peers(among: peers) else { return }
        handOverPolicy.watchPreferredSite(peers: home, replica, hasNodeos: attachment != nil, at: now)
    }
}

extension NodeosAttachment {
    fileprivate func faultText(isOverdue: Bool) -> String {
        if let obstacle { return obstacle.rawValue }
        if let lag { return "the local nodeos lacks \(lag) blocks of the chain" }
        if isOverdue { return "the local nodeos makes no block" }
        return lacksVotes ? "the local nodeos gets no finalizers' votes" : "the local nodeos is not well"
    }
}
