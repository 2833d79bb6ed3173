// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Checks
import Configuration
import Operations
import Vocabulary

/// A peer's status. The defaults describe a healthy follower of peer 2 in east.
struct PeerFixture {
    var id: Int
    var region = "east"
    var role = RaftRole.follower
    var term: UInt64 = 7
    var leader = 2
    var commit: UInt64 = 120
    var applied: UInt64?
    var quorum = 2
    var members = [1, 2, 3]
    /// The index of the entry that last changed the members.
    var membersIndex: UInt64 = 0
    /// Members without a vote.
    var joining: Set<Int> = []
    /// Peers that it has no link to.
    var cutOff: Set<Int> = []
    var active = true
    var epoch: Epoch = 3
    var paused = false
    var isForbiddenByFile = false
    var can = false
    var reason: CanProduceReason? = .notLeader
    var lease: Bool?
    var leaseRest: Milliseconds?
    var head: UInt32? = 1034
    var headID = "0000040a5c"
    /// Nil: the peer has applied none since it started.
    var headAge: Int64? = 400
    var uptime: Milliseconds = 93_000
    var version = "0.6.0"
    /// How far the peer's clock is ahead, in milliseconds.
    var clock: Int64 = 0
    var pause: OperatorAct?
    var maintenance: [StatusDocument.Maintenance] = []
    var leaseExpiry: Milliseconds = 750
    var nodeos: StatusDocument.Nodeos?
    /// Why the message queue cannot be consumed.
    var queueTrouble: String?
    /// The last known status of the other peers.
    var knows: [KnownStatus] = []
    /// How much later than the first answer this one arrived.
    var later: Int64 = 0
    /// Nil stands for what `active` says.
    var state: RegionActivity?
    /// Nil stands for `epoch` in an active region, and otherwise for none.
    var activatedEpoch: Epoch?
    var openSwitch: OpenSwitch?
    var lastDrill: Drill?
    var superseded: LossDocument.Superseded?
    /// The peer's view of the other regions.
    var hears: [StatusDocument.OtherRegion] = []

    static let now: Int64 = 1_790_000_000_000

    /// The leader of a producing region.
    static func leader(_ id: Int = 2, change: (inout PeerFixture) -> Void = { _ in }) -> PeerFixture {
        var fixture = PeerFixture(id: id, role: .leader, leader: id, can: true, reason: nil)
        change(&fixture)
        return fixture
    }

    static func follower(_ id: Int, change: (inout PeerFixture) -> Void = { _ in }) -> PeerFixture {
        var fixture = PeerFixture(id: id)
        change(&fixture)
        return fixture
    }

    var status: StatusDocument {
        let holdsLease = lease ?? can
        let at = Self.now + later
        return StatusDocument(
            peer: .init(
                id: id, region: region, address: "10.0.0.\(id):8988", api: "http://10.0.0.\(id):9988", version: version,
                uptimeMS: uptime, time: UTCInstant(unixMilliseconds: at + clock),
                joining: joining.contains(id)),
            raft: .init(
                role: role, term: term, leaderID: leader, commitIndex: commit, appliedIndex: applied ?? commit,
                lastIndex: commit, snapshotIndex: 0, quorumSize: quorum,
                lease: .init(held: holdsLease, remainingMS: leaseRest ?? (holdsLease ? 712 : 0), expiryMS: leaseExpiry),
                membersIndex: membersIndex),
            peers: members.filter { $0 != id }.map { other in
                .init(
                    id: other, address: "10.0.0.\(other):8988", connected: !cutOff.contains(other),
                    lastContactMS: cutOff.contains(other) ? 5200 : 13, matchIndex: nil, rttMS: 0.4,
                    state: cutOff.contains(other) ? .unreachable : .replicating,
                    joining: joining.contains(other))
            },
            production: .init(
                state: state ?? (active ? .active : .standby),
                activatedEpoch: activatedEpoch ?? (active ? epoch : .unset), switch: openSwitch,
                lastDrill: lastDrill, superseded: superseded, epoch: epoch, paused: paused, pause: pause,
                canProduce: can, reason: reason,
                head: head.map { number in
                    .init(
                        blockNum: number, blockID: headID,
                        committedAt: headAge.map { UTCInstant(unixMilliseconds: at - $0) })
                }, control: nodeos == nil ? .external : .nodeos),
            maintenance: maintenance, regions: hears, nodeos: nodeos, transactions: queueTrouble.map { .failing($0) },
            evidence: evidence)
    }

