// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import SwitchEngine
import Testing
import Vocabulary

/// One engine, and a simulated world whose readings and deliveries a test can disturb.
private struct Stage {
    var world = World()
    var engine: RegionSwitch
    var steps: [Step] = []
    var sent: SwitchRequest?
    /// Lets a test alter the readings that the engine receives.
    var from: (RegionFacts) -> Reading = { .facts($0) }
    var to: (RegionFacts) -> Reading = { .facts($0) }
    /// Decides whether a request reaches its region.
    var arrives: (SwitchRequest) -> Bool = { _ in true }

    init(_ kind: SwitchKind = .planned, goal: Goal = .forward, known: Epoch = 0) {
        engine = RegionSwitch(
            world.newRecord("s", from: "east", to: "west", kind: kind), goal: goal, known: known, timeOfDay: 0)
    }

    /// Runs the engine until it ends or `stop` returns true.
    mutating func run(until stop: (Stage) -> Bool = { _ in false }) -> SwitchEnding? {
        for _ in 0..<20_000 where !stop(self) {
            let directive = engine.next(
                from: from(world.facts("east")), to: to(world.facts("west")), at: world.now)
            if let step = engine.step, step != steps.last { steps.append(step) }
            switch directive {
            case .ended(let ending):
                world.judge(ending, of: engine, by: "engine")
                if let broken = world.broken { Issue.record("\(broken)\n\(world.story)") }
                return ending
            case .wait(let until, _): world.pass(max(1, until - world.now))
            case .send(let request):
                sent = request
                if arrives(request) { _ = world.deliver(request, by: "engine") }
                world.pass(5)
            }
        }
        return nil
    }
}

private func fail(_ what: String) { Issue.record("\(what)") }

struct SwitchTests {
    @Test func theLaterOfTwoForcedSwitchesWinsAlthoughItKnowsNothingOfTheOther() {
        let earlier = Epoch(2_000_007).forced(at: 1_800_000_000_999)
        #expect(earlier == 1_800_000_001_000_000)
        #expect(Epoch.first.forced(at: 1_800_000_001_000) == 1_800_000_002_000_000)
        // A clock that is behind does not undercut a known epoch.
        #expect(earlier.next.forced(at: -1) == 1_800_000_002_000_000)
        #expect(earlier.includesForcedSwitch(after: 2_000_007) && !earlier.next.includesForcedSwitch(after: earlier))
    }

    @Test(arguments: [SwitchKind.planned, .forced])
    func theStepsFollowThePlan(_ kind: SwitchKind) {
        var stage = Stage(kind)
        stage.world.allowsTwoActive = kind == .forced
        var first = true
        stage.from = { kind == .forced ? .silent("no route to host") : .facts($0) }
        stage.to = { facts in
            defer { first = false }
            return first ? .silent("a moment") : .facts(facts)
        }
        var behind = 2
        if kind == .planned {
            let chain = stage.to
            stage.to = { facts in
                guard case .facts(var facts) = chain(facts) else { return .silent("a moment") }
                if facts.openSwitch != nil, facts.activity == .standby, behind > 0 {
                    behind -= 1
                    facts.chain = .unknown
                }
                return .facts(facts)
            }
        }
        guard case .done? = stage.run() else {
            Issue.record("not done\n\(stage.world.story)")
            return
        }
        #expect(stage.steps == Step.plan(fromIsLost: kind == .forced))
    }

    /// Lost requests are sent again, and a lost answer does not count as a refusal.
    @Test func lostRequestsAreRetriedUntilTheSwitchCompletes() {
        var stage = Stage()
        var seen: Set<String> = []
        stage.arrives = { !seen.insert("\($0.operation) \($0.region)").inserted }
        guard case .done? = stage.run() else {
            Issue.record("not done\n\(stage.world.story)")
            return
        }
        #expect(stage.world.active == ["west"])
    }

    @Test(arguments: [Step.begin, .stop, .hold, .handOver, .activate])
    func aStepThatTimesOutUpToActivationLeavesTheOldRegionActive(_ step: Step) {
        var stage = Stage()
        stage.world.lagMS = 30
        let isHeld = step == .hold
        stage.arrives = { $0.step != step || $0.to == .to && step == .begin }
        if isHeld {
            stage.to = {
                var facts = $0
                if case .nodeos(let behind, _, let block, let needed) = facts.chain {
                    facts.chain = .nodeos(behind: behind, holders: 1, of: block, needed: needed)
                }
                return .facts(facts)
            }
        }
        let ending = stage.run()
        if step == .begin {
            // The request never arrives, not even during the rollback.
            guard case .halfway? = ending else { return fail("\(String(describing: ending))") }
        } else {
            guard case .rolledBack? = ending else { return fail("\(String(describing: ending))") }
            #expect(stage.world.east.activatedEpoch > 5 && stage.world.west.epoch > 3)
        }
        #expect(stage.world.active == ["east"])
        #expect(stage.world.now < 45_000)
    }

