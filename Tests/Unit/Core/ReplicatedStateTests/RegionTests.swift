// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import Testing
import Vocabulary

@testable import ReplicaFixtures
@testable import ReplicatedState

/// Several regions, each with a group of its own.
@Suite struct RegionTests {
    private static func act(_ operation: String) -> OperatorAct {
        OperatorAct(operation: operation, who: "alice@bp1", from: "10.0.0.1", reason: "why", at: 1000)
    }

    private static func note(_ id: String, kind: SwitchKind = .planned) -> OpenSwitch {
        OpenSwitch(
            SwitchRecord(id: id, kind: kind, from: "east", to: "west", fromExpects: 1, toExpects: 2),
            act: act("\(id)/begin"))
    }

    private static func report(
        _ activity: RegionActivity, epoch: Epoch, activated: Epoch, isCurrent: Bool = true, name: String = "west"
    ) -> RegionReport {
        RegionReport(
            name: name, epoch: epoch, activity: activity, activatedEpoch: activated, isCurrent: isCurrent,
            head: BlockID(number: 7, digest: .zero))
    }

    private static let known = GivenUpRegion.Known(
        block: BlockReference(BlockID(number: 123, digest: .zero)), toldBy: 2, source: .beacon, ageMS: 1200)

    private final class Log {
        var state = GroupState()

        @discardableResult
        func apply(_ record: Record) -> Applied {
            state.apply(Entry(index: state.index + 1, term: 3, kind: .operation, payload: record.encoded()))
        }

        @discardableResult
        func change(
            _ activity: RegionActivity, isPaused: Bool = false, expects: Epoch? = nil, epoch: Epoch? = nil,
            switchID: String? = nil, renews: Bool = false, base: [UInt8]? = nil, givenUp: GivenUpRegion? = nil
        ) -> Applied {
            let stands = state.region.epoch
            let change = RegionChange(
                expects: expects ?? stands, epoch: epoch ?? (expects ?? stands).next, activity: activity,
                isPaused: isPaused, base: base, act: RegionTests.act("c\(state.index)"), switchID: switchID,
                renews: renews, isForced: givenUp != nil, givenUp: givenUp)
            return state.apply(
                Entry(index: state.index + 1, term: 3, kind: .region, payload: change.encoded()))
        }
    }

    // MARK: - The state

    @Test func onlyBecomingActiveCountsAsActivation() {
        let log = Log()
        log.change(.active)
        #expect(log.state.region.activatedEpoch == 1)
        log.change(.active, isPaused: true)
        log.change(.active)
        #expect(log.state.region.epoch == 3 && log.state.region.activatedEpoch == 1)
        log.change(.standby)
        #expect(log.state.region.activatedEpoch == 1)
        log.change(.active, epoch: 1_000_000)
        #expect(log.state.region.activatedEpoch == 1_000_000)
        // Only a renewal activates a region that is already active.
        #expect(log.change(.active) == .refused(.changesNothing))
        #expect(log.change(.active, renews: true) == .accepted)
        #expect(log.state.region.activatedEpoch == 1_000_001)
        #expect(GroupState(log.state.snapshot()) == log.state)
    }

    @Test func aRenewalRaisesTheEpochOfAStandbyRegion() {
        let log = Log()
        log.change(.standby)
        #expect(log.change(.standby) == .refused(.changesNothing))
        #expect(log.change(.standby, renews: true) == .accepted)
        #expect(log.state.region.epoch == 2 && log.state.region.activatedEpoch == 0)
        // A change that expects the previous epoch is refused.
        #expect(log.change(.active, expects: 1, epoch: 50) == .refused(.epochChanged(2)))
        #expect(log.state.region.activity == .standby)
    }

