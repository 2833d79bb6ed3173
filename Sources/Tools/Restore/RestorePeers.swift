// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Checks
import CommandKit
import Configuration
import Operations
import Setup
import Vocabulary

/// The peers that `prodha reinit` and `prodha snapshot` can ask for snapshots and block ids, by their distance from this machine.
struct RestorePeers {
    /// A busy nodeos falls behind for a moment, which is no reason to restore it, nor to do without it.
    static let settleTime = Duration.seconds(10)

    struct Member {
        var peer: RestoreFacts.Peer
        var id: Int
        var status: StatusDocument
        var region: RegionView
        /// No blocks are made until an operator resumes the sole producer.
        var isChainPaused: Bool

        var nodeosFault: String? { region.nodeosFault(of: status) }
        /// As `prodha status` says.
        var isReady: Bool { region.peers.contains { $0.id == id && region.isReady($0) == true } }
        var isOffTheChain: Bool { [.diverged, .wrongChain].contains(status.nodeos?.condition) }
        var isLive: Bool { status.hasLiveHead }
        var head: UInt32? { status.reachableHead }

        /// Why its nodeos could not make a snapshot of the chain. nodeos finishes one when its block is irreversible.
        var obstacleToSnapshot: String? {
            if let nodeosFault { return nodeosFault }
            if isChainPaused {
                return "production is paused, so a snapshot would not become irreversible before prodha resume"
            }
            return isLive ? nil : "the chain has stopped, so a snapshot would not become irreversible"
        }

        var maker: RestoreFacts.Maker? {
            guard obstacleToSnapshot == nil else { return nil }
            return .init(
                peer: peer, isProducer: status.raft.role == .leader && status.production.regionActive,
                risk: region.risk(ofRestartingNodeosOf: id))
        }
    }

    let view: ClusterView
    /// Those that answer.
    let members: [Member]
    let own: Member

    init(_ inspector: Inspector, _ configuration: Configuration) throws(CommandError) {
        let (view, id) = (inspector.clusterView(), configuration.selfID)
        let statuses: [StatusDocument] = view.statuses
        let isPaused =
            statuses.contains { $0.production.regionActive && $0.production.paused }
            && !statuses.isAmongOthers
        self.view = view
        members = view.regions.flatMap { region in
            region.peers.compactMap { peer in
                guard let status = peer.status else { return nil }
                let distance = status.peer.region != configuration.regionName ? 2 : status.peer.id != id ? 1 : 0
                let name = view.regions.count > 1 ? "\(peer.name) of \(region.label)" : peer.name
                return Member(
                    peer: .init(target: peer.report.target, name: name, distance: distance), id: status.peer.id,
                    status: status, region: region, isChainPaused: isPaused)
            }
        }
        guard let own = members.first(where: { $0.peer.distance == 0 }) else {
            if view.isDenied {
                throw .denied("the peers refuse the token; run this as root (sudo), or set PRODHA_TOKEN")
            }
            throw .unreachable("peer \(id) does not answer; start it, and see prodha status")
        }
        self.own = own
    }

    /// Looks until `fault` is nil, or has lasted for `settleTime`.
    static func settled(_ inspector: Inspector, _ configuration: Configuration, fault: (Self) -> String?)
        throws(CommandError) -> Self
    {
        var last: Self?
        try Poll(timeout: settleTime).run { () throws(CommandError) -> Poll.Step<Void> in
            let sight = try Self(inspector, configuration)
            last = sight
            return .unless(fault(sight).map { "watching whether this lasts: \($0)" })
        }
        if let last { return last }
        return try Self(inspector, configuration)
    }

    /// Why no other nodeos than the leader's could make a snapshot, although one answers.
    var faultOfSpares: String? {
        let spares = members.filter { $0.peer.distance > 0 && $0.head != nil && $0.maker?.isProducer != true }
        guard spares.allSatisfy({ $0.maker == nil }) else { return nil }
        return spares.lazy.compactMap { spare in spare.nodeosFault.map { "\(spare.peer.name): \($0)" } }.first
    }

    /// A peer of this region whose nodeos is writing a snapshot. This machine's claim does not count.
    func snapshotWriter(_ inspector: Inspector) -> Member? {
        let near = members.filter { $0.peer.distance == 1 && $0.status.nodeos != nil }
        return zip(near, inspector.ask(Endpoints.snapshots, of: near.map(\.peer.target))).first { _, answer in
            let list = try? answer.get()
            return list?.creation?.running == true || list?.claimed == true
        }?.0
    }

    /// The heights at which a forced switch may have orphaned blocks of each member's region, by that member's records.
    func orphanedHeights(of asked: [Member], _ inspector: Inspector) -> [RestoreFacts.Peer: OrphanedHeights] {
        let suspects = asked.filter { $0.region.superseded != nil || $0.status.production.keptLosses != nil }
        let answers = inspector.ask(Endpoints.loss, of: suspects.map(\.peer.target))
        return Dictionary(zip(suspects, answers).map { ($0.peer, OrphanedHeights(try? $1.get().records)) }) { $1 }
    }

    /// Nil unless another region is active, and names its chain.
    var otherActiveRegion: (name: String, chainID: String)? {
        let asked = members.filter { $0.peer.distance == 2 && $0.status.production.regionActive && isAuthority($0) }
            .compactMap { member in member.status.production.chainID.map { (member.region.label, $0) } }
        return asked.first ?? Facts(own.status, others: [], now: .now).activeRegion
    }

    func isAuthority(_ member: Member) -> Bool { member.region.name == view.continuingRegion?.name }

    var chainHeight: UInt32 { view.chainHeight(besides: own.status) }

    /// See `RestoreFacts.abandonedFinalBranch`.
    func abandonedFinalBranch(withStoredOrphans hasStoredOrphans: Bool) -> FinalBranch? {
        own.region.facts?.finalBranch(withStoredOrphans: hasStoredOrphans).flatMap {
            $0.isAbandoned && $0.regions.contains(own.status.peer.region) ? $0 : nil
        }
    }

    /// Finds a peer by its id, `REGION/ID`, address or host. This machine's region comes first.
    func member(named name: String) -> Member? {
        let name = PeerName(name)
        return members.first { $0.region.peer(named: name) == $0.id }
    }

    /// - Parameter outside: a nodeos that the operator trusts.
    func testimonies(at number: UInt32, _ inspector: Inspector, outside: ServiceURL?) -> [RestoreFacts.Testimony] {
        let answers = inspector.ask(Endpoints.blockID, query: "num=\(number)", of: members.map(\.peer.target))
        let ofPeers = zip(members, answers).flatMap { member, answer -> [RestoreFacts.Testimony] in
            guard let ids = try? answer.get() else { return [] }
            // The log of a superseded region has orphaned blocks, and other producers may have dropped any block.
            let inLog: String? = isAuthority(member) && !view.statuses.isAmongOthers ? ids.inLog : nil
            return [(inLog, false), (member.peer.distance > 0 ? ids.inNodeos : nil, true)].compactMap {
                text, isFromNodeos in
                text.flatMap { BlockID(hex: $0) }.map {
                    .init(id: $0, isFromNodeos: isFromNodeos, isAuthority: isAuthority(member))
                }
            }
        }
        let ofOutside = outside.flatMap { RunningNodeos.irreversibleBlock(number, at: $0) }
        return ofPeers + (ofOutside.map { [.init(id: $0, isFromNodeos: true)] } ?? [])
    }
}