    /// No single step times out, because the new region alternates between caught up and lagging.
    @Test func aSwitchThatMakesNoProgressIsRolledBack() {
        var stage = Stage()
        var turn = 0
        stage.arrives = { $0.step != .stop }
        stage.to = {
            turn += 1
            var facts = $0
            // Twenty readings, `SwitchLimits.pauseMS` apart, take less time than any step's limit.
            facts.chain = turn / 20 % 2 == 0 ? .unknown : .none
            return .facts(facts)
        }
        guard case .rolledBack(let why)? = stage.run() else { return fail("not rolled back") }
        #expect(why.contains("it took longer than \(SwitchLimits.phaseMS / 1_000) s"), "\(why)")
        #expect(stage.world.now >= SwitchLimits.phaseMS && stage.world.now < SwitchLimits.phaseMS + 30_000)
        #expect(stage.steps.contains(.catchUp) && stage.steps.contains(.stop))
        #expect(stage.world.active == ["east"])
    }

    @Test func theOldRegionDoesNotStopUntilTheNewOneHasCaughtUp() {
        for chain in [Chain.unknown, .nodeos(behind: 5, holders: 2, of: nil, needed: 2)] {
            var stage = Stage()
            stage.to = {
                var facts = $0
                facts.chain = chain
                return .facts(facts)
            }
            guard case .rolledBack? = stage.run() else { return fail("\(chain)") }
            #expect(!stage.steps.contains(.stop))
        }
    }

    @Test func theOldRegionStopsOnlyBetweenTheTurnsOfItsProducer() {
        var stage = Stage()
        var isInTurn = true
        stage.from = {
            var facts = $0
            facts.isInTurn = isInTurn && facts.openSwitch != nil
            return .facts(facts)
        }
        #expect(stage.run { $0.world.now > 10_000 } == nil && stage.world.active == ["east"])
        isInTurn = false
        guard case .done? = stage.run() else { return fail("\(stage.steps)") }
    }

    @Test func aSwitchDoesNotWaitForAFirstBlockThatIsNotDue() {
        var stage = Stage()
        stage.to = {
            var facts = $0
            (facts.witnessed, facts.awaitsTurn) = (nil, true)
            return .facts(facts)
        }
        guard case .done(let isWitnessed, _, let summary)? = stage.run() else { return fail("\(stage.steps)") }
        #expect(!isWitnessed && summary.contains("waits for its producer's turn") && !stage.steps.contains(.prove))
    }

    /// After a forced switch, the returned region's log ends with an orphaned block.
    @Test func aRivalOfTheOldRegionsHeadRefusesTheSwitchBeforeItBegins() {
        var stage = Stage()
        stage.world.west.head = BlockReference(blockNum: 100, blockID: "lost")
        let why = "west has block 100, which east lacks: wait until east has made a higher one than that"
        #expect(stage.run() == .refused(why: why) && stage.sent == nil)
    }

    /// The block ID must match, not only the height.
    @Test func aNodeosOnAnotherBranchDoesNotCount() {
        var stage = Stage()
        stage.to = {
            var facts = $0
            if case .nodeos(let behind, let holders, let block?, let needed) = facts.chain {
                facts.chain = .nodeos(
                    behind: behind, holders: holders, of: BlockReference(blockNum: block.blockNum, blockID: "fork"),
                    needed: needed)
            }
            return .facts(facts)
        }
        guard case .rolledBack? = stage.run() else { return fail("not rolled back") }
        #expect(!stage.steps.contains(.handOver))
    }

    /// The survivor's lost peers may have committed the activation.
    @Test func aSurvivorOfTheNewRegionIsNoFence() {
        var stage = Stage()
        stage.arrives = { $0.step != .activate }
        _ = stage.run { $0.engine.step == .activate }
        var west = stage.world.facts("west")
        west.epoch = west.epoch.next.next
        let directive = stage.engine.next(
            from: .facts(stage.world.facts("east")), to: .facts(west), at: stage.world.now)
        guard case .ended(.overtaken) = directive else { return fail("\(directive)") }
    }

    @Test func theOldRegionMayBeLostOnceItHasHandedOver() {
        var stage = Stage()
        stage.arrives = { $0.step != .activate }
        _ = stage.run { $0.engine.step == .activate }
        stage.arrives = { _ in true }
        stage.from = { _ in .silent("no route to host") }
        let ending = stage.run()
        #expect(stage.world.active == ["west"])
        guard case .halfway(_, let states, _)? = ending else { return fail("\(String(describing: ending))") }
        #expect(states.contains("west is active"))
    }