    @Test func onlyOneSwitchIsOpenAtATime() {
        let log = Log()
        log.change(.active)
        #expect(log.change(.standby, switchID: "a") == .refused(.noSuchSwitch))
        #expect(log.apply(.switchBegins(Self.note("a"))) == .accepted)
        #expect(log.apply(.switchBegins(Self.note("a"))) == .refused(.changesNothing))
        #expect(log.apply(.switchBegins(Self.note("b"))) == .refused(.switchRunning))
        #expect(log.change(.standby, switchID: "b") == .refused(.noSuchSwitch))
        #expect(log.state.region.epoch == 1)
        #expect(log.change(.standby, switchID: "a") == .accepted)
        #expect(GroupState(log.state.snapshot()) == log.state)
        let end = SwitchEnd(id: "a", isDone: true, summary: "west produces", gapMS: 500, at: 3000)
        #expect(log.apply(.switchEnds(SwitchEnd(id: "b", isDone: true, summary: "", at: 1))) == .refused(.noSuchSwitch))
        #expect(log.apply(.switchEnds(end)) == .accepted)
        #expect(log.apply(.switchEnds(end)) == .refused(.noSuchSwitch))
        // A step that comes late changes nothing any more.
        #expect(log.change(.active, switchID: "a") == .refused(.noSuchSwitch))
        let item = log.state.history.item(of: "a/begin")
        #expect(item?.ending == .init(isDone: true, summary: "west produces", at: 3000, term: 3))
        #expect(log.state.region.openSwitch == nil && log.state.region.lastDrill == nil)
        #expect(GroupState(log.state.snapshot()) == log.state)
    }

    @Test func onlyADrillThatIsDoneIsRemembered() {
        for (kind, isDone, isKept) in [
            (SwitchKind.drill, true, true), (.drill, false, false), (.planned, true, false),
        ] {
            let log = Log()
            log.apply(.switchBegins(Self.note("a", kind: kind)))
            log.apply(.switchEnds(SwitchEnd(id: "a", isDone: isDone, summary: "", gapMS: 800, at: 9)))
            #expect(log.state.region.lastDrill == (isKept ? .init(at: 9, gapMS: 800) : nil))
            #expect(GroupState(log.state.snapshot()) == log.state)
        }
    }

    /// The loss record.
    @Test func theHistoryKeepsWhatWasKnownOfARegionThatWasGivenUp() throws {
        let log = Log()
        log.change(.active)
        let base = try Chain.block(on: nil, slot: 10)
        log.change(.standby, base: base)
        let lost = GivenUpRegion(region: "east", known: Self.known)
        // The change names no base block, but the history still records one.
        #expect(log.change(.active, epoch: 1_000_000, givenUp: lost) == .accepted)
        let state = try #require(GroupState(log.state.snapshot()))
        #expect(state == log.state)
        let item = try #require(state.history.items.last)
        #expect(item.givenUp == lost && item.act?.who == "alice@bp1" && item.epoch == 1_000_000)
        #expect(item.event == .region(.active, isPaused: false, base: try Chain.ref(base).number))
        #expect(state.history.items.dropLast().allSatisfy { $0.givenUp == nil })
    }

    /// An operator chooses between two regions that were activated at the same epoch. The head of the chosen region
    /// becomes its base, but is not the fork point.
    @Test func aRenewedActivationContinuesFromTheRegionsHead() throws {
        let log = Log()
        log.change(.active)
        let base = try Chain.block(on: nil, slot: 10)
        log.change(.active, base: base)
        let block = try Chain.block(on: try Chain.ref(base), slot: 11)
        _ = log.state.apply(Entry(index: log.state.index + 1, term: 3, kind: .block, payload: block))
        let lost = GivenUpRegion(region: "east", known: Self.known)
        #expect(log.change(.active, epoch: 1_000_000, renews: true, givenUp: lost) == .accepted)
        #expect(log.state.region.base == (try Chain.ref(block).id))
        let item = try #require(log.state.history.items.last)
        // The history records no base: the other region's height does not show which blocks are orphaned.
        #expect(item.givenUp == lost && item.event == .region(.active, isPaused: false, base: nil))
    }

    /// An operator gives a superseded region a block of the public chain.
    @Test func aNewBaseBlockClearsTheSupersededState() throws {
        let log = Log()
        log.change(.active)
        let report = Self.report(.active, epoch: 91, activated: 91)
        let fence = RegionChange(
            expects: 1, epoch: 2, activity: .standby, isPaused: false, superseder: report, orphanedFrom: 12)
        _ = log.state.apply(Entry(index: log.state.index + 1, term: 3, kind: .region, payload: fence.encoded()))
        #expect(log.state.region.superseded?.orphanedFrom == 12 && GroupState(log.state.snapshot()) == log.state)
        log.change(.standby, isPaused: true)
        #expect(log.state.region.superseded?.by == report)
        log.change(.standby, isPaused: true, base: try Chain.block(on: nil, slot: 10))
        #expect(log.state.region.superseded == nil && log.state.region.activity == .standby)
    }

