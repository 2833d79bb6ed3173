// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Configuration
import SwitchEngine
import Testing
import Vocabulary

@testable import Checks
@testable import Operations
@testable import StatusFixtures

/// Two regions of three peers: east produces, peer 2 leads it; west is standby, peer 1 leads it.
struct TwoRegions {
    var east: [PeerFixture]
    var west: [PeerFixture]
    /// Peers that give no status, by region and id.
    var silent: [String: [Int: PeerFailure]] = [:]

    init() {
        east = (1...3).map { id in
            var fixture = id == 2 ? PeerFixture.leader() : PeerFixture.follower(id)
            fixture.state = .active
            fixture.activatedEpoch = 3
            fixture.clock = 0
            fixture.hears = [.init(name: "west", ageMS: 300, report: report("west", epoch: 2))]
            return fixture
        }
        west = (1...3).map { id in
            PeerFixture(
                id: id, region: "west", role: id == 1 ? .leader : .follower, term: 4, leader: 1, commit: 15,
                active: false, epoch: 2, reason: id == 1 ? .regionStandby : .notLeader, lease: id == 1, head: 1000,
                headAge: nil, clock: 0, state: .standby, activatedEpoch: 0,
                hears: [.init(name: "east", ageMS: 400, report: report("east", epoch: 3))])
        }
    }

    mutating func eachOfWest(_ change: (inout PeerFixture) -> Void) {
        for index in west.indices { change(&west[index]) }
    }
    mutating func eachOfEast(_ change: (inout PeerFixture) -> Void) {
        for index in east.indices { change(&east[index]) }
    }

    var reports: [StatusReply] {
        (east + west).map { fixture in
            guard let failure = silent[fixture.region]?[fixture.id] else { return fixture.report }
            return missing(fixture.id, failure, region: fixture.region)
        }
    }

    var view: ClusterView { ClusterView(Inspection(reports: reports)) }
}

@Test func aSwitchReadsFromTheReportWhatTheStatusLacks() {
    var document = report("east", epoch: 3)
    let facts = RegionFacts(
        name: "east", epoch: 3, activity: .standby, isPaused: false, activatedEpoch: 1, head: document.head,
        openSwitch: nil)
    #expect(facts.adding(document).isHeadFinal && !facts.adding(document).isUnconfirmed)
    #expect(!facts.adding(report("east", epoch: 3, head: 1035)).isHeadFinal)
    (document.current, document.unconfirmed) = (false, true)
    #expect(!facts.adding(document).isHeadFinal && facts.adding(document).isUnconfirmed)
}

func report(_ region: String, epoch: Epoch, activated: Epoch? = nil, head: UInt32 = 1034) -> RegionReportDocument {
    RegionReportDocument(
        region: region, peer: 1, epoch: epoch, state: region == "east" || activated != nil ? .active : .standby,
        paused: false,
        activatedEpoch: activated ?? (region == "east" ? epoch : 0), current: true, leaderID: 1, term: 1,
        head: BlockReference(blockNum: head, blockID: "0000040a5c"))
}

let alice = OperatorAct(
    operation: "pause-1", who: "alice@ops-1", from: "127.0.0.1", reason: "disk swap",
    at: PeerFixture.now)

/// A problem, with its pre-flight name, its severity, and the words expected in its description and remedy.
struct Flaw: Sendable, CustomTestStringConvertible {
    var name: String
    var severity: Check.Severity
    var what: String
    var remedy: String
    var change: @Sendable (inout TwoRegions) -> Void

    var testDescription: String { "\(name): \(what)" }

    init(
        _ name: String, _ severity: Check.Severity, _ what: String, _ remedy: String,
        _ change: @escaping @Sendable (inout TwoRegions) -> Void
    ) {
        self.name = name
        self.severity = severity
        self.what = what
        self.remedy = remedy
        self.change = change
    }

    /// A refusal.
    init(_ name: String, _ what: String, _ remedy: String, _ change: @escaping @Sendable (inout TwoRegions) -> Void) {
        self.init(name, .fault, what, remedy, change)
    }
}

private func nodeos(
    _ head: UInt32, chain: String = "aca376", condition: NodeosCondition = "well", key: String? = "EOS6key"
) -> StatusDocument.Nodeos {
    var nodeos = StatusDocument.Nodeos(http: "http://127.0.0.1:8888", reachable: true, condition: condition)
    nodeos.head = BlockReference(blockNum: head, blockID: "00")
    nodeos.chainID = chain
    nodeos.signer = key.map {
        .init(publicKeys: [$0])
    }
    return nodeos
}