    @Test func aRollbackStaysHalfwayUntilTheNewRegionCanBeFenced() {
        var stage = Stage()
        _ = stage.run { $0.world.east.activity == .activating }
        stage.engine.rollBack()
        stage.to = { _ in .silent("no route to host") }
        guard case .halfway? = stage.run() else { return fail("not halfway") }
        #expect(stage.world.active.isEmpty && stage.world.east.activity == .activating)
        var later = Stage(goal: .back)
        later.world = stage.world
        later.engine = RegionSwitch(stage.engine.record, goal: .back, timeOfDay: 0)
        guard case .rolledBack? = later.run() else { return fail("not rolled back") }
        #expect(later.world.active == ["east"])
    }

    /// The request to activate was sent, and does not arrive.
    private func activating() throws -> (Stage, SwitchRequest) {
        var stage = Stage()
        stage.arrives = { $0.step != .activate }
        _ = stage.run { $0.sent?.step == .activate }
        let request = try #require(stage.sent)
        try #require(request.step == .activate)
        return (stage, request)
    }

    @Test(arguments: [false, true]) func aSwitchNeedsAConfirmedRegionAndAFinalHead(isUnconfirmed: Bool) {
        var stage = Stage()
        stage.from = {
            var facts = $0
            (facts.isUnconfirmed, facts.isHeadFinal) = (isUnconfirmed, isUnconfirmed)
            return .facts(facts)
        }
        switch stage.run() {
        case .refused(let why)?: #expect(isUnconfirmed && why.contains("prodha confirm") && stage.sent == nil)
        case .rolledBack?: #expect(!isUnconfirmed && stage.steps.contains(.hold) && !stage.steps.contains(.handOver))
        case let ending: fail("\(String(describing: ending))")
        }
    }

    @Test(arguments: [false, true]) func aSwitchWaitsForTheEndOfASearchForASurvivor(ends: Bool) {
        var stage = Stage()
        stage.from = {
            var facts = $0
            facts.looksForSurvivor = true
            return .facts(facts)
        }
        let longestSearch = stage.world.now + 16_000
        #expect(stage.run { $0.world.now > longestSearch } == nil && stage.sent == nil)
        if ends { stage.from = { .facts($0) } }
        switch stage.run() {
        case .done?: #expect(ends)
        case .refused(let why)?: #expect(!ends && why.contains("survivor"))
        case let ending: fail("\(String(describing: ending))")
        }
    }

    @Test func aSwitchToARegionWithAProvisionalBlockDoesNotBegin() {
        var stage = Stage()
        var to = stage.world.facts("west")
        to.isHeadFinal = false
        stage.to = { [to] _ in .facts(to) }
        guard case .refused(let why)? = stage.run() else { return fail("it was not refused") }
        #expect(why.contains("provisional") && stage.sent == nil)
    }

    @Test func aSwitchWhoseOldRegionWasSupersededIsOnlyClosed() {
        var stage = Stage()
        #expect(stage.run { $0.steps.contains(.stop) } == nil)
        stage.from = {
            var facts = $0
            facts.isSuperseded = true
            return .facts(facts)
        }
        var changes: [Step] = []
        for _ in 0..<10 {
            let (from, to) = (stage.from(stage.world.facts("east")), stage.world.facts("west"))
            guard case .send(let request) = stage.engine.next(from: from, to: .facts(to), at: stage.world.now) else {
                break
            }
            changes.append(request.step)
            _ = stage.world.deliver(request, by: "engine")
        }
        #expect(changes == [.seal, .closeBack, .closeBack])
    }

    @Test func aRefusedRequestRollsBackAtOnce() throws {
        let (begun, request) = try activating()
        var stage = begun
        stage.engine.refused(request, because: "base_refused")
        let began = stage.world.now
        guard case .rolledBack(let why)? = stage.run() else { return fail("not rolled back") }
        #expect(why.contains("base_refused") && stage.world.now - began < 1_000)
    }

    @Test func aRollbackReportsWhyTheActivationWasPostponed() throws {
        let (begun, request) = try activating()
        var stage = begun
        stage.engine.postponed(request, because: "another region is active")
        guard case .rolledBack(let why)? = stage.run() else { return fail("not rolled back") }
        #expect(why.contains("west does not activate yet: another region is active"), "\(why)")
    }

    @Test func onceTheNewRegionIsActiveThereIsNoWayBack() {
        var stage = Stage()
        _ = stage.run { $0.world.west.activity == .active }
        stage.engine.rollBack()
        guard case .done? = stage.run() else { return fail("not done") }
        #expect(stage.world.active == ["west"])
    }