    @Test func aGivenUpRegionSurvivesEncodingAndDecoding() {
        let head = BlockID(number: 123, digest: .zero)
        let regions = [
            GivenUpRegion(region: ""), GivenUpRegion(region: "east", epoch: Epoch(1 << 60)),
            GivenUpRegion(region: "east", known: Self.known),
            GivenUpRegion(
                region: String(repeating: "e", count: OperatorAct.longestName),
                known: .init(block: BlockReference(head), toldBy: nil, source: .command, ageMS: 1e19)),
        ]
        var random = SplitMix64(seed: 12)
        for region in regions {
            let change = RegionChange(
                expects: 1, epoch: 2, activity: .active, isPaused: false, isForced: true, givenUp: region)
            let bytes = change.encoded()
            #expect(RegionChange(encoded: bytes) == change && RegionChange(encoded: bytes + [0]) == nil)
            for length in bytes.indices { #expect(RegionChange(encoded: Array(bytes[..<length])) == nil) }
            for _ in 0..<2000 {
                var damaged = bytes
                damaged[Int.random(in: 0..<damaged.count, using: &random)] = UInt8.random(in: 0...255, using: &random)
                if let read = RegionChange(encoded: damaged) { #expect(read.encoded() == damaged) }
            }
        }
        let long = GivenUpRegion(region: String(repeating: "e", count: OperatorAct.longestName + 1))
        let change = RegionChange(expects: 1, epoch: 2, activity: .active, isPaused: false, givenUp: long)
        #expect(RegionChange(encoded: change.encoded()) == nil)
    }

    @Test func mergingPrefersTheHigherBlockAndThenTheNewerReport() {
        func word(_ number: UInt32, _ age: Milliseconds) -> GivenUpRegion.Known {
            .init(
                block: BlockReference(BlockID(number: number, digest: .zero)), toldBy: nil, source: .command, ageMS: age
            )
        }
        func region(_ number: UInt32, _ age: Milliseconds, epoch: Epoch = 0) -> GivenUpRegion {
            GivenUpRegion(region: "east", epoch: epoch, known: word(number, age))
        }
        let nothing = GivenUpRegion(region: "east")
        let own = GivenUpRegion(region: "east", known: Self.known)
        #expect(nothing.merged(with: nothing) == nothing && own.merged(with: nothing) == own)
        #expect(nothing.merged(with: own) == own)
        #expect(own.merged(with: region(122, 0)) == own && own.merged(with: region(123, 1300)) == own)
        #expect(own.merged(with: region(124, 9000)).known == word(124, 9000))
        #expect(own.merged(with: region(123, 1100)).known == word(123, 1100))
        // The epoch and the block are merged independently.
        #expect(
            own.merged(with: region(122, 0, epoch: 7)) == GivenUpRegion(region: "east", epoch: 7, known: Self.known))
        #expect(region(1, 0, epoch: 7).merged(with: own) == GivenUpRegion(region: "east", epoch: 7, known: Self.known))
    }

    /// Two peers that exchange second-hand reports must not reset the age of a report.
    @Test func secondHandReportsDoNotResetTheAgeOfAReport() {
        func report(_ number: UInt32, epoch: Epoch = 3) -> RegionReport {
            RegionReport(
                name: "west", epoch: epoch, activity: .active, activatedEpoch: 2, isCurrent: false,
                head: BlockID(number: number, digest: .zero))
        }
        func at(_ milliseconds: Int64) -> Instant { Instant(nanoseconds: milliseconds * 1_000_000) }
        var watch = RegionWatch(others: ["west", "north"])
        #expect(watch.givenUp(nil, at: at(1000)) == GivenUpRegion(region: ""))
        watch.hear(report(7), from: PeerID(2), at: at(1000))
        for time in stride(from: Int64(2000), through: 9000, by: 1000) {
            // Another peer of this group passes on the same old report.
            watch.hear(report(7).asSecondHand, from: PeerID(2), at: at(1000))
            #expect(watch.heard["west"]?.at == at(1000))
            #expect(watch.givenUp(nil, at: at(time)).known?.ageMS == Milliseconds(Double(time - 1000)))
        }
        // A report from a lagging peer changes neither the known block nor its source.
        watch.hear(report(5), from: PeerID(3), at: at(10_000))
        // An old second-hand report does not make a newer report look older.
        watch.hear(report(7).asSecondHand, from: PeerID(2), at: at(1000))
        let known = watch.givenUp("west", at: at(10_500))
        #expect(
            known.known == .init(block: BlockReference(report(7).head ?? .zero), toldBy: 2, source: .beacon, ageMS: 500)
        )
        watch.hear(report(5, epoch: 2), from: PeerID(3), at: at(11_000))
        #expect(watch.givenUp("west", at: at(11_500)).known?.ageMS == 500)
        watch.hear(report(8), from: PeerID(3), at: at(12_000))
        #expect(watch.givenUp("west", at: at(12_000)).known?.toldBy == 3)
        #expect(watch.givenUp("west", at: at(12_000)).epoch == 3)
        #expect(watch.givenUp("north", at: at(12_000)) == GivenUpRegion(region: "north"))
        #expect(watch.givenUp(nil, at: at(12_000)).region == "west")
    }