    private var evidence: StatusDocument.Evidence {
        var evidence = StatusDocument.Evidence(service: "prodha@\(id)")
        evidence.file = "/etc/prodha/group.yaml"
        evidence.writeMS = 2
        evidence.takesRequests = true
        evidence.inQuorum = leader >= 0 && reason != .noQuorum
        evidence.disk = .init(freeBytes: 80 << 30, totalBytes: 100 << 30, path: "/var/lib/prodha")
        (evidence.files, evidence.forbiddenByFile) = (.init(), isForbiddenByFile)
        evidence.links = members.filter { $0 != id }.map {
            .init(peer: $0, address: cutOff.contains($0) ? nil : "10.0.0.\($0):8988")
        }
        evidence.chain = nodeos.map { nodeos in
            var chain = StatusDocument.Chain()
            chain.amongOthers = nodeos.scheduled == false
            return chain
        }
        return evidence
    }

    var report: StatusReply {
        StatusReply(
            target: PeerTarget(region: region, id: id, api: url(region, id), origin: .file),
            outcome: .success(
                PeerAnswer(
                    status: status, known: knows, at: UTCInstant(unixMilliseconds: Self.now + later), roundTrip: 1.25)))
    }
}

func url(_ region: String, _ id: Int) -> ServiceURL {
    ServiceURL(scheme: .http, endpoint: HostPort(host: region == "east" ? "10.0.0.\(id)" : "10.1.0.\(id)", port: 9988))
}

func missing(_ id: Int, _ failure: PeerFailure = .refused, region: String = "east") -> StatusReply {
    StatusReply(
        target: PeerTarget(region: region, id: id, api: url(region, id), origin: .file), outcome: .failure(failure))
}

/// A standby region whose peer 1 leads.
func standby(_ region: String) -> [StatusReply] {
    (1...3).map { id in
        PeerFixture(
            id: id, region: region, role: id == 1 ? .leader : .follower, term: 4, leader: 1, commit: 15, active: false,
            epoch: 2, reason: id == 1 ? .regionStandby : .notLeader, lease: id == 1, head: 1000, headAge: nil
        ).report
    }
}

func view(_ fixtures: PeerFixture...) -> ClusterView { ClusterView(Inspection(reports: fixtures.map(\.report))) }

/// Regions of which the fixtures say nothing hear each other.
func hearingEachOther(_ reports: [StatusReply]) -> [StatusReply] {
    let leaders = reports.compactMap(\.answer?.status).filter { $0.raft.role == .leader }
    let regions = leaders.uniqued { $0.peer.region }.map { status in
        let own = status.production
        let report = RegionReportDocument(
            region: status.peer.region, peer: status.peer.id, epoch: own.epoch, state: own.state, paused: own.paused,
            activatedEpoch: own.activatedEpoch, current: true, leaderID: status.peer.id, term: status.raft.term,
            head: own.head.map { BlockReference(blockNum: $0.blockNum, blockID: $0.blockID) })
        return StatusDocument.OtherRegion(name: status.peer.region, ageMS: 300, report: report)
    }
    return reports.map { report in
        guard var answer = report.answer, answer.status.regions.isEmpty else { return report }
        answer.status.regions = regions.filter { $0.name != answer.status.peer.region }
        return StatusReply(target: report.target, outcome: .success(answer))
    }
}

func view(_ reports: [StatusReply], quorumInFile: [String: Int] = [:]) -> ClusterView {
    ClusterView(Inspection(reports: reports, quorumInFile: quorumInFile))
}

extension StatusDocument.Transactions {
    fileprivate static func failing(_ reason: String) -> Self {
        var queue = StatusDocument.Queue()
        queue.name = "trx"
        queue.broker = "amqp://bp@10.0.0.9:5672"
        queue.ackMode = "in_block"
        queue.state = .failing
        queue.reason = reason
        var transactions = Self()
        transactions.queue = queue
        return transactions
    }
}