    @Test func aSwitchIsRefusedWhenAPreconditionFails() {
        var other = Stage()
        other.world.east.openSwitch = other.world.newRecord("other", from: "east", to: "north")
        var ahead = Stage()
        ahead.world.west.head = BlockReference(blockNum: 101, blockID: "101")
        var active = Stage()
        active.world.west.activity = .active
        var changed = Stage()
        changed.world.east.epoch = changed.world.east.epoch.next
        var silent = Stage()
        silent.to = { _ in .silent("no route to host") }
        var forced = Stage(.forced)
        forced.world.west.activity = .active
        for stage in [other, ahead, active, changed, silent, forced] {
            var stage = stage
            let before = (stage.world.east, stage.world.west)
            guard case .refused(let why)? = stage.run() else { return fail("not refused") }
            #expect(!why.isEmpty)
            #expect(stage.world.east.epoch == before.0.epoch && stage.world.west == before.1, "\(why)")
            #expect(stage.world.east.openSwitch == before.0.openSwitch)
        }
    }

    /// The epoch must exceed any that the lost region could have reached by planned steps.
    @Test(arguments: [(0, 1_000_000), (999_999, 1_000_000), (1_000_000, 2_000_000)] as [(Epoch, Epoch)])
    func aForcedSwitchRaisesTheEpochToTheNextMillion(_ known: Epoch, _ epoch: Epoch) {
        var stage = Stage(.forced, known: known)
        stage.world.allowsTwoActive = true
        guard case .done? = stage.run() else { return fail("not done") }
        #expect(stage.world.west.activatedEpoch == epoch)
    }

    @Test func aPausedRegionNeedNotProveThatItProduces() {
        var stage = Stage()
        stage.world.west.isPaused = true
        guard case .done(witnessed: false, _, _)? = stage.run() else { return fail("not done") }
        #expect(stage.world.now < 1_000)
    }

    /// Each step stays within its limit, but their sum does not.
    @Test func theTimeWithoutAProducerIsBounded() {
        var stage = Stage()
        var (readings, sendings) = (0, 0)
        stage.to = {
            var facts = $0
            if case .nodeos(let behind, _, let block, let needed) = facts.chain, readings < 90 {
                readings += block?.blockNum == 100 ? 1 : 0
                facts.chain = .nodeos(behind: behind, holders: 1, of: block, needed: needed)
            }
            return .facts(facts)
        }
        stage.arrives = {
            if $0.step == .handOver { sendings += 1 }
            return $0.step == .handOver ? sendings == 9 : $0.step != .activate
        }
        guard case .rolledBack? = stage.run() else { return fail("not rolled back") }
        #expect(stage.world.now > 10_000 && stage.world.now < 10_500)
    }

    /// The old region handed over since it was read: its log must not be closed before it is standby.
    @Test func anOldReadingDoesNotCloseTheSwitchEarly() {
        var stage = Stage()
        _ = stage.run { $0.world.east.activity == .standby }
        let old = stage.world.facts("east")
        _ = stage.run { $0.world.west.activity == .active }
        stage.engine = RegionSwitch(stage.engine.record, timeOfDay: 0)
        var isOld = true
        stage.from = { .facts(isOld ? old : $0) }
        stage.arrives = { _ in
            isOld = false
            return true
        }
        // If the command ended there, nothing would make east standby.
        let ending = stage.run { $0.world.east.activity == .activating && $0.world.facts("east").openSwitch == nil }
        guard case .done? = ending else { return fail("not done\n\(stage.world.story)") }
        #expect(stage.world.east.activity == .standby)
    }

    @Test func aStaleReadingDoesNotUndoProgress() {
        var stage = Stage()
        _ = stage.run { $0.world.east.activity == .standby }
        let old = stage.world.facts("east")
        stage.arrives = { $0.step != .activate }
        _ = stage.run { $0.engine.step == .activate }
        stage.arrives = { _ in true }
        stage.from = { _ in .facts(old) }
        guard case .halfway? = stage.run() else { return fail("not halfway\n\(stage.world.story)") }
        #expect(stage.world.active == ["west"])
    }

    @Test func aRollbackDoesNotFenceAnActiveRegion() {
        var stage = Stage(.forced)
        stage.world.allowsTwoActive = true
        _ = stage.run { $0.world.west.openSwitch != nil }
        stage.world.west.activity = .active
        guard case .rolledBack? = stage.run() else { return fail("not rolled back") }
        #expect(stage.world.west.activity == .active && stage.world.west.openSwitch == nil)
    }
}
