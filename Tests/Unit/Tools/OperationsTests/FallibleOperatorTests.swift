// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Testing
import Vocabulary

@testable import Checks
@testable import Operations
@testable import StatusFixtures

/// What the commands make of half a partition, and of a switch that was forced by mistake.
@Suite struct FallibleOperatorTests {
    private static let force = FailoverRequest(.forced, region: "west", acceptsLoss: true)

    /// Each peer has a nodeos at its log's head.
    private func view(without silent: String? = nil, _ change: (inout StatusDocument) -> Void) -> ClusterView {
        let replies = TwoRegions().reports.map { reply in
            guard var answer = reply.answer, reply.target.region != silent else {
                return StatusReply(target: reply.target, outcome: .failure(.noAnswer(withinMS: 2000)))
            }
            var nodeos = StatusDocument.Nodeos(http: "", reachable: true)
            nodeos.head = answer.status.production.head?.reference
            nodeos.signer = .init(publicKeys: ["key"])
            answer.status.nodeos = nodeos
            answer.status.evidence.chain = .init()
            answer.status.production.holdsLastBlock = true
            if silent != nil { answer.status.regions[0].ageMS = 60_000 }
            change(&answer.status)
            return StatusReply(target: reply.target, outcome: .success(answer))
        }
        return ClusterView(Inspection(reports: replies))
    }

    private func screen(_ view: ClusterView) -> String { StatusScreen(width: 2000).lines(view).joined(separator: "\n") }

    /// All times are ages, except that of the next turn.
    private func west(
        contact: Milliseconds, slot: Milliseconds, accepted: Milliseconds? = nil, due: Milliseconds = 3000,
        turn: Milliseconds? = nil, isLagging: Bool = false
    ) -> ClusterView {
        let last = ArrivedBlock(blockNum: 1050, slotAgeMS: slot, acceptedAgeMS: accepted ?? slot)
        let verdict = ArrivalVerdict(last, dueAgeMS: due, unheardMS: contact, silentMS: contact.value - 2500)
        return view(without: "east") {
            $0.regions[0].currentAgeMS = contact
            $0.nodeos?.arrivals = .init(last: last, dueAgeMS: due, verdict: isLagging ? .lagging : verdict)
            $0.evidence.chain?.nextTurnInMS = turn
        }
    }

    // MARK: - Blocks that arrive

