// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Operations
import Vocabulary

@testable import StatusFixtures

/// Three peers among other producers, with Savanna, whose every check applies and passes. Peer 2 leads.
struct Group: Sendable {
    /// The statuses of peers 1 to 3, in that order.
    var peers: [StatusDocument] = [PeerFixture.follower(1), .leader(), .follower(3)].map(\.withNodeos)
    var silent: Set<Int> = []
    var silence = PeerFailure.refused
    /// The peers are known by host names of 30 characters.
    var hasLongNames = false

    static func longName(of peer: Int) -> String { "bp\(peer).frankfurt.producer.example" }

    init(_ change: (inout Group) -> Void = { _ in }) { change(&self) }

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
            at: PeerFixture.inDays(0))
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
                report.outcome = .success(PeerAnswer(status: status, at: PeerFixture.inDays(0), roundTrip: 1))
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