/// Every peer has a nodeos that stands at east's head.
private func attach(_ regions: inout TwoRegions) {
    regions.eachOfEast { $0.nodeos = nodeos(1034) }
    regions.eachOfWest { $0.nodeos = nodeos(1034) }
}

let running = OpenSwitch(
    SwitchRecord(id: "s1", kind: .planned, from: "east", to: "west", fromExpects: 3, toExpects: 2), act: alice)

let flaws: [Flaw] = [
    .init("outdated", "east runs version 0.5.0, which is older than 0.6.0", "upgrade it to 0.6.0 first") {
        $0.silent["east"] = OutdatedVersion("0.5.0").map { [1: .outdated($0), 2: silence, 3: .refused] }
    },
    .init("unreachable", "no peer of west gives a status", "bring its peers up") {
        $0.silent["west"] = [1: silence, 2: silence, 3: .refused]
    },
    .init("unreachable", "no peer of east gives a status", "where it can be reached") {
        $0.silent["east"] = [1: silence, 2: silence, 3: .refused]
    },
    .init("unreachable", "no peer of east gives a status", "--force --accept-loss") {
        $0.silent["east"] = [1: silence, 2: silence, 3: .refused]
        $0.eachOfWest { $0.hears = [.init(name: "east", ageMS: 9000, report: report("east", epoch: 3))] }
    },
    .init("denied", "the peers of west answer and refuse the token", "set PRODHA_TOKEN") {
        let denial = PeerFailure.httpError(status: 401, name: "unauthorized", message: "")
        $0.silent["west"] = [1: denial, 2: denial, 3: denial]
    },
    .init("no_leader", "no peer of west says that it leads", "prodha status") {
        $0.eachOfWest {
            $0.role = .follower
            $0.leader = -1
            $0.lease = false
        }
    },
    .init("no_leader", "no peer of east says that it leads", "prodha status") {
        $0.eachOfEast {
            $0.role = .follower
            $0.leader = -1
            $0.can = false
            $0.reason = .noLeader
        }
    },
    .init("no_quorum", "peer 1 leads west and holds no lease", "prodha status") { $0.west[0].lease = false },
    .init("no_quorum", "peer 2 leads east and holds no lease", "prodha status") {
        $0.east[1].lease = false
        $0.east[1].can = false
        $0.east[1].reason = .noQuorum
    },
    .init("few_answer", "1 of the peers of west gives a status, and its quorum is 2", "reach the APIs") {
        $0.silent["west"] = [2: silence, 3: silence]
    },
    .init("peer_missing", .warning, "west: peer 3 gives no status here (API: connection refused", "restart prodha") {
        $0.silent["west"] = [3: .refused]
    },
    .init("several_active", "2 regions are active: east and west", "--region NAME --accept-loss") {
        $0.eachOfWest {
            $0.active = true
            $0.state = .active
        }
    },
    .init("none_active", "no region is active", "--region west --accept-loss starts it") {
        $0.eachOfEast {
            $0.active = false
            $0.state = .standby
            $0.can = false
            $0.reason = .regionStandby
            if $0.role == .leader { $0.lease = true }
        }
    },
    .init(
        "switch_running", "a planned switch from east to west by alice@ops-1 at", "--resume, or undo it with --rollback"
    ) { $0.eachOfEast { $0.openSwitch = running } },
    .init("switch_running", "as the log of west has it", "--resume") { $0.eachOfWest { $0.openSwitch = running } },
    .init("paused", "west is paused by alice@ops-1", "prodha resume --region west") {
        $0.eachOfWest {
            $0.paused = true
            $0.pause = alice
        }
    },
    .init("old_paused", .warning, "east is paused by alice@ops-1", "west will produce nevertheless") {
        $0.eachOfEast {
            $0.paused = true
            $0.pause = alice
            $0.can = false
            if $0.role == .leader { $0.reason = .regionPaused }
            $0.lease = $0.role == .leader
        }
    },
    .init("no_block", "east has no block yet", "wait for its first block") {
        $0.eachOfEast { $0.head = nil }
        $0.eachOfWest { $0.head = nil }
    },
    .init("head_ahead", "west holds block 1040 and east has come to block 1034 only", "wait until east has passed") {
        $0.eachOfWest { $0.head = 1040 }
    },
    .init("configuration_differs", "they disagree about the quorum", "prodha validate --live") {
        $0.west[1].quorum = 3
    },
    .init("configuration_differs", "they disagree about the members", "prodha validate --live") {
        $0.east[0].members = [1, 2, 3, 4]
    },
    .init("peers_disagree", .warning, "they disagree about the epoch", "look again") { $0.west[1].epoch = 1 },
    .init("alarm", "both say that they lead in term 4", "stop every nodeos") {
        $0.west[1].role = .leader
        $0.west[1].leader = 2
    },
    .init("peer_behind", .warning, "east: peer 3 is 50 entries behind", "until it has caught up") {
        $0.east[2].commit = 70
    },
    .init("versions_differ", .warning, "peer 3 of west runs 0.7.0", "finish the update") {
        $0.west[2].version = "0.7.0"
    },
    .init("clocks_differ", .warning, "the clock of peer 3 of west is 400 ms ahead of that of", "synchronize") {
        $0.west[2].clock = 400
    },
    .init("clocks_differ", "the clock of peer 3 of west is 2.0 s ahead of that of", "synchronize") {
        $0.west[2].clock = 2000
    },
    .init("region_not_heard", .warning, "west has not heard east for 9.0 s", "trust their certificates") {
        $0.eachOfWest { $0.hears = [.init(name: "east", ageMS: 9000, report: report("east", epoch: 3))] }
    },
    .init("region_not_heard", .warning, "east has not heard west yet", "trust their certificates") {
        $0.eachOfEast { $0.hears = [.init(name: "west")] }
    },
    .init("region_not_listed", .warning, "the peers of west do not know of east", "list it under regions") {
        $0.eachOfWest { $0.hears = [] }
    },
    .init("no_nodeos", .note, "no nodeos is attached to west", "") { _ in },
    .init("no_nodeos", "no peer of west has a nodeos, and those of east have", "nodeos.http") {
        $0.eachOfEast { $0.nodeos = nodeos(1034) }
    },
    .init(
        "nodeos_not_ready",
        "1 nodeos of west stand ready, and the quorum is 2: peer 2's chain is 1,200 blocks behind; "
            + "peer 3's nodeos does not answer", "let them catch up"
    ) {
        attach(&$0)
        $0.eachOfEast { $0.head = 2234 }
        $0.west[0].nodeos = nodeos(2234)
        $0.west[1].nodeos = nodeos(1034)
        $0.west[2].nodeos?.reachable = false
    },
    .init("nodeos_not_ready", .warning, "west: peer 3's nodeos is on another branch", "let it catch up") {
        attach(&$0)
        $0.west[2].nodeos = nodeos(1034, condition: "diverged")
    },
    .init("chains_differ", "west has bbbb, the old region aca376", "the same chain") {
        attach(&$0)
        $0.eachOfWest { $0.nodeos = nodeos(1034, chain: "bbbb") }
    },
    .init("no_key", "peers 1, 2 and 3 of west have no producer key", "nodeos.signer") {
        attach(&$0)
        $0.eachOfWest { $0.nodeos = nodeos(1034, key: nil) }
    },
    .init("no_key", .warning, "peer 3 of west has no producer key", "nodeos.signer") {
        attach(&$0)
        $0.west[2].nodeos = nodeos(1034, key: nil)
    },
    .init("keys_differ", .warning, "west signs with EOS7other", "check that the chain takes that key") {
        attach(&$0)
        $0.eachOfWest { $0.nodeos = nodeos(1034, key: "EOS7other") }
    },
]

