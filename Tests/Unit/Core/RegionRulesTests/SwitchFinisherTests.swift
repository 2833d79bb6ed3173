// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Guard
import Raft
import RegionRules
import Testing
import Vocabulary

@testable import ReplicaFixtures
@testable import ReplicatedState

/// The command of a forced switch to west has ended before the activation. The simulations cover planned switches.
@Suite struct SwitchFinisherTests {
    /// The first call that west's leader makes by itself within 10 s.
    /// - Parameter east: what east reports; nil if it is silent.
    private func firstCall(east: RegionActivity?, isCommandAlive: Bool = false) throws -> RegionCall.Verb? {
        let trio = try Trio(startsActive: false, otherRegions: ["east"])
        trio.elect(0)
        trio.lead(for: .seconds(1))
        let record = SwitchRecord(
            id: "s", kind: .forced, from: "east", to: "west", fromExpects: 1,
            toExpects: trio.replicas[0].state.region.epoch)
        let act = OperatorAct(operation: "s/begin", who: "somebody", from: "here", reason: "", at: 1)
        _ = trio.answer(to: .record(.switchBegins(OpenSwitch(record, act: act))), at: 0)
        var finisher = SwitchFinisher()
        for _ in 0..<100 {
            trio.lead(for: SwitchFinisher.interval)
            if let east {
                trio.hear(
                    RegionReport(name: "east", epoch: 1, activity: east, activatedEpoch: 1, isCurrent: true), at: 0)
            }
            if isCommandAlive { finisher.saw(.beginSwitch(record), at: trio.now) }
            let rules = RegionRules(
                region: "west", trio.replicas[0], chain: .logs(hasExternalControl: false) { _ in nil }, at: trio.now)
            if case .state(let verb, _) = finisher.next(rules, wallClock: 1, fetched: { _ in nil })?.call {
                return verb
            }
        }
        return nil
    }

    @Test func itIsCompletedIfNoRegionProduces() throws { #expect(try firstCall(east: .standby) == .activate) }

    @Test func itIsRolledBackIfTheLostRegionProduces() throws { #expect(try firstCall(east: .active) == .deactivate) }

    @Test func itStaysOpenWhileTheOtherRegionIsSilent() throws { #expect(try firstCall(east: nil) == nil) }

    @Test func itIsLeftToItsCommand() throws { #expect(try firstCall(east: .standby, isCommandAlive: true) == nil) }

    @Test(arguments: [false, true])
    func aPlannedSwitchIsClosedWithoutTheOldRegionOnlyIfItWasForcedOn(isForced: Bool) throws {
        let trio = try Trio(startsActive: false, otherRegions: ["east"])
        trio.elect(0)
        trio.lead(for: .seconds(1))
        let epoch = trio.replicas[0].state.region.epoch
        let record = SwitchRecord(id: "s", kind: .planned, from: "east", to: "west", fromExpects: 1, toExpects: epoch)
        let act = OperatorAct(operation: "s/begin", who: "somebody", from: "here", reason: "", at: 1)
        _ = trio.answer(to: .record(.switchBegins(OpenSwitch(record, act: act))), at: 0)
        let activation = RegionChange(
            expects: epoch, epoch: isForced ? 5_000_000 : 9, activity: .active, isPaused: false, switchID: "s",
            isForced: isForced)
        _ = trio.answer(to: .region(activation), at: 0)
        try #require(trio.replicas[0].state.region.activity == .active)
        var (finisher, isClosed) = (SwitchFinisher(), false)
        for _ in 0..<100 {
            trio.lead(for: SwitchFinisher.interval)
            let rules = RegionRules(
                region: "west", trio.replicas[0], chain: .logs(hasExternalControl: false) { _ in nil }, at: trio.now)
            if case .endSwitch = finisher.next(rules, wallClock: 1, fetched: { _ in nil })?.call { isClosed = true }
        }
        #expect(isClosed == isForced)
    }
}
