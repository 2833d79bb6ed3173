// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import Vocabulary

/// A group after Savanna, whose peer 2 is on the machine that a command restarts. Peer 1 is the spare, and peer 3 a witness.
struct MachineFixture {
    var isWitness: Bool = false
    /// Peer 1 leads in place of peer 2.
    var isRelieved: Bool = false
    var isInMaintenance: Bool = false
    var maintenancePurpose: MaintenancePurpose?
    var isSpareInMaintenance: Bool = false
    var isSpareDown: Bool = false
    var isSpareNodeosDown: Bool = false
    /// This machine's nodeos still votes, and the leader's key is not active.
    var awaitsFinalizerKey: Bool = false
    var hasUnfinishedSnapshot: Bool = false
    var hasSigned: Bool = true
    var hasFullDisk: Bool = false
    /// Why the last production test has failed.
    var testFailure: StatusDocument.EmptySlots?
    /// The keys of this machine's gate, and of the spare's.
    var keys: [String] = []
    var keysOfSpare: [String] = []
    /// The chain is at block 30.
    var head: UInt32 = 30
    var uptime: Milliseconds = 3_600_000

    var member: ClusterMember {
        let reports: [StatusReply] = [2, 1, 3].map { id in
            var report: StatusReply = missing(id)
            if id != 1 || !isSpareDown {
                let now: UTCInstant = UTCInstant(unixMilliseconds: PeerFixture.now)
                report.outcome = .success(PeerAnswer(status: status(of: id), at: now, roundTrip: 1))
            }
            return report
        }
        guard let own = view(reports).members.first(where: { $0.id == 2 }) else { preconditionFailure("2 answers") }
        return own
    }

    private var maintenance: [StatusDocument.Maintenance] {
        let own: [(Int, String)] = isInMaintenance ? [(2, "\(maintenancePurpose?.rawValue ?? "hand")-1")] : []
        return (own + (isSpareInMaintenance ? [(1, "hand-2")] : [])).map { peer, operation in
            .init(
                peer: peer,
                act: OperatorAct(operation: operation, who: "ann", from: "", reason: "", at: PeerFixture.now))
        }
    }

    private func status(of id: Int) -> StatusDocument {
        let leader: Int = isRelieved || isWitness ? 1 : 2
        var peer: PeerFixture = id == leader ? .leader(id) : .follower(id) { $0.leader = leader }
        (peer.head, peer.maintenance) = (30, maintenance)
        if id == 2 { peer.uptime = uptime }
        if isSpareDown { peer.cutOff = [1] }
        guard id != (isWitness ? 2 : 3) else {
            var witness: StatusDocument = peer.status
            witness.peer.witness = true
            return witness
        }
        var status: StatusDocument = peer.withNodeos
        status.nodeos?.head?.blockNum = id == 2 ? head : 30
        status.nodeos?.lastIrreversibleBlockNum = 3
        status.nodeos?.signer = .init(publicKeys: id == 2 ? keys : keysOfSpare)
        if awaitsFinalizerKey, isRelieved {
            status.nodeos?.finalizerActivation?.state = .waiting
            status.nodeos?.finalizers = id == 2 ? PeerFixture.leader().withNodeos.nodeos?.finalizers ?? [] : []
        }
        if id == 1, isSpareNodeosDown {
            status.nodeos?.reachable = false
            status.nodeos?.condition = .unreachable
        }
        guard id == 2 else { return status }
        if hasFullDisk { status.evidence.nodeosDisks = [.init(freeBytes: 5 << 30, totalBytes: 100 << 30, path: "/a")] }
        if !hasSigned { status.evidence.chain?.signerTest = nil }
        status.evidence.chain?.productionTest?.proved = testFailure == nil
        status.evidence.chain?.productionTest?.failure = testFailure
        if hasUnfinishedSnapshot {
            status.evidence.snapshots = StatusDocument.Snapshots(count: 0, newest: nil)
            status.evidence.snapshots?.writingSince = UTCInstant(unixMilliseconds: PeerFixture.now)
        }
        return status
    }
}