@Suite struct PreflightTests {
    @Test func twoHealthyRegionsPass() throws {
        let preflight = Preflight(TwoRegions().view.regions, to: "west", kind: .planned)
        #expect(preflight.findings.map(\.check.name) == ["no_nodeos"], "\(preflight.findings)")
        #expect(preflight.passes)
        #expect(
            preflight.from?.name == "east" && preflight.record(id: "").fromExpects == 3
                && preflight.from?.head?.blockNum == 1034)
        #expect(preflight.to?.name == "west" && preflight.to?.epoch == 2)
        var withNodeos = TwoRegions()
        attach(&withNodeos)
        let second = Preflight(withNodeos.view.regions, to: "west", kind: .planned)
        #expect(second.findings.isEmpty, "\(second.findings)")
    }

    @Test(arguments: flaws)
    func everyFlawIsFoundAndItsRemedyNamed(_ flaw: Flaw) throws {
        var regions = TwoRegions()
        flaw.change(&regions)
        let preflight = Preflight(regions.view.regions, to: "west", kind: .planned)
        let found = preflight.findings.filter { $0.check.name == flaw.name }
        #expect(
            found.contains {
                $0.severity == flaw.severity && $0.text.contains(flaw.what)
                    && (flaw.remedy.isEmpty || $0.remedy.contains(flaw.remedy))
            }, "\(preflight.findings)")
        #expect(preflight.passes == (flaw.severity != .fault), "\(preflight.findings)")
        // Every finding other than a note names a remedy.
        #expect(preflight.findings.allSatisfy { $0.severity == .note || !$0.remedy.isEmpty })
    }

    @Test func aStandbyRegionIsAsReadyAsThePreflightSays() throws {
        var compared = 0
        for flaw in flaws {
            var regions = TwoRegions()
            flaw.change(&regions)
            let view = regions.view
            let west = try #require(view.regions.last)
            guard let readiness = west.readiness, readiness.kind == .planned else { continue }
            // A switch only warns of a region that could not serve alone.
            let passes = Preflight(view.regions, to: "west", kind: .planned).passes
            #expect(readiness.isReady == (passes && !west.regionLosses.contains(where: \.isHarmful)), "\(flaw)")
            #expect(readiness.isReady || west.verdict == .degraded, "\(flaw): a region that is not ready is degraded")
            #expect(readiness.isReady || !west.findings.complaints.isEmpty, "\(flaw)")
            compared += 1
        }
        #expect(compared > 0)
    }

    @Test func aSwitchRefusesOnTheFaultsOnWhichActivateDoes() throws {
        let faults: [(name: String, change: (inout StatusDocument) -> Void)] = [
            ("disk_writes", { $0.evidence.diskBlocked = true }),
            ("nodeos_not_ready", { $0.nodeos?.reachable = false }),
            ("p2p_links", { $0.evidence.chain?.expectsLinks = true }),
            ("signer_failed", { $0.evidence.chain?.signerTest = .init(problem: "locked") }),
        ]
        for (name, change) in faults {
            var regions = TwoRegions()
            attach(&regions)
            var reports = regions.reports
            var answer = try #require(reports[5].answer)
            answer.status.nodeos?.p2p = .init()
            answer.status.evidence.chain = .init()
            change(&answer.status)
            reports[5].outcome = .success(answer)
            let both = view(reports).regions
            #expect(both[1].faultsBeforeActivation(takingOver: nil).count == 1 && both[1].readiness?.isReady == false)
            #expect(both[1].findings.complaints.map(\.peer) == [3])
            #expect(Preflight(both, to: "west", kind: .planned).refusals.map(\.check.name) == [name])
            let alone = view((1...3).map { missing($0, silence) } + reports[3...]).regions
            for forced in [
                Preflight(both, to: "west", kind: .planned, acceptsFaults: true),
                Preflight(alone, to: "west", kind: .forced),
            ] {
                #expect(forced.passes && forced.findings.map(\.check.name) == [name], "\(name)")
            }
        }
    }

    /// The reason of a standby peer is always `standby`, so only the signer's test shows it.
    @Test func aRegionThatCannotSignIsRefusedEvenWithItsFaultsAccepted() throws {
        var regions = TwoRegions()
        attach(&regions)
        var reports = regions.reports
        for index in 3...5 {
            var answer = try #require(reports[index].answer)
            answer.status.evidence.chain = .init()
            answer.status.evidence.chain?.signerTest = .init(problem: "locked")
            reports[index].outcome = .success(answer)
        }
        let refusals = Preflight(view(reports).regions, to: "west", kind: .planned, acceptsFaults: true).refusals
        #expect(refusals.map(\.text) == ["no signature can be made in west"])
    }

    /// West has two nodeos and a witness, and the machine of one nodeos is down.
    @Test func oneNodeosIsEnoughForAForcedSwitchOrOneThatAcceptsFaults() {
        var regions = TwoRegions()
        attach(&regions)
        regions.west[2].nodeos = nil
        regions.silent["west"] = [2: silence]
        func refusals(_ kind: SwitchKind, acceptsFaults: Bool = false) -> [Finding] {
            Preflight(regions.view.regions, to: "west", kind: kind, acceptsFaults: acceptsFaults).refusals
        }
        #expect(refusals(.planned).map { $0.remedy.contains("--accept-faults") } == [true])
        #expect(refusals(.planned, acceptsFaults: true).isEmpty, "\(refusals(.planned, acceptsFaults: true))")
        regions.silent["east"] = [1: silence, 2: silence, 3: silence]
        #expect(refusals(.forced).isEmpty, "\(refusals(.forced))")
        regions.west[0].nodeos?.reachable = false
        #expect(refusals(.forced, acceptsFaults: true).map(\.check) == [.nodeosNotReady])
    }

    @Test(arguments: [1034, 1050] as [UInt32]) func thePlanNamesAnAnnouncedBlockThatNoNodeosHas(highest: UInt32) throws
    {
        var regions = TwoRegions()
        attach(&regions)
        regions.silent["east"] = [1: silence, 2: silence, 3: silence]
        regions.west[1].nodeos?.announcedHead = .init(blockNum: 1050, by: "10.0.0.9:9876")
        regions.west[2].nodeos = nodeos(highest)
        let preflight = Preflight(regions.view.regions, to: "west", kind: .forced)
        let plan = try #require(FailoverPlan(preflight, regions.view.regions))
        #expect(preflight.passes && preflight.findings.contains { $0.check == .blocksElsewhere } == (highest == 1034))
        #expect(plan.loss.contains("10.0.0.9:9876 has announced block 1050") == (highest == 1034), "\(plan.loss)")
    }

    /// The old region's last block, 1034, is from its last turn.
    @Test func amongOtherProducersTheStandbyIsComparedWithTheChain() {
        var regions = TwoRegions()
        attach(&regions)
        regions.eachOfEast {
            $0.nodeos = nodeos(1200)
            $0.nodeos?.scheduled = false
        }
        #expect(Preflight(regions.view.regions, to: "west", kind: .planned).refusals.map(\.check) == [.nodeosNotReady])
        regions.eachOfWest { $0.nodeos = nodeos(1190) }
        let preflight = Preflight(regions.view.regions, to: "west", kind: .planned)
        #expect(preflight.passes && FailoverPlan(preflight, regions.view.regions)?.missedSlots == 0)
    }

    @Test func readinessIsDescribedInWords() throws {
        var regions = TwoRegions()
        regions.eachOfWest {
            $0.lastDrill = .init(at: PeerFixture.now - 12 * 86_400_000 - 5000, gapMS: 812)
        }
        #expect(regions.view.regions[1].readiness?.text == "ready, last drill 12 days ago: 0.8 s")
        #expect(TwoRegions().view.regions[1].readiness?.text == "ready, never rehearsed")
        #expect(TwoRegions().view.regions[0].readiness == nil, "an active region has nothing to be ready for")
        attach(&regions)
        regions.eachOfEast { $0.head = 2234 }
        regions.west[0].nodeos = nodeos(2234)
        regions.west[1].nodeos = nodeos(1034)
        regions.west[2].nodeos = nodeos(1034)
        let words = try #require(regions.view.regions[1].readiness?.text)
        #expect(words.hasPrefix("not ready: ") && words.contains("peer 2's chain is 1,200 blocks behind"), "\(words)")
        var lost = TwoRegions()
        lost.silent["east"] = [1: silence, 2: silence, 3: silence]
        #expect(lost.view.regions[1].readiness?.text == "ready for a forced switch, never rehearsed")
    }

    @Test func theActiveRegionIsNotSwitchedTo() {
        let preflight = Preflight(TwoRegions().view.regions, to: "east", kind: .planned)
        #expect(preflight.isActiveAlready && !preflight.passes)
        #expect(Preflight(TwoRegions().view.regions, to: "east", kind: .forced).isActiveAlready)
    }

    @Test func anUnknownRegionIsRefusedWithTheListOfRegions() {
        let preflight = Preflight(TwoRegions().view.regions, to: "south", kind: .planned)
        #expect(preflight.to == nil && preflight.refusals[0].text == "there is no region south; there is east and west")
        let one = view(reports(of: .follower(1), .leader(), .follower(3)))
        let alone = Preflight(one.regions, to: "east", kind: .forced)
        #expect(alone.isActiveAlready)
    }

    // MARK: - Forced

    @Test func forceIsRefusedWhileThePlannedWayIsOpen() {
        let preflight = Preflight(TwoRegions().view.regions, to: "west", kind: .forced)
        #expect(preflight.refusals.map(\.check.name) == ["reachable"])
        #expect(preflight.refusals[0].remedy.contains("prodha failover --region west"))
    }

    @Test func aForcedSwitchUsesTheLastReportsOfTheLostRegion() throws {
        var regions = TwoRegions()
        regions.silent["east"] = [1: silence, 2: silence, 3: silence]
        regions.eachOfWest {
            $0.hears = [.init(name: "east", ageMS: 7000, report: report("east", epoch: 7, head: 1050))]
        }
        let preflight = Preflight(regions.view.regions, to: "west", kind: .forced)
        #expect(preflight.passes, "\(preflight.findings)")
        #expect(preflight.from?.name == "east" && preflight.record(id: "").fromExpects == 7)
        #expect(preflight.givenUp?.known?.block.blockNum == 1050)
        #expect(preflight.givenUp?.region == "east" && preflight.givenUp?.epoch == 7)
        let known = try #require(preflight.givenUp?.known)
        #expect(known.toldBy == 1 && known.source == .beacon && known.ageMS == 7000)
        // A peer of the lost region that answers without a leader knows more, and says so itself.
        regions.silent["east"] = [1: silence, 2: silence]
        regions.east[2].head = 1051
        let asked = try #require(Preflight(regions.view.regions, to: "west", kind: .forced).givenUp?.known)
        #expect(asked.block.blockNum == 1051 && asked.toldBy == 3 && asked.source == .command && asked.ageMS == 0)
        regions.silent["east"] = [1: silence, 2: silence, 3: silence]
        regions.eachOfWest { $0.hears = [.init(name: "east")] }
        #expect(
            Preflight(regions.view.regions, to: "west", kind: .forced).givenUp == GivenUpRegion(region: "east"))
        // The first age is missing, and the log cannot store the others.
        for age in [nil, 1e18, -5] as [Double?] {
            regions.eachOfWest {
                $0.hears = [.init(name: "east", ageMS: age.map { Milliseconds($0) }, report: report("east", epoch: 7))]
            }
            let known = try #require(Preflight(regions.view.regions, to: "west", kind: .forced).givenUp?.known)
            #expect(known.ageMS.value == (age == -5 ? 0 : Double(GivenUpRegion.longestAgeMS)))
        }
    }

    private func forcedPlan(_ change: (inout TwoRegions) -> Void) throws -> FailoverPlan {
        var regions = TwoRegions()
        regions.silent["east"] = [1: silence, 2: .refused, 3: silence]
        change(&regions)
        let view = regions.view
        let preflight = Preflight(view.regions, to: "west", kind: .forced)
        #expect(preflight.passes, "\(preflight.findings)")
        return try #require(FailoverPlan(preflight, view.regions))
    }

    /// A standby region's log does not grow, so the blocks that its peers fetched from the other region count too.
    @Test func missingBlocksAreCountedFromTheRegionsHighestBlock() throws {
        let heard = report("east", epoch: 3)
        func held(_ number: UInt32) -> BlockReference { BlockReference(blockNum: number, blockID: "00") }
        let none = try forcedPlan { $0.eachOfWest { $0.hears = [.init(name: "east", ageMS: 7000, report: heard)] } }
        #expect(
            none.loss.hasPrefix(
                "34 blocks of east, and any after 1034, its last known one; the highest in west is 1000, the end of its log"
            ), "\(none.loss)")
        let most = try forcedPlan {
            $0.eachOfWest { $0.hears = [.init(name: "east", ageMS: 7000, report: heard, held: held(1030))] }
            $0.west[1].hears[0].held = held(1033)
        }
        #expect(
            most.loss.contains(
                "1 block of east, and any after 1034, its last known one; the highest in west is 1033, which peer 2 fetched from east "
                    + "(its log ends with block 1000)"), "\(most.loss)")
        let all = try forcedPlan {
            $0.eachOfWest { $0.hears = [.init(name: "east", ageMS: 7000, report: heard, held: heard.head)] }
        }
        #expect(all.loss.hasPrefix("only blocks of east after 1034, its last known one."), "\(all.loss)")
        // A fetched block below the region's own head is ignored.
        let old = try forcedPlan {
            $0.eachOfWest { $0.hears = [.init(name: "east", ageMS: 7000, report: heard, held: held(900))] }
        }
        #expect(old.loss.hasPrefix("34 blocks") && old.loss.contains("the end of its log"), "\(old.loss)")
        // East was ahead, was given up, and is active again. Its earlier blocks are not on the chain.
        for orphaned in [held(1034), held(7300)] {
            let back = try forcedPlan {
                $0.eachOfWest { $0.hears = [.init(name: "east", ageMS: 7000, report: heard, held: orphaned)] }
            }
            #expect(back.loss.hasPrefix("34 blocks") && back.loss.contains("the end of its log"), "\(back.loss)")
        }
        let nothing = try forcedPlan { $0.eachOfWest { $0.hears = [.init(name: "east")] } }
        #expect(nothing.loss.contains("an unknown number of blocks of east"), "\(nothing.loss)")
    }

    @Test func thePlanListsEachLostPeerAndWhenItWasLastHeard() throws {
        let plan = try forcedPlan { regions in
            regions.eachOfWest {
                $0.hears = [
                    .init(
                        name: "east", ageMS: 7000, report: report("east", epoch: 3),
                        peers: [.init(id: 1, ageMS: 9000), .init(id: 2, trouble: "connection refused")])
                ]
            }
            regions.west[2].hears[0].peers[0] = .init(id: 1, ageMS: 7000, trouble: "no answer within 900 ms")
        }
        let tried = plan.tried
        #expect(tried.count == 3)
        #expect(tried[0].hasPrefix("peer 1 of east: ") && tried[0].contains("no answer"), "\(tried)")
        #expect(tried[0].hasSuffix("; peer 3 of west heard it 7.0 s ago (no answer within 900 ms)"), "\(tried)")
        #expect(
            tried[1] == "peer 2 of east: connection refused; no peer that answers has heard it since it started "
                + "(connection refused)", "\(tried)")
        #expect(tried[2].hasSuffix("; when it was heard last is not known"), "\(tried)")
        // If a peer of the lost region answers, its report is used.
        let other = try forcedPlan { regions in
            regions.silent["east"] = [1: silence, 2: .refused]
            regions.eachOfEast {
                $0.role = .follower
                $0.can = false
                $0.leader = -1
                $0.reason = .noLeader
            }
        }
        #expect(other.tried[0].hasSuffix("its own group heard it 13 ms ago"), "\(other.tried)")
        #expect(other.tried[2].hasPrefix("peer 3 of east: answers; "), "\(other.tried)")
    }

    @Test func aLeaderWithoutAQuorumDoesNotPreventAForcedSwitch() {
        var regions = TwoRegions()
        regions.east[1].can = false
        regions.east[1].lease = false
        regions.east[1].reason = .noQuorum
        regions.silent["east"] = [1: silence, 3: silence]
        #expect(Preflight(regions.view.regions, to: "west", kind: .forced).passes)
        // A region that refuses the token is not considered lost.
        let denial = PeerFailure.httpError(status: 403, name: "forbidden", message: "")
        regions.silent["east"] = [1: denial, 2: denial, 3: denial]
        #expect(Preflight(regions.view.regions, to: "west", kind: .forced).refusals.map(\.check.name) == ["denied"])
    }

    @Test func equalEpochsAreSettledByForceAlone() {
        var regions = TwoRegions()
        regions.eachOfWest {
            $0.active = true
            $0.state = .active
            $0.activatedEpoch = 3
        }
        #expect(
            Preflight(regions.view.regions, to: "west", kind: .planned).refusals.map(\.check.name) == ["several_active"]
        )
        let forced = Preflight(regions.view.regions, to: "west", kind: .forced)
        #expect(forced.passes && !forced.isActiveAlready, "\(forced.findings)")
        regions.eachOfWest { $0.activatedEpoch = 2 }
        #expect(Preflight(regions.view.regions, to: "west", kind: .forced).refusals.map(\.check.name) == ["reachable"])
        #expect(
            regions.view.alarms.contains {
                $0.contains("east is right, west makes no blocks")
            }, "\(regions.view.alarms)")
    }
}
