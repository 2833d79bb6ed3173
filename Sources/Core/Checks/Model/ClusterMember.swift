// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

/// The place of one answering peer in a `ClusterView`. It stores no verdict: each property asks the view.
package struct ClusterMember: Sendable {
    package let cluster: ClusterView
    package let region: RegionView
    package let peer: PeerView
    package let status: StatusDocument

    package var id: Int { status.peer.id }
    package var target: PeerTarget { peer.report.target }
    /// With its region, if there are several.
    package var name: String { cluster.name(of: peer, in: region) }
    /// The other peers that answer, in all regions.
    package var others: [ClusterMember] { cluster.members.filter { !$0.status.isSamePeer(as: status) } }

    package func sharesRegion(with other: ClusterMember) -> Bool { status.peer.region == other.status.peer.region }
}

extension ClusterView {
    /// The peers that answer.
    package var members: [ClusterMember] {
        regions.flatMap { region in
            region.peers.compactMap { peer in
                peer.status.map { ClusterMember(cluster: self, region: region, peer: peer, status: $0) }
            }
        }
    }

    package func name(of peer: PeerView, in region: RegionView) -> String {
        regions.count > 1 ? "\(peer.name) of \(region.label)" : peer.name
    }
}

// MARK: - Health

extension ClusterMember {
    package var isReady: Bool { region.isReady(peer) == true }
    package var nodeosFault: String? { region.nodeosFault(of: status) }
    package var isOffTheChain: Bool { [.diverged, .wrongChain].contains(status.nodeos?.condition) }

    /// Why this peer could not produce, apart from maintenance and from what follows from another peer's fault.
    package var ownFault: String? {
        region.faults(of: id).first(where: \.isOwn)?.sentence ?? (status.nodeos == nil ? nil : nodeosFault)
    }

    /// Its last production test has failed. That can be repeated only after a maintenance.
    package var failedTest: String? {
        region.findings.first { $0.peer == id && $0.severity >= .fault && $0.check == .productionTest }
            .flatMap { $0.isOwn ? $0.sentence : nil }
    }

    /// Each key of its gate has made a test signature.
    package var hasSigned: Bool { status.evidence.chain?.signerTest.map { $0.problem == nil } ?? false }

    /// The height that its nodeos must reach; see `ClusterView.chainHeight`.
    package var chainHeight: UInt32 { cluster.chainHeight(besides: status) }

    /// Its region has continued the chain.
    package var isAuthority: Bool { region.name == cluster.continuingRegion?.name }
}

// MARK: - Work on its machine

extension ClusterMember {
    package var isInMaintenance: Bool { region.maintenance.contains { $0.peer == id } }
    /// Nil without a maintenance, and if an operator has begun it.
    package var maintenancePurpose: MaintenancePurpose? {
        region.maintenance.first { $0.peer == id }.flatMap(MaintenancePurpose.init)
    }
    package var othersInMaintenance: [Int] { region.maintenance.map(\.peer).filter { $0 != id } }

    private var otherLeader: StatusDocument? { region.peers.first { $0.isLeader && $0.id != id }?.status }

    /// Another peer leads, and has a nodeos unless this one has none either.
    package var isRelieved: Bool { otherLeader.map { $0.nodeos != nil || status.nodeos == nil } ?? false }

    /// Why blocks or votes could be lost without this peer and its nodeos.
    package var riskOfRestart: String? { region.risk(ofRestarting: id) }

    /// The same for the peer alone: the group needs its vote, or a switch is under way.
    package var riskOfRestartingPeer: String? {
        region.openSwitch == nil ? region.facts?.lackOfQuorum(without: [id]) : riskOfRestart
    }

    /// Another nodeos will have its production test in one of the next turns.
    package var expectsTest: Bool { region.expectsProductionTest(besides: id) }

    /// The leader is still to replace the finalizer key with which this nodeos votes.
    package var awaitsFinalizerKey: Bool { nodeosFault == nil && otherLeader.map(status.votes) == true }

    /// `prodha snapshot` has asked nodeos for one, and has not ended. It may be waiting for a chain that has stopped.
    package var hasUnfinishedSnapshot: Bool { status.nodeos != nil && status.evidence.snapshots?.writingSince != nil }

    /// Why its nodeos could not make a snapshot of the chain. nodeos finishes one when its block is irreversible.
    package var obstacleToSnapshot: String? {
        if let nodeosFault { return nodeosFault }
        let statuses: [StatusDocument] = cluster.statuses
        if statuses.contains(where: { $0.production.regionActive && $0.production.paused }), !statuses.isAmongOthers {
            return "production is paused, so a snapshot would not become irreversible before prodha resume"
        }
        return status.hasLiveHead ? nil : "the chain has stopped, so a snapshot would not become irreversible"
    }
}