    @Test func aRegionWhoseBlocksArriveIsNotLost() {
        let view = west(contact: 8000, slot: 200)
        var request = Self.force
        (request.acceptsFaults, request.hasSeenStop) = (true, true)
        #expect(Preflight(view.regions, for: request).refusals.map(\.check) == [.blocksArrive])
        #expect(view.headline.contains("east produces, and only its API is unreachable"))
        #expect(!screen(view).contains("--force") && screen(view).contains("prodha deactivate --region east"))
        #expect(
            !Preflight(view.regions, to: "west", kind: .planned).refusals.contains { $0.remedy.contains("--force") })
    }

    @Test func blocksThatHaveStoppedOrPredateTheSilenceRefuseNothing() {
        let views = [
            west(contact: 60_000, slot: 3500), west(contact: 3500, slot: 1500),
            west(contact: 60_000, slot: 59_000, accepted: 100),
        ]
        for view in views {
            #expect(Preflight(view.regions, for: Self.force).passes && screen(view).contains("--force --accept-loss"))
        }
    }

    @Test func theCommandWaitsAsLongAsThePeersWould() {
        var preflight = Preflight(west(contact: 500, slot: 200).regions, for: Self.force)
        let views = [
            west(contact: 500, slot: 200), west(contact: 3000, slot: 20_000, accepted: 100, isLagging: true),
            west(contact: 4000, slot: 200),
        ]
        let results = views.map { view in
            [preflight.checkChainAgain(view.regions.flatMap(\.answers).map(\.status)), preflight.passes]
        }
        #expect(results == [[false, true], [false, true], [true, false]])
    }

    @Test func beforeTheNextTurnThePlanSaysWhenTheChainWillTell() {
        let preflight = Preflight(
            west(contact: 20_000, slot: 80_000, due: 82_500, turn: 40_000).regions, for: Self.force)
        #expect(preflight.passes)
        #expect(preflight.findings.contains { $0.check == .noBlockDue && $0.text.hasSuffix("it will in 43 s") })
    }

    @Test func afterATurnWithoutContactOnlyTheOperatorKnowsThatTheRegionHasStopped() {
        let regions = west(contact: 100_000, slot: 80_000, due: 82_500, turn: 40_000).regions
        var request = Self.force
        #expect(!Preflight(regions, for: request).passes)
        request.acceptsFaults = true
        #expect(!Preflight(regions, for: request).passes)
        request.hasSeenStop = true
        #expect(Preflight(regions, for: request).passes)
    }

    @Test func aConfirmationIsNotAdvisedWhileTheProducersBlocksArrive() {
        for block in [nil, 1050] as [UInt32?] {
            let view = view(without: "west") {
                $0.production.canProduce = false
                $0.nodeos?.arrivingBlockNum = block
                if $0.raft.role == .leader { $0.production.reason = .regionUnconfirmed }
            }
            #expect(screen(view).contains("prodha confirm") == (block == nil), "\(screen(view))")
        }
    }

    @Test func aThirdRegionThatHasHeardOfALaterActivationForbidsAConfirmation() throws {
        // The peers that answer for west stand in for those of a third region.
        let view = view {
            guard $0.peer.region == "west" else { return }
            $0.regions[0].report?.region = "north"
            $0.regions[0].report?.activatedEpoch = 5_000_000
        }
        let east = try #require(view.region(named: "east"))
        #expect(east.signOfOtherActiveRegion == "west has heard that north became active after east")
        #expect(self.view { _ in }.region(named: "east")?.signOfOtherActiveRegion == nil)
    }

    @Test func standbyRegionsAreNotSwitchedOnBesideAnotherNodeos() {
        let view = view {
            ($0.production.regionActive, $0.production.state, $0.production.canProduce) = (false, .standby, false)
            $0.nodeos?.arrivingBlockNum = 1050
            $0.evidence.chain?.nextTurnInMS = 40_000
            $0.regions[0].report?.state = .standby
        }
        var request = Self.force
        #expect(Preflight(view.regions, for: request).refusals.map(\.check) == [.blocksArrive])
        #expect(view.wayToStart?.contains("--take-over") == true && !screen(view).contains("--accept-loss"))
        request.hasSeenStop = true
        #expect(Preflight(view.regions, for: request).passes)
    }

    @Test func aNodeosThatIsFarBehindDoesNotSayWhoProduces() {
        let statuses = view {
            guard $0.peer.id == 1 else { return }
            $0.nodeos?.head?.blockNum = 1
            $0.evidence.chain?.amongOthers = true
        }.regions.flatMap(\.answers).map(\.status)
        #expect(!statuses.isAmongOthers && statuses.filter { $0.peer.id == 1 }.isAmongOthers)
    }

    @Test(arguments: [false, true]) func twoRegionsThatSignNameTheSameOneToStop(wereRestarted: Bool) {
        for silent in ["east", "west"] {
            let view = view(without: silent) {
                $0.nodeos?.signedElsewhere = BlockReference(blockNum: 1040, blockID: "")
                if silent == "east" { $0.production.activatedEpoch = 5_000_000 }
                if wereRestarted { $0.regions = [.init(name: silent)] }
            }
            #expect(
                screen(view).contains("two regions sign") && screen(view).contains("prodha deactivate --region east"))
            #expect(!screen(view).contains("stolen") && screen(view).contains("or a forgotten nodeos has the key"))
        }
    }

    @Test(arguments: ["east", "west"]) func aSoleProducersRegionsOnTwoForksNameTheSameOneToStop(silent: String) {
        let view = view(without: silent) {
            $0.regions[0].forked = true
            guard silent == "east" else { return }
            ($0.production.regionActive, $0.production.state, $0.production.activatedEpoch) = (true, .active, 5_000_000)
        }
        #expect(screen(view).contains("two regions sign") && screen(view).contains("prodha deactivate --region east"))
        let own = silent == "east" ? "west" : "east"
        let request = FailoverRequest(.planned, region: own, acceptsLoss: true, keepsOwnBranch: true)
        #expect(!Preflight(view.regions, for: request).refusals.contains { $0.check == .alarm })
    }

    @Test func aRegionThatHasTakenASwitchBackDoesNotAdviseItsOwnStop() {
        let view = view(without: "west") {
            $0.regions[0].forked = true
            $0.regions[0].ageMS = 60_000
            $0.production.activatedEpoch = Epoch.first.forced(at: PeerFixture.now - 5000)
        }
        #expect(
            screen(view).contains("prodha deactivate --region west")
                && !screen(view).contains("deactivate --region east"))
    }

    @Test func aForkIsNoAlarmInAStandbyOrWhileTheRegionsHearEachOther() {
        for silent in [nil, "east"] {
            let view = view(without: silent) { $0.regions[0].forked = true }
            #expect(!screen(view).contains("two regions sign"))
        }
    }

    /// `--resume` and `--rollback` need both regions.
    @Test func anOpenSwitchDoesNotHideTheCommandThatWorksWithoutTheOldRegion() {
        let record = SwitchRecord(id: "s", kind: .planned, from: "east", to: "west", fromExpects: 1, toExpects: 1)
        let view = view(without: "east") {
            $0.production.switch = OpenSwitch(
                record, act: OperatorAct(operation: "s/begin", who: "alice", from: "here", reason: "", at: 1))
            $0.regions[0].report?.state = .activating
        }
        #expect(screen(view).contains("--force --accept-loss"), "\(screen(view))")
        #expect(Preflight(view.regions, for: Self.force).passes)
    }

    // MARK: - A mistaken force

    /// West was forced from block 990 and deactivated, and east has heard of it.
    private func afterMistake(isWestLost: Bool = false, _ change: (inout StatusDocument) -> Void = { _ in })
        -> ClusterView
    {
        view(without: isWestLost ? "west" : nil) { status in
            defer { change(&status) }
            status.regions[0].report?.state = .standby
            guard status.peer.region == "east" else {
                status.production.activatedEpoch = 5_000_000
                return
            }
            (status.production.regionActive, status.production.canProduce) = (false, false)
            status.production.state = .standby
            status.production.reason = status.production.reason ?? .regionStandby
            status.production.superseded = .init(
                by: "west", epoch: 5_000_000, base: BlockReference(blockNum: 990, blockID: ""),
                head: status.production.head?.reference, at: nil)
            status.nodeos?.condition = .diverged
            status.evidence.chain?.steady = false
        }
    }

    @Test(arguments: ["east", "west"]) func eitherBranchCanBeChosen(region: String) throws {
        let view = afterMistake()
        #expect(screen(view).contains(Check.ownBranch(of: region)))
        #expect(!screen(view).contains("reinit"), "\(screen(view))")
        let request = FailoverRequest(.planned, region: region, acceptsLoss: true, keepsOwnBranch: true)
        let preflight = Preflight(view.regions, for: request)
        let activation = try #require(preflight.soleRequest(above: 5_000_001, timeOfDay: 0))
        #expect(preflight.passes && activation.ownBranch == true && activation.epoch == 6_000_000)
        let loss = try #require(FailoverPlan(preflight, view.regions)?.loss)
        #expect(
            loss.contains(
                "that \(region == "east" ? "west" : "east") has committed since the fork, which is at block 990"))
    }

    @Test func withoutTheOptionNoOrphanedBranchIsContinued() {
        let view = afterMistake(isWestLost: true)
        let refusals = Preflight(view.regions, for: FailoverRequest(.forced, region: "east", acceptsLoss: true))
            .refusals
        #expect(refusals.map(\.check) == [.nodeosNotReady] && refusals[0].remedy.contains("--own-branch"))
        #expect(!screen(view).contains("--force") && screen(view).contains(Check.ownBranch(of: "east")))
    }

    /// With Savanna. Each region has the heights of its last irreversible block and of its last certified one.
    private func afterMistake(east: (UInt32, UInt32?), west: (UInt32, UInt32?), isWestActive: Bool) -> ClusterView {
        afterMistake { status in
            let isEast = status.peer.region == "east"
            let (irreversible, certified) = isEast ? east : west
            status.nodeos?.lastIrreversibleBlockNum = irreversible
            status.evidence.chain?.finalizerPolicy = .init(threshold: 4, finalizers: [], certifiedBlockNum: certified)
            guard isWestActive else { return }
            if isEast { status.regions[0].report?.state = .active }
            if !isEast { (status.production.regionActive, status.production.state) = (true, .active) }
        }
    }

    @Test(arguments: [false, true]) func finalityChoosesTheBranch(isWestActive: Bool) {
        let rows: [(east: (UInt32, UInt32?), west: (UInt32, UInt32?), chain: String?)] = [
            ((999, 1000), (988, 989), "east"), ((988, 989), (999, 1000), "west"),
            // Locks without finality, also at a nodeos that has restarted.
            ((989, 991), (988, 989), "east"), ((990, nil), (988, 989), "east"), ((989, 991), (999, 1000), "west"),
            ((988, 990), (988, 989), nil), ((999, 1000), (999, 1000), nil),
        ]
        for (east, west, chain) in rows {
            let view = afterMistake(east: east, west: west, isWestActive: isWestActive)
            #expect(view.region(named: "east")?.facts?.finalBranch?.regions.first == chain, "\(east), \(west)")
            let request = FailoverRequest(.planned, region: "east", acceptsLoss: true, keepsOwnBranch: true)
            #expect(
                Preflight(view.regions, for: request).refusals.map(\.check) == (chain == "west" ? [.finalBranch] : []))
            #expect(screen(view).contains(Check.ownBranch(of: "east")) == (chain != "west"), "\(screen(view))")
            #expect(screen(view).contains("prodha reinit") == (isWestActive && chain != "east"), "\(screen(view))")
        }
    }

    @Test func aNodeosOnAReversibleOrphanedBranchIsNotReady() {
        let view = afterMistake { status in
            status.nodeos?.condition = .well
            status.evidence.chain?.steady = true
            guard status.peer.region == "west" else { return }
            (status.production.regionActive, status.production.state) = (true, .active)
            status.production.head?.blockNum += 10
        }
        let refusals = Preflight(view.regions, to: "east", kind: .planned).refusals
        #expect(refusals.contains { $0.check == .nodeosNotReady && $0.text.contains("on another branch") })
        #expect(view.region(named: "east")?.facts?.replicationLag == nil)
    }

    @Test func aForcedPlanCountsTheLossOfAnotherBranchFromTheFork() throws {
        let view = afterMistake { if $0.peer.region == "west" { $0.production.regionActive = false } }
        let loss = try #require(FailoverPlan(Preflight(view.regions, for: Self.force), view.regions)?.loss)
        #expect(loss.contains("that east has committed since the fork, which is at block 990"), "\(loss)")
    }

    /// The peers that answer for west stand in for a third region, which has followed the lost one's final branch from block 990.
    @Test func theBaseOfALostRegionShowsTheFork() {
        let view = view { status in
            let isEast = status.peer.region == "east"
            status.evidence.chain?.finalizerPolicy = .init(threshold: 4, finalizers: [], certifiedBlockNum: nil)
            status.nodeos?.lastIrreversibleBlockNum = isEast ? 988 : 1020
            status.production.inheritedBlockNum = isEast ? 11 : nil
            if isEast {
                status.production.activatedEpoch = 6_000_000
                return
            }
            status.nodeos?.condition = .diverged
            status.regions[0].report?.region = "lost"
            status.regions[0].report?.activatedEpoch = 5_000_000
            status.regions[0].report?.inherited = BlockReference(blockNum: 990, blockID: "")
        }
        #expect(view.region(named: "west")?.facts?.finalBranch?.regions == ["west"])
    }

    @Test func aRegionWithoutFinalityDoesNotContinueItsBranch() {
        let view = afterMistake(east: (999, 1000), west: (988, 989), isWestActive: false)
        let request = FailoverRequest(.planned, region: "west", acceptsLoss: true, keepsOwnBranch: true)
        #expect(Preflight(view.regions, for: request).refusals.map(\.check) == [.finalBranch])
        #expect(!screen(view).contains(Check.ownBranch(of: "west")))
    }

    @Test func aBlockLogShowsTheFinalBranchOfANodeosThatCannotStart() throws {
        let view = afterMistake(east: (988, nil), west: (988, 989), isWestActive: true)
        let facts = try #require(view.region(named: "east")?.facts)
        #expect(facts.finalBranch == nil && facts.finalBranch(withStoredOrphans: true)?.isAbandoned == true)
    }

    @Test func aRegionWhoseNodeosHaveDivergedIsForcedOnlyOnTheirOwnBranch() {
        let view = view(without: "east") {
            $0.nodeos?.condition = .diverged
            $0.nodeos?.orphanedBy = "east"
            $0.evidence.chain?.steady = false
            $0.production.holdsLastBlock = false
        }
        let refusals = Preflight(view.regions, for: Self.force).refusals
        #expect(refusals.map(\.check) == [.nodeosNotReady] && refusals[0].remedy.contains("--own-branch"))
        #expect(!screen(view).contains("--force") && screen(view).contains(Check.ownBranch(of: "west")))
        let own = Preflight(
            view.regions, for: FailoverRequest(.planned, region: "west", acceptsLoss: true, keepsOwnBranch: true))
        #expect(own.passes && own.kind == .forced && own.soleRequest(above: 5, timeOfDay: 0) == nil)
    }

    @Test(arguments: [false, true]) func aForcedPlanSaysThatTheRegionMayBeCutOff(hasLink: Bool) {
        let view = view(without: "east") {
            $0.nodeos?.p2p = .init()
            let name = "node\($0.peer.id)"
            $0.evidence.chain?.nodeID = name
            $0.evidence.chain?.linkedNodes = ["node1", "node2"] + (hasLink ? ["outside"] : [])
        }
        let preflight = Preflight(view.regions, for: Self.force)
        #expect(preflight.passes && preflight.findings.contains { $0.check == .noOutsideLink } == !hasLink)
        #expect(screen(view).contains("no p2p link to the outside") == !hasLink)
    }

    @Test func withoutAForkTheOptionLosesNothing() {
        let request = FailoverRequest(.forced, region: "west", acceptsLoss: true, keepsOwnBranch: true)
        let preflight = Preflight(view { _ in }.regions, for: request)
        #expect(preflight.kind == .planned && preflight.findings.contains { $0.check == .noOwnBranch })
    }

    // MARK: - Dry runs

    @Test func theSearchForASurvivorRefusesASwitchWhateverReasonHidesIt() {
        let view = view { status in
            guard status.production.canProduce else { return }
            (status.production.canProduce, status.production.looksForSurvivor) = (false, true)
            status.production.reason = .nodeosUnreachable
        }
        #expect(Preflight(view.regions, to: "west", kind: .planned).refusals.contains { $0.check == .survivorSearch })
    }

    @Test func aReadingWithoutALeaseIsWaitedOutAndAPauseIsNot() {
        var regions = TwoRegions()
        regions.west[0].lease = false
        #expect(Preflight(regions.view.regions, to: "west", kind: .planned).patienceMS == 5000)
        regions.eachOfWest { $0.paused = true }
        #expect(Preflight(regions.view.regions, to: "west", kind: .planned).patienceMS == 0)
    }
}
