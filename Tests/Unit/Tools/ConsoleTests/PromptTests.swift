// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Checks
import Operations
import Testing
import Vocabulary

@testable import Console
@testable import StatusFixtures

@Suite struct PromptTests {
    private func prompt(_ fixture: PeerFixture?, age: Duration = .zero, isEnabled: Bool = false) -> String {
        let now = ContinuousClock.now
        let target = PeerTarget(region: nil, id: nil, api: url("east", 2), origin: .given)
        return Prompt(
            target, fixture.map { LastStatus(status: $0.status, at: now - age) }, now: now, isEnabled: isEnabled
        )
        .text { text, _ in text }
    }

    @Test func thePromptShowsWhetherThePeerMayProduce() {
        #expect(prompt(.leader()) == "east/2 LEADER #1034 ok> ")
        #expect(prompt(.follower(3)) == "east/3 follower #1034> ")
        #expect(
            prompt(.leader { ($0.can, $0.reason) = (false, .noQuorum) }) == "east/2 LEADER #1034 no_quorum> ")
        #expect(prompt(.follower(3) { $0.reason = .noLeader }) == "east/3 follower #1034 no_leader> ")
        #expect(
            prompt(.leader { ($0.can, $0.active, $0.reason) = (false, false, .regionStandby) })
                == "east/2 LEADER #1034 standby> ")
        #expect(prompt(.follower(3) { $0.paused = true }) == "east/3 follower #1034 paused> ")
        #expect(
            prompt(.follower(3) { ($0.active, $0.state) = (false, .activating) })
                == "east/3 follower #1034 activating> ")
        #expect(prompt(.follower(3) { $0.head = nil }) == "east/3 follower> ")
        #expect(prompt(.leader(), isEnabled: true) == "east/2 LEADER #1034 ok enabled> ")
    }

    @Test func aStandbyShowsTheChainsHeadAndTroubleInAnyRegion() {
        func prompt(east: [StatusReply]) -> String {
            let (west, now) = (standby("west"), ContinuousClock.now)
            let last = west[0].answer.map { LastStatus(status: $0.status, at: now) }
            return Prompt(west[0].target, last, in: view(hearingEachOther(west + east)), now: now, isEnabled: false)
                .text { text, _ in
                    text
                }
        }
        let east = [PeerFixture.follower(1), .leader(), .follower(3)].map(\.report)
        #expect(prompt(east: east) == "west/1 LEADER #1034 standby> ")
        #expect(prompt(east: [missing(1)] + east.dropFirst()) == "west/1 LEADER #1034 standby !east> ")
        #expect(prompt(east: (1...3).map { missing($0) }) == "west/1 LEADER #1000 standby !east:unreachable> ")
        let refusal = PeerFailure.httpError(status: 401, name: "unauthorized", message: "")
        #expect(prompt(east: (1...3).map { missing($0, refusal) }).hasSuffix(" !east:denied> "))
        #expect(prompt(east: [PeerFixture.leader(1).report] + east.dropFirst()).contains(" ALARM "))
    }

    @Test func aStaleStatusIsShownWithItsAge() {
        #expect(prompt(.leader(), age: .seconds(12)) == "east/2 LEADER #1034 ?12s> ")
        #expect(prompt(.leader(), age: .seconds(3)) == "east/2 LEADER #1034 ok> ")
        #expect(prompt(nil) == "10.0.0.2:9988 ?> ")
    }

    @Test func aPeersStatusCannotInjectEscapeSequences() {
        #expect(!prompt(.follower(3) { $0.reason = .init(rawValue: "\u{1b}[31m") }).contains("\u{1b}"))
    }
}

@Suite struct ClusterEventTests {
    private func events(_ old: [StatusReply], _ new: [StatusReply]) -> [String] {
        ClusterEvent.between(ClusterView(Inspection(reports: old)), ClusterView(Inspection(reports: new)))
            .map { ($0.region.map { $0 + ": " } ?? "") + $0.text }
    }

    private let well = [PeerFixture.follower(1), .leader(), .follower(3)].map(\.report)

    @Test func noEventIsReportedWithoutAChange() {
        #expect(events(well, well) == [])
        let moved = [
            PeerFixture.follower(1) { ($0.head, $0.commit) = (1040, 130) },
            .leader { ($0.head, $0.commit) = (1040, 130) },
            .follower(3),
        ]
        #expect(events(well, moved.map(\.report)) == [])
    }

