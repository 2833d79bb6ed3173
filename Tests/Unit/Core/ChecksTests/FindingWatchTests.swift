// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import Operations
import Testing

@testable import StatusFixtures

@Suite struct FindingWatchTests {
    private let deadNodeos = Group { $0.peers[0].nodeos?.reachable = false }
    private let deadPeer = Group { $0.silent = [1] }

    /// The changes while the group goes through these phases, each with its second.
    private func changes(_ phases: (group: Group, seconds: Int)...) throws -> [String] {
        var watch = FindingWatch()
        let assessments = try phases.flatMap { phase in
            repeatElement(try #require(phase.group.view.regions[0].assessment), count: phase.seconds)
        }
        return assessments.enumerated().flatMap { second, assessment in
            let changes = watch.update(assessment, at: .seconds(second))
            return changes.ended.map { "\(second) -\($0.check.name)" }
                + changes.begun.map { "\(second) +\($0.check.name)" }
        }
    }

    @Test func shortFaultsAndShortRecoveriesAreNotReported() throws {
        let lines = try changes(
            (deadPeer, 9), (Group(), 1), (deadPeer, 20), (Group(), 9), (deadPeer, 21), (Group(), 20))
        #expect(lines == ["20 +peers_answer", "70 -peers_answer"])
    }

    @Test func aFindingDoesNotEndBecauseItsPeerHasDied() throws {
        let lines = try changes((deadNodeos, 20), (deadPeer, 20), (deadNodeos, 20), (Group(), 20))
        #expect(lines == ["10 +nodeos_answers", "30 +peers_answer", "50 -peers_answer", "70 -nodeos_answers"])
    }

    @Test func aPeerThatIsCutOffDoesNotAnnounceItsOwnReturn() {
        func showsReturn(_ group: Group) -> Bool {
            Assessment(CheckInput(group.peers[0], others: [], now: PeerFixture.inDays(0))).showsEnd(
                of: .init(check: "peers_answer", peer: 1))
        }
        var group = Group { $0.cut(1, 3) }
        #expect(showsReturn(group))
        group.cut(1, 2)
        group.loseLeader(1)
        #expect(!showsReturn(group))
    }

    @Test func consequencesOnlyRaiseTheImpactOfTheirCause() throws {
        let withoutQuorum = Group { $0.silent = [1, 3] }
        #expect(try changes((withoutQuorum, 20)) == ["10 +peers_answer", "10 +peers_answer"])
        var watch = FindingWatch()
        let impacts = try [deadPeer, withoutQuorum, withoutQuorum].enumerated().map { step, group in
            watch.update(try #require(group.view.regions[0].assessment), at: .seconds(10 * step)).lasting.map(\.impact)
                .max()
        }
        #expect(impacts == [nil, nil, .critical])
    }

    @Test func aLateConsequenceDoesNotHideItsCause() throws {
        let lines = try changes((deadPeer, 9), (Group { $0.silent = [1, 3] }, 9), (Group(), 20))
        #expect(lines == ["15 +peers_answer", "28 -peers_answer"])
    }
}

@Suite struct LastingStatesTests {
    private func reports(interval: Duration?, holds: (Int) -> Bool) -> [Int: LastingStates<Int>.Report] {
        var states = LastingStates<Int>()
        return (0...200).reduce(into: [:]) { reports, second in
            reports[second] = states.update(
                0, holds: holds(second), patience: .seconds(10), interval: interval, at: .seconds(second))
        }
    }

    @Test func aStateIsReportedWhenItHasLastedAtEachIntervalAndWhenItEnds() {
        var expected: [Int: LastingStates<Int>.Report] = [15: .holds(.seconds(10)), 150: .ended(.seconds(145))]
        #expect(reports(interval: nil) { (5..<150).contains($0) } == expected)
        (expected[75], expected[135]) = (.holds(.seconds(70)), .holds(.seconds(130)))
        #expect(reports(interval: .seconds(60)) { (5..<150).contains($0) } == expected)
    }

    @Test func aShortStateIsNotReported() { #expect(reports(interval: .seconds(60)) { $0 % 10 != 0 }.isEmpty) }
}
