// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import Keys
import Operations
import Vocabulary

/// What a restart, a restore or a change of keys needs to know about this machine and its group, at one moment.
struct OwnPeerFacts {
    enum Snapshot {
        /// nodeos has the file open, and does nothing else.
        case writing
        /// `prodha snapshot` has asked for one, and has not ended. It may be waiting for a chain that has stopped.
        case unfinished
    }

    /// Those of this machine's running gate.
    var keys: [PublicKey] = []
    /// Those of each other peer that has a nodeos, by its name. None for one that does not answer.
    var othersKeys: [String: [PublicKey]] = [:]
    var isInMaintenance = false
    /// Nil if an operator has begun it.
    var maintenancePurpose: MaintenancePurpose?
    var othersInMaintenance: [Int] = []
    /// Another peer leads, and has a nodeos unless none has one.
    var isRelieved = false
    /// Why blocks or votes could be lost without this machine's peer and nodeos.
    var indispensability: String?
    /// The same for the peer alone: the group needs its vote, or a switch is under way.
    var indispensabilityOfPeer: String?
    /// The leader is still to replace the finalizer key with which this nodeos votes.
    var awaitsFinalizerKey = false
    var snapshot: Snapshot?
    /// Another nodeos will have its production test in one of the next turns.
    var expectsTest = false
    /// New after each start of nodeos: its p2p id, or its process id if there is no p2p gate to see that.
    var nodeID: String?
    /// Each of `keys` has made a test signature.
    var hasSigned = false
    /// Nil for a witness.
    var progress: CatchUp.Sighting?
    /// See `ClusterView.chainHeight`.
    var chainHeight: UInt32 = 0
    /// The group makes all blocks, and its active region answers. So no block exists beyond the group's.
    var knowsChainHead = false
    /// Why this peer could not produce, apart from maintenance and from what follows from another peer's fault.
    var fault: String?
    /// Its last production test has failed. That can be repeated only after the maintenance.
    var failedTest: String?
    var uptime = Duration.zero
}

extension OwnPeerFacts {
    /// - Parameter status: that of this machine's peer.
    init(_ status: StatusDocument, in region: RegionView, of view: ClusterView) {
        let id = status.peer.id
        self.init(keys: status.signingKeys, nodeID: status.evidence.chain?.nodeID)
        hasSigned = status.evidence.chain?.signerTest.map { $0.problem == nil } ?? false
        for other in view.regions {
            for peer in other.peers where peer.isWitness != true && (other.name != region.name || peer.id != id) {
                let name = view.regions.count > 1 ? "\(peer.name) of \(other.label)" : peer.name
                othersKeys[name] = peer.status?.signingKeys ?? []
            }
        }
        uptime = .milliseconds(status.peer.uptimeMS.value)
        let maintenance = region.maintenance.first { $0.peer == id }
        (isInMaintenance, maintenancePurpose) = (maintenance != nil, maintenance.flatMap(MaintenancePurpose.init))
        othersInMaintenance = region.maintenance.map(\.peer).filter { $0 != id }
        let leader = region.peers.first { $0.isLeader && $0.id != id }?.status
        isRelieved = leader != nil && (leader?.nodeos != nil || status.nodeos == nil)
        indispensability = region.risk(ofRestarting: id)
        indispensabilityOfPeer = region.openSwitch == nil ? region.facts?.lackOfQuorum(without: [id]) : indispensability
        expectsTest = region.expectsProductionTest(besides: id)
        failedTest = region.findings.first { $0.peer == id && $0.severity >= .fault && $0.check == .productionTest }
            .flatMap { $0.isOwn ? $0.sentence : nil }
        fault = region.faults(of: id).first(where: \.isOwn)?.sentence
        guard status.nodeos != nil else { return }
        let nodeosFault = region.nodeosFault(of: status)
        fault = fault ?? nodeosFault
        progress = CatchUp.Sighting(
            head: status.reachableHead, headAge: status.liveChain?.headAgeMS, nodeosFault: nodeosFault,
            otherFault: region.faults(of: id).first { $0.check.subject != .chainHead }?.sentence,
            forkedNode: status.liveChain?.forkedNodes?.first)
        chainHeight = view.chainHeight(besides: status)
        knowsChainHead = !view.statuses.isAmongOthers && view.hasActiveRegion
        if status.evidence.snapshots?.writingSince != nil { snapshot = .unfinished }
        awaitsFinalizerKey = nodeosFault == nil && leader.map { status.votes(untilReplacedBy: $0) } == true
    }
}

extension StatusDocument {
    fileprivate var signingKeys: [PublicKey] {
        (nodeos?.signer?.publicKeys ?? []).compactMap { try? PublicKey(text: $0) }
    }
}