    @Test func aNewLeaderAndItsLeaseAreReported() {
        let new = [
            PeerFixture.leader(1) { ($0.term) = 8 }, .follower(2) { ($0.term, $0.leader) = (8, 1) },
            .follower(3) { ($0.term, $0.leader) = (8, 1) },
        ].map(\.report)
        #expect(
            events(well, new) == ["east: peer 1 leads now (was peer 2), term 8", "east: peer 1 holds the lease"])
    }

    @Test func anAlarmEndsOnlyIfAllRegionsShowThat() {
        let both =
            well
            + [PeerFixture.follower(1), .leader(), .follower(3)].map { peer in
                var peer = peer
                peer.region = "west"
                return peer.report
            }
        #expect(events(both, well + standby("west")).contains("the alarm has ended: east is active, west is standby"))
        let silent = events(both, well + (1...3).map { missing($0, region: "west") })
        #expect(silent.first?.hasPrefix("the alarm can no longer be checked") == true, "\(silent)")
    }

    @Test func aLostLeaseIsReported() {
        let new = [
            PeerFixture.follower(1), .leader { ($0.can, $0.lease, $0.reason) = (false, false, .leaseExpired) },
            .follower(3),
        ].map(\.report)
        #expect(events(well, new) == ["east: nobody holds the lease (peer 2 did)"])
    }

    @Test func peersThatStopAndResumeAnsweringAreReported() {
        let without = [missing(1)] + [PeerFixture.leader(), .follower(3)].map(\.report)
        #expect(events(well, without) == ["east: peer 1 does not answer (connection refused)"])
        #expect(events(without, well) == ["east: peer 1 answers now"])
    }

    @Test func whenNoPeerAnswersOnlyTheSilenceIsReported() {
        let silent = [missing(1), missing(2), missing(3)]
        #expect(events(well, silent).allSatisfy { $0.contains("does not answer") })
        #expect(events(silent, well).allSatisfy { $0.contains("answers now") })
    }

    @Test func aChangeOfTheRegionsStateIsReported() {
        let stopped = [1, 2, 3].map { id in
            PeerFixture(
                id: id, role: id == 2 ? .leader : .follower, active: false, epoch: 4,
                reason: id == 2 ? .regionStandby : .notLeader, lease: id == 2, state: .standby
            ).report
        }
        let active = [1, 2, 3].map { id in
            PeerFixture(
                id: id, role: id == 2 ? .leader : .follower, can: id == 2, reason: id == 2 ? nil : .notLeader,
                state: .active
            ).report
        }
        #expect(events(active, stopped) == ["east: is standby now (was active), epoch 4"])
    }

    @Test func aDeadPeerIsReplacedByTheLeaderAndASlowOneIsKept() {
        var watcher = Watcher()
        let slow = [missing(3, .noAnswer(withinMS: 1000))] + well.dropLast()
        let replacements = [well, slow, slow, [missing(1), missing(2), missing(3)]].map { reports in
            _ = watcher.observe(Inspection(reports: reports))
            return watcher.replacement(for: well[2].target)?.id
        }
        #expect(replacements == [nil, nil, 2, nil])
    }

    @Test func aLastingFindingIsAnnouncedWhenItBeginsAndWhenItEnds() {
        var watcher = Watcher()
        let start = ContinuousClock.now
        let lines = (0..<30).flatMap { second in
            let isDown = second == 2 || (10..<20).contains(second)
            let round = Inspection(reports: isDown ? [missing(1)] + well.dropFirst() : well)
            return watcher.observe(round, at: start + .seconds(second)).events.compactMap { event in
                event.finding.map { "\(second) \(event.kind.rawValue) \($0.check.name)" }
            }
        }
        #expect(lines == ["13 finding_began peers_answer", "23 finding_ended peers_answer"])
    }

    @Test func theSameFindingOfTwoPeersIsOneLineForAReader() {
        var watcher = Watcher()
        let start = ContinuousClock.now
        let reports = well.map { report in
            guard var answer = report.answer, answer.status.peer.id != 2 else { return report }
            answer.status.evidence.automaticReboot = "/etc/apt/apt.conf.d/50unattended-upgrades"
            return StatusReply(target: report.target, outcome: .success(answer))
        }
        let events = (0..<5).flatMap { watcher.observe(Inspection(reports: reports), at: start + .seconds($0)).events }
        #expect(events.map(\.peer) == [1, 3])
        let lines = ClusterEvent.merging(events).map(\.text)
        #expect(lines.count == 1 && lines[0].hasPrefix("! on peers 1 and 3, the machine reboots"), "\(lines)")
    }

    @Test func aLostRegionIsAnnouncedWithItsCommandOnceNobodyHearsIt() {
        var watcher = Watcher()
        let start = ContinuousClock.now
        let remedies = (0..<20).flatMap { second in
            let heard = StatusDocument.OtherRegion(name: "east", ageMS: Milliseconds(Double(second) * 1000))
            let west = standby("west").map { report in
                guard var answer = report.answer else { return report }
                answer.status.regions = [heard]
                return StatusReply(target: report.target, outcome: .success(answer))
            }
            let round = Inspection(reports: west + (1...3).map { missing($0) })
            return watcher.observe(round, at: start + .seconds(second)).events.compactMap(\.finding?.remedy)
        }
        #expect(remedies.map { $0.contains("--force") } == [false, true], "\(remedies)")
    }

    @Test func aPeerThatIsSlowOnceHasNotGone() {
        let first = Inspection(reports: well)
        let slow = Inspection(reports: [missing(1, .noAnswer(withinMS: 1000))] + well.dropFirst())
        let refused = Inspection(reports: [missing(1)] + well.dropFirst())
        #expect(Watcher.smoothed(first, slow) == first)
        #expect(Watcher.smoothed(slow, slow) == slow, "a second timeout is shown")
        #expect(Watcher.smoothed(first, refused) == refused, "a refused connection is shown at once")
        #expect(Watcher.smoothed(nil, slow) == slow)
    }
}