    @Test func entriesAreReadAsTheyWereWritten() {
        let records: [Record] = [
            .confirm(expects: Epoch(1 << 40), Self.act("c")), .switchBegins(Self.note("a", kind: .forced)),
            .switchEnds(SwitchEnd(id: "a", isDone: false, summary: "why", at: -5)),
            .switchEnds(SwitchEnd(id: "a", isDone: true, summary: "", gapMS: -1, at: 5)),
            .leftBehind(by: Self.report(.active, epoch: 7, activated: 3), orphanedFrom: .max, at: -1),
        ]
        var random = SplitMix64(seed: 11)
        for record in records {
            let bytes = record.encoded()
            #expect(Record(encoded: bytes) == record && Record(encoded: bytes + [0]) == nil)
            for length in bytes.indices { #expect(Record(encoded: Array(bytes[..<length])) == nil) }
            for _ in 0..<2000 {
                var damaged = bytes
                damaged[Int.random(in: 0..<damaged.count, using: &random)] = UInt8.random(in: 0...255, using: &random)
                if let read = Record(encoded: damaged) { #expect(read.encoded() == damaged) }
            }
        }
        let report = Self.report(.activating, epoch: 7, activated: 3, isCurrent: false)
        #expect(RegionReport(encoded: report.encoded()) == report)
        for switchID in [nil, "a"] {
            for renews in [false, true] {
                for superseder in [nil, report] {
                    for act in [nil, Self.act("x")] {
                        let change = RegionChange(
                            expects: 1, epoch: 2, activity: .standby, isPaused: true, base: [1, 2], act: act,
                            switchID: switchID, renews: renews, superseder: superseder, orphanedFrom: 7)
                        #expect(RegionChange(encoded: change.encoded()) == change)
                        #expect(RegionChange(encoded: change.encoded() + [0]) == nil)
                    }
                }
            }
        }
    }

    // MARK: - Fencing

    private func trio(returnGate: Duration? = nil) throws -> Trio {
        let trio = try Trio(otherRegions: ["west"], returnGate: returnGate)
        trio.elect(0)
        trio.lead(for: .milliseconds(1500))
        return trio
    }

    @Test func aSupersededRegionStopsAtOnceAndFencesItself() throws {
        let trio = try trio()
        #expect(trio.obstacle(0) == nil)
        trio.hear(Self.report(.standby, epoch: 90, activated: 1, isCurrent: false), at: 0)
        // Neither a standby region's epoch nor an earlier activation blocks production.
        #expect(trio.obstacle(0) == nil)
        trio.cut = [1, 2]
        trio.hear(Self.report(.active, epoch: 91, activated: 91), at: 0)
        // The leader stops producing before the change is committed.
        #expect(trio.obstacle(0) == .regionsInConflict)
        let block = try Chain.block(on: nil, slot: 10)
        #expect(try trio.answer(to: block, at: 0) == .refused(.init(.regionsInConflict)))
        trio.cut = []
        trio.lead(for: .milliseconds(300))
        for replica in trio.replicas {
            #expect(replica.state.region.activity == .standby && replica.state.region.epoch == 2)
            #expect(replica.state.region.superseded?.by.activatedEpoch == 91)
        }
        // A later activation than the other region's lets this region produce again.
        let change = RegionChange(expects: 2, epoch: 92, activity: .active, isPaused: false)
        guard case .applied? = trio.answer(to: .region(change), at: 0) else {
            Issue.record("it was not activated again")
            return
        }
        #expect(trio.obstacle(0) == nil && trio.replicas[0].state.region.superseded == nil)
    }

    /// The other region may have been made standby since by a planned switch to a third one.
    @Test func aLaterActivationFencesTheRegionEvenAfterItHasEnded() throws {
        let trio = try trio()
        trio.hear(Self.report(.standby, epoch: 93, activated: 91, isCurrent: false), at: 0)
        trio.lead(for: .milliseconds(300))
        #expect(trio.replicas[1].state.region.activity == .standby)
    }

    @Test func aNewLeaderActsOnReportsItReceivedAsAFollower() throws {
        let trio = try trio()
        trio.hear(Self.report(.active, epoch: 91, activated: 91), at: 1)
        #expect(trio.replicas[1].state.region.activity == .active)
        trio.cut = [0]
        trio.elect(1)
        // The new leader must not produce, even briefly.
        #expect(trio.obstacle(1) != nil)
        trio.lead(for: .milliseconds(1500))
        #expect(trio.replicas[1].state.region.activity == .standby)
    }

    @Test func regionsWithEqualEpochsStopUntilOneBecomesStandby() throws {
        let trio = try trio()
        trio.hear(Self.report(.active, epoch: 1, activated: 1), at: 0)
        #expect(trio.obstacle(0) == .regionsInConflict)
        trio.lead(for: .milliseconds(300))
        // Neither activation is later, so neither region fences itself.
        #expect(trio.replicas[0].state.region.activity == .active && trio.obstacle(0) == .regionsInConflict)
        // An older report does not replace a newer one.
        trio.hear(Self.report(.standby, epoch: 2, activated: 1), at: 0)
        trio.hear(Self.report(.active, epoch: 1, activated: 1), at: 0)
        #expect(trio.obstacle(0) == nil)
    }

    @Test func reportsOfUnconfiguredRegionsAreIgnored() throws {
        let trio = try trio()
        trio.hear(Self.report(.active, epoch: 91, activated: 91, name: "north"), at: 0)
        #expect(trio.obstacle(0) == nil)
    }

    // MARK: - The return gate

    @Test func aGroupThatComesBackAsksTheOthersFirst() throws {
        let trio = try trio(returnGate: .seconds(10))
        // The group is new, so it has no recent block to show that it was producing.
        #expect(trio.obstacle(0) == .regionUnconfirmed)
        // A report that is not current, or is second-hand, does not confirm the region.
        trio.hear(Self.report(.standby, epoch: 1, activated: 0, isCurrent: false), at: 0)
        trio.hear(Self.report(.standby, epoch: 1, activated: 0).asSecondHand, at: 0)
        #expect(trio.obstacle(0) == .regionUnconfirmed)
        trio.hear(Self.report(.standby, epoch: 1, activated: 0), at: 0)
        #expect(trio.obstacle(0) == nil)
    }

    /// The other region may have been activated at the same moment.
    @Test func onlyALaterAnswerOfAStoppedRegionsLeaderConfirmsAnActivation() throws {
        let trio = try trio(returnGate: .seconds(10))
        #expect(trio.change(0, activity: .standby))
        trio.cut = [0]
        trio.elect(1)
        var report = Self.report(.standby, epoch: 1, activated: 0)
        trio.hear(report, at: 1)
        trio.lead(for: .milliseconds(1500))
        #expect(trio.change(1, activity: .active) && trio.obstacle(1) == .regionUnconfirmed)
        report.isOfFollower = true
        for report in [report, Self.report(.active, epoch: 2, activated: 2)] {
            trio.hear(report, at: 1)
            #expect(trio.obstacle(1) == .regionUnconfirmed)
        }
        trio.hear(Self.report(.standby, epoch: 3, activated: 2), at: 1)
        #expect(trio.obstacle(1) == nil)
    }

    @Test func aReportFromBeforeTheElectionDoesNotConfirmTheRegion() throws {
        let trio = try trio(returnGate: .seconds(10))
        trio.hear(Self.report(.standby, epoch: 1, activated: 0), at: 1)
        trio.lead(for: .seconds(1))
        trio.cut = [0]
        trio.elect(1)
        trio.lead(for: .milliseconds(1500))
        #expect(trio.obstacle(1) == .regionUnconfirmed)
        trio.hear(Self.report(.standby, epoch: 1, activated: 0), at: 1)
        #expect(trio.obstacle(1) == nil)
    }

    @Test(arguments: [0, 19, 20, 21, 22, 3000]) func aRecentHeadBlockConfirmsTheRegion(age: UInt32) throws {
        let trio = try trio(returnGate: .seconds(10))
        trio.hear(Self.report(.standby, epoch: 1, activated: 0), at: 0)
        trio.setWallClock(toSlot: 5000)
        guard case .committed? = try trio.answer(to: try Chain.block(on: nil, slot: 5000), at: 0) else {
            Issue.record("the block was not committed")
            return
        }
        trio.lead(for: .milliseconds(200))
        trio.setWallClock(toSlot: 9000)
        trio.cut = [0]
        trio.elect(1)
        trio.lead(for: .milliseconds(1500))
        #expect(trio.obstacle(1) == .regionUnconfirmed)
        trio.setWallClock(toSlot: 5000 + age)
        trio.step(1, .tick)
        #expect(trio.obstacle(1) == (age <= 20 ? nil : .regionUnconfirmed))
    }

    @Test(arguments: [4990, 5010], [false, true])
    func aSurvivorsAnswerDoesNotCoverAnAbsenceBeforeIt(slotOfSurvival: UInt32, wasAway: Bool) throws {
        let trio = try trio(returnGate: .seconds(10))
        var report = Self.report(.standby, epoch: 1, activated: 0)
        trio.hear(report, at: 0)
        trio.setWallClock(toSlot: 5000)
        _ = try trio.answer(to: try Chain.block(on: nil, slot: 5000), at: 0)
        trio.lead(for: .seconds(20))
        if wasAway { trio.now = trio.now + .seconds(60) }
        trio.cut = [0]
        trio.elect(1)
        trio.lead(for: .milliseconds(1500))
        report.survivedAt = BlockTimestamp(slot: slotOfSurvival).unixMilliseconds
        trio.hear(report, at: 1)
        #expect(trio.obstacle(1) == (wasAway && slotOfSurvival > 5000 ? .regionUnconfirmed : nil))
        _ = trio.answer(to: .record(.confirm(expects: 1, Self.act("c"))), at: 1)
        #expect(trio.obstacle(1) == nil)
    }

    @Test func aRecentBaseBlockDoesNotConfirmTheRegion() throws {
        let trio = try trio(returnGate: .seconds(10))
        let rebase = RegionChange(
            expects: 1, epoch: 2, activity: .active, isPaused: false, base: try Chain.block(on: nil, slot: 5000))
        guard case .applied? = trio.answer(to: .region(rebase), at: 0) else {
            Issue.record("the block was not given")
            return
        }
        trio.setWallClock(toSlot: 5000)
        trio.step(0, .tick)
        #expect(trio.obstacle(0) == .regionUnconfirmed)
    }

    @Test func anOperatorsConfirmationLastsUntilTheNextAbsence() throws {
        let trio = try trio(returnGate: .seconds(10))
        #expect(
            trio.answer(to: .record(.confirm(expects: 7, Self.act("c"))), at: 0)
                == .refused(.doesNotFit(.epochChanged(1))))
        #expect(trio.obstacle(0) == .regionUnconfirmed)
        guard case .applied? = trio.answer(to: .record(.confirm(expects: 1, Self.act("c"))), at: 0) else {
            Issue.record("the confirmation was refused")
            return
        }
        #expect(trio.obstacle(0) == nil)
        // The confirmation is replicated, so it survives a change of leader without any report.
        trio.cut = [0]
        trio.elect(1)
        trio.lead(for: .milliseconds(1500))
        #expect(trio.obstacle(1) == nil)
        trio.cut = [1]
        trio.now = trio.now + .seconds(11)
        trio.elect(2)
        trio.lead(for: .milliseconds(1500))
        #expect(trio.obstacle(2) == .regionUnconfirmed, "it is no proof for a later absence, even without a block")
    }

    /// West has answered once, and is then switched off. The region makes no block, as between the turns of its producer.
    private func confirmedTrio() throws -> Trio {
        let trio = try trio(returnGate: .seconds(10))
        trio.hear(Self.report(.standby, epoch: 1, activated: 0), at: 0)
        trio.lead(for: .seconds(60))
        return trio
    }

    @Test func aRegionThatHasKeptItsQuorumNeedsNoAnswerAfterChangesOfLeader() throws {
        let trio = try confirmedTrio()
        trio.exchangeConfirmations()
        for (old, new) in [(0, 1), (1, 2), (2, 0)] {
            trio.cut = [old]
            trio.elect(new)
            trio.lead(for: .milliseconds(1500))
            #expect(trio.obstacle(new) == nil)
            trio.lead(for: .seconds(60))
            trio.cut = []
            trio.lead(for: .milliseconds(500))
            // The old leader was absent, and learns from the others that the region was not.
            #expect(trio.replicas[old].confirmedActivation(at: trio.now) == nil)
            trio.exchangeConfirmations()
            #expect(trio.replicas[old].confirmedActivation(at: trio.now) == 1)
        }
    }

    @Test func aFollowerTellsANewLeaderThatTheRegionHasNotBeenAbsent() throws {
        let trio = try confirmedTrio()
        trio.replicas[2].hear(confirmedActivation: 1, from: PeerID(0), at: trio.now)
        trio.cut = [0]
        trio.elect(1)
        trio.lead(for: .milliseconds(1500))
        #expect(trio.obstacle(1) == .regionUnconfirmed)
        trio.replicas[1].hear(confirmedActivation: 2, from: PeerID(2), at: trio.now)
        #expect(trio.obstacle(1) == .regionUnconfirmed, "that is another activation")
        trio.lead(for: .seconds(10))
        trio.replicas[1].hear(confirmedActivation: 1, from: PeerID(0), at: trio.now)
        #expect(trio.obstacle(1) == .regionUnconfirmed, "the report of a silent peer may be of any age")
        trio.exchangeConfirmations()
        #expect(trio.obstacle(1) == nil)
    }

    @Test(arguments: [0, 1]) func aRegionThatWasAbsentAsksWhateverItsPeersKnewBefore(leader: Int) throws {
        let trio = try confirmedTrio()
        trio.exchangeConfirmations()
        trio.now = trio.now + .seconds(11)
        #expect(trio.replicas.allSatisfy { $0.confirmedActivation(at: trio.now) == nil })
        // These reports have waited in the sockets.
        for id in [1, 2] { trio.replicas[id].hear(confirmedActivation: 1, from: PeerID(0), at: trio.now) }
        trio.step(0, .tick)
        trio.elect(leader)
        trio.lead(for: .milliseconds(1500))
        trio.exchangeConfirmations()
        #expect(trio.obstacle(leader) == .regionUnconfirmed)
    }

    @Test func withoutAReturnGateNoConfirmationIsNeeded() throws {
        #expect(try trio(returnGate: nil).obstacle(0) == nil)
    }

    @Test func aPeerOutOfContactDoesNotMarkItsReportAsCurrent() throws {
        let trio = try trio()
        for replica in trio.replicas {
            #expect(replica.regionReport(named: "east", at: trio.now)?.isCurrent == true)
        }
        trio.cut = [2]
        trio.lead(for: .seconds(2))
        trio.now = trio.now + .seconds(4)
        trio.step(2, .tick)
        #expect(trio.replicas[2].regionReport(named: "east", at: trio.now)?.isCurrent == false)
        // A leader whose lease has run out may have been replaced.
        #expect(trio.replicas[0].regionReport(named: "east", at: trio.now)?.isCurrent == false)
    }
}
