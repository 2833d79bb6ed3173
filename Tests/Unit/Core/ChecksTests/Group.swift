// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Operations
import Vocabulary

@testable import StatusFixtures

/// Three peers among other producers, with Savanna, whose every check applies and passes. Peer 2 leads.
struct Group: Sendable {
    static let finalizerKey = "PUB_BLS_82P3oM1u0IEv64u9i4vSzvg1"

    /// The statuses of peers 1 to 3, in that order.
    var peers: [StatusDocument] = [PeerFixture.follower(1), .leader(), .follower(3)].map(Self.healthy)
    var silent: Set<Int> = []
    var silence = PeerFailure.refused
    /// The peers are known by host names of 30 characters.
    var hasLongNames = false

    static func longName(of peer: Int) -> String { "bp\(peer).frankfurt.producer.example" }

    init(_ change: (inout Group) -> Void = { _ in }) { change(&self) }

    static func inDays(_ days: Int64) -> UTCInstant {
        UTCInstant(unixMilliseconds: PeerFixture.now + days * 86_400_000)
    }

    private static func healthy(_ fixture: PeerFixture) -> StatusDocument {
        var status = fixture.status
        status.peer.certificates = [.init(use: "peers", subject: "/CN=east-\(fixture.id)", expiresAt: inDays(300))]
        var nodeos = StatusDocument.Nodeos(
            http: "http://127.0.0.1:8888", reachable: true, production: fixture.can ? "resumed" : "paused")
        nodeos.head = BlockReference(blockNum: 412_345_678, blockID: "18")
        (nodeos.lastIrreversibleBlockNum, nodeos.scheduled) = (412_345_676, true)
        nodeos.signer = .init(publicKeys: ["EOS6MRy"])
        nodeos.p2p = .init()
        nodeos.finalizerActivation = .init(
            finalizerKey: "PUB_BLS_\(fixture.id)", state: fixture.can ? .active : .waiting)
        nodeos.finalizers =
            fixture.can
            ? [.init(publicKey: finalizerKey, lastVoteBlockNum: 412_345_678, lastVoteMS: 90, shared: false)] : []
        (status.nodeos, status.production.control) = (nodeos, .nodeos)
        var chain = StatusDocument.Chain()
        (chain.version, chain.blockLists, chain.nodeID) = ("v1.2.2", "5e8f", "node\(fixture.id)")
        (chain.headAgeMS, chain.irreversibleAgeMS, chain.nextTurnInMS) = (310, 500, 13_500)
        (chain.amongOthers, chain.expectsLinks, chain.linkedNodes) = (true, true, ["node1", "node2", "outside"])
        (chain.linksPastGate, chain.unregistered, chain.finalizerRegistered, chain.blocksWithoutVotes) = (
            [], [], true, 0
        )
        chain.turns = turns(kept: 12, 11)
        chain.roundMS = 126_000
        chain.signerTest = .init(problem: nil)
        chain.activationTest = .init(account: "bp", permission: "finkeys", obstacle: nil)
        chain.productionTest = .init()
        chain.productionTest?.proved = true
        chain.authorities = [.init(producer: "bp", stage: "active", threshold: 1, weight: 1, missingKeys: [])]
        chain.activeFinalizers = [.init(producer: "bp", publicKey: finalizerKey, blocksSinceVote: nil)]
        var evidence = StatusDocument.Evidence(service: "prodha@\(fixture.id)")
        (evidence.chain, evidence.files, evidence.clockOffsetMS) = (chain, .init(), 3)
        evidence.disk = .init(freeBytes: 500 << 30, totalBytes: 1000 << 30, path: "/var/lib/prodha")
        (evidence.file, evidence.services) = ("/etc/prodha/group.yaml", [])
        evidence.writeMS = 2
        evidence.stopLimit = StopLimit(unit: "nodeos", timeoutMS: 90_000)
        status.evidence = evidence
        return status
    }

    /// Turns of twelve blocks, a round apart.
    static func turns(kept: Int..., roundsAgo: Int = 0) -> [StatusDocument.Turn] {
        kept.enumerated().map { index, count in
            let age = Int64(kept.count - index + roundsAgo) * 126_000
            return .init(at: UTCInstant(unixMilliseconds: PeerFixture.now - age), slots: 12, made: 12, kept: count)
        }
    }

    /// The chain of peer 1.
    var chain: StatusDocument.Chain {
        get { peers[0].evidence.chain ?? .init() }
        set { peers[0].evidence.chain = newValue }
    }

    mutating func everywhere(_ change: (inout StatusDocument) -> Void) {
        for index in peers.indices { change(&peers[index]) }
    }

    mutating func beforeSavanna(irreversibleAge: Milliseconds) {
        everywhere {
            $0.evidence.chain?.activeFinalizers = nil
            $0.evidence.chain?.irreversibleAgeMS = irreversibleAge
        }
    }

    mutating func cut(_ one: Int, _ other: Int) {
        everywhere { status in
            for index in status.peers.indices where Set([status.peer.id, status.peers[index].id]) == [one, other] {
                status.peers[index].connected = false
            }
        }
    }

    /// The machine dies, and the others lose their links to it and to its gate.
    mutating func kill(_ id: Int) {
        silent.insert(id)
        for other in 1...3 where other != id {
            cut(id, other)
            unlink(other, from: "10.0.0.\(id):9876")
        }
    }

    mutating func unlink(_ id: Int, from address: String) {
        var entry = StatusDocument.P2P.Peer(address: address)
        entry.failures = 2
        peers[id - 1].nodeos?.p2p?.peers.append(entry)
    }

    /// Peer 1's nodeos does not answer meanwhile.
    mutating func writeSnapshot(forMinutes minutes: Int64) {
        var snapshots = StatusDocument.Snapshots(count: 0, newest: nil)
        snapshots.writingSince = UTCInstant(unixMilliseconds: PeerFixture.now - minutes * 60_000)
        peers[0].evidence.snapshots = snapshots
        peers[0].nodeos?.reachable = false
        peers[0].nodeos?.condition = .unreachable
    }

    /// On peer 1, until now.
    mutating func failSnapshots(forHours hours: Int64, refused: Bool) {
        var snapshots = StatusDocument.Snapshots(count: 0, newest: nil)
        snapshots.failure = SnapshotFailure(
            problem: "no room", refused: refused,
            since: UTCInstant(unixMilliseconds: PeerFixture.now - hours * 3_600_000),
            at: Self.inDays(0))
        peers[0].evidence.snapshots = snapshots
    }

    mutating func loseLeader(_ id: Int) {
        (peers[id - 1].raft.leaderID, peers[id - 1].production.reason) = (-1, .noLeader)
        peers[id - 1].evidence.inQuorum = false
    }

    var view: ClusterView {
        StatusFixtures.view(
            peers.map { status in
                var report = missing(status.peer.id)
                report.outcome = .failure(silence)
                if hasLongNames {
                    report.target.api?.endpoint = HostPort(host: Self.longName(of: status.peer.id), port: 9988)
                }
                guard !silent.contains(status.peer.id) else { return report }
                report.outcome = .success(PeerAnswer(status: status, at: Self.inDays(0), roundTrip: 1))
                return report
            })
    }

    var findings: [Finding] { view.regions[0].findings }
    var status: String { view.status(width: 80) }
    func doctor(width: Int = 200) -> String { view.doctor(width: width) }
}

extension ClusterView {
    func status(width: Int) -> String { Report<ClusterView>(format: .table, width: width).text(self) }
    func doctor(width: Int) -> String { Report<Examination>(format: .table, width: width).text(Examination(self)) }
}
