// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import CommandKit
import Glibc
import Operations
import Testing
import Vocabulary

@testable import DemoAndBench

extension DemoState {
    func screen(at now: Duration) -> DemoScreen { DemoScreen(state: self, now: now, hasUnicode: false) }
}

struct ScreenTests {
    func text(_ state: DemoState, next: String = "the leader is killed in 1.0 s", at time: Duration) -> [String] {
        state.screen(at: time).lines(next: next).map { line in
            let text = line.description
            return String(text.reversed().drop { $0 == " " }.reversed())
        }
    }

    @Test func aFrameShowsTheWholeState() {
        var scenario = Scenario.afterTakeover()
        scenario.answer(1, role: .leader, lease: 642, term: 3, at: .milliseconds(13_280))
        scenario.answer(3, role: .follower, term: 3, at: .milliseconds(13_290))
        #expect(
            text(scenario.state, next: "peer 2 is started again in 3.1 s", at: .milliseconds(13_300)) == [
                "prodha demo  2 regions of 3 peers, a block every 0.5 s      13.3 s   ^C ends it",
                "Peer 1 of east produces (peer 2 is down): 24 blocks on at least 2 disks.",
                "",
                "east, active, epoch 1         term  lease                head  produces",
                "   1  pid 4001     leader        3  #########- 622 ms      25  yes",
                "   2  killed 0.9 s ago",
                "   3  pid 4003     follower      3  no                     25  no: follows",
                "west, standby, epoch 1        term  lease                head  produces",
                "   4  pid 4004     no answer for 12.8 s",
                "   5  pid 4005     no answer for 12.8 s",
                "   6  pid 4006     no answer for 12.8 s",
                "",
                "chain: per slot, who led at its block; '.' no block, x kill, > switch",
                "                                       22222222222222222222222.1  block 25",
                "                                                             x",
                "gaps: last 1.19 s, median 1.19 s, longest 1.19 s; 1 kill, 1 slot missed",
                "switches: none yet",
                "",
                "    1.0 s  peer 2 leads term 2 and holds the lease: block 2 is committed",
                "   12.4 s  killed peer 2, the leader",
                "   13.2 s  peer 1 leads term 3 and holds the lease: no block for 1.19 s",
                "",
                "next: peer 2 is started again in 3.1 s",
            ])
    }

    @Test func theHeadlineReportsAnOutage() {
        var scenario = Scenario()
        scenario.startAll()
        #expect(
            scenario.state.screen(at: .seconds(1)).headline().description
                == "The peers start; 2 of them must agree on a leader.")
        scenario.commit(slots: 2...24, by: 2, term: 2)
        #expect(
            scenario.state.screen(at: .milliseconds(12_300)).headline().description
                == "Peer 2 of east produces: 23 blocks on at least 2 disks.")
        scenario.state.killed(2, at: .milliseconds(12_400))
        #expect(
            scenario.state.screen(at: .milliseconds(12_710)).headline().description
                == "Peer 2, the leader, is dead; peers 1 and 3 elect the next. No block for 0.7 s.")
        scenario.answer(1, role: .leader, term: 3, reason: .leaseWait, at: .milliseconds(12_750))
        #expect(
            scenario.state.screen(at: .milliseconds(12_790)).headline().description
                == "Peer 2 is dead; peer 1 is elected and waits out its lease. No block for 0.8 s.")
        scenario.state.ended(.prodha(3), .signal(SIGKILL), at: .milliseconds(12_800))
        #expect(
            scenario.state.screen(at: .milliseconds(15_010)).headline().description
                == "Only peer 1 runs, which is no quorum: no block for 3.0 s.")
    }

    @Test func theHeadlineReportsAStallWithoutADeath() {
        var scenario = Scenario()
        scenario.startAll()
        scenario.commit(slots: 2...24, by: 2, term: 2)
        #expect(
            scenario.state.screen(at: .milliseconds(14_010)).headline().description
                == "No block is committed for 2.0 s: no running peer may produce.")
    }

    @Test func aSwitchIsOnTheScreen() {
        var scenario = Scenario.afterTakeover()
        scenario.state.beginSwitch(to: DemoRegion.pair[1], .planned, at: .milliseconds(13_100))
        #expect(
            scenario.state.screen(at: .milliseconds(13_400)).headline().description
                == "East is switched to west. No block for 0.2 s.")
        scenario.commit(slot: 27, by: 5, term: 1)
        scenario.state.switchEnded(at: .milliseconds(14_000))
        let lines = text(scenario.state, at: .milliseconds(14_000))
        #expect(lines[1] == "Peer 5 of west produces (peer 2 is down): 25 blocks on at least 2 disks.")
        #expect(lines[13] == "                                     22222222222222222222222.15   block 26")
        #expect(lines[14] == "                                                           x  >")
        #expect(lines[16] == "switches: planned, east to west: gap 0.3 s, slots missed 0, lost 0")
        scenario.state.killed(DemoRegion.pair[1], at: .milliseconds(14_100))
        #expect(
            scenario.state.screen(at: .milliseconds(14_510)).headline().description
                == "No peer of west runs: no block for 1.0 s.")
    }

    @Test func everyFrameFitsTheSmallestTerminal() {
        var scenario = Scenario.afterTakeover()
        scenario.number = 8_999_999
        scenario.commit(slot: 26, by: 1, term: 3, late: 300)
        let reasons = CanProduceReason.known
        for (round, reason) in reasons.enumerated() {
            let time = Duration.milliseconds(13_300 + round)
            scenario.answer(1, role: .candidate, term: 123_456, reason: reason, at: time)
            scenario.answer(3, role: .leader, lease: 750, term: 123_456, at: time)
            let report = Scenario.production(.activating, epoch: 12_000_001)
            scenario.answer(5, role: .leader, lease: 750, term: 123_456, reason: reason, region: report, at: time)
            let lines = scenario.state.screen(at: time).lines(next: "x")
            #expect(lines.count <= 23)
            for line in lines { #expect(line.description.count <= 79, "\(line)") }
        }
    }

    @Test func aSilentPeerIsNotShownWithItsLastStatus() {
        var scenario = Scenario()
        scenario.startAll()
        scenario.answer(1, role: .leader, lease: 700, at: .milliseconds(600))
        #expect(text(scenario.state, at: .milliseconds(700))[4].contains("leader"))
        #expect(
            text(scenario.state, at: .milliseconds(2600))[4] == "   1  pid 4001     no answer for 2.0 s")
    }

    @Test func aLeaseRunsOutOnTheScreenWithoutNews() {
        var scenario = Scenario()
        scenario.startAll()
        scenario.answer(1, role: .leader, lease: 300, at: .milliseconds(600))
        #expect(text(scenario.state, at: .milliseconds(700))[4].contains("###------- 200 ms"))
        #expect(!text(scenario.state, at: .milliseconds(910))[4].contains(" ms"))
    }

    @Test func linesAreCutToTheTerminalAndColouredWhole() {
        var line = ScreenLine("abc", .bad)
        line.add("defgh")
        #expect(line.rendered(width: 5, colors: false) == "abcde")
        #expect(TerminalText.rendered(line.rendered(width: 2, colors: true)) == "\u{1b}[1;31mab\u{1b}[0m")
    }

    @Test func theLocaleDecidesTheCharacters() {
        #expect(DemoTerminal.hasUnicode(["LANG": "en_US.UTF-8"]))
        #expect(!DemoTerminal.hasUnicode(["LANG": "en_US.UTF-8", "LC_ALL": "C"]))
        #expect(!DemoTerminal.hasUnicode([:]))
    }

    @Test func theSummaryIsGoodOnlyWhenTheLogsAre() {
        var scenario = Scenario.afterTakeover()
        scenario.state.end("the 14.0 s are over", at: .seconds(14))
        var verdict = ChainAudit.Verdict(
            heights: 24, peersRead: [1, 2, 3])
        let good = DemoSummary(state: scenario.state, verdict: verdict, took: .seconds(14))
        #expect(good.isGood)
        #expect(
            good.lines.map(\.description) == [
                "prodha demo: 14.0 s, 2 regions of 3 peers",
                "  blocks committed       24 (heights 2 to 25)",
                "  leaders killed         1",
                "  no block for           median 1.19 s, longest 1.19 s around a leader's death",
                "  longest gap at all     1.19 s; a block is due every 0.50 s",
                "  slots missed           1 of 25",
                "  heights with two ids   0 of 24, in the logs of peers 1, 2 and 3",
                "  acknowledged, lost     0",
            ])
        scenario.state.beginSwitch(to: DemoRegion.pair[1], .planned, at: .milliseconds(13_100))
        scenario.commit(slot: 27, by: 5, term: 1)
        let switched = DemoSummary(state: scenario.state, verdict: verdict, took: .seconds(14))
        #expect(
            switched.lines.map(\.description).contains(
                "  planned switch         east to west: gap 0.3 s, slots missed 0, lost 0"))
        verdict.reportedOrphaned = 2
        let told = DemoSummary(state: scenario.state, verdict: verdict, took: .seconds(14))
        #expect(told.isGood)
        #expect(told.lines.contains { $0.description.hasSuffix("reported as lost       2 blocks") })
        verdict.unchained = [9]
        #expect(!DemoSummary(state: scenario.state, verdict: verdict, took: .seconds(14)).isGood)
        verdict.unchained = []
        verdict.falselyReported = [9]
        #expect(!DemoSummary(state: scenario.state, verdict: verdict, took: .seconds(14)).isGood)
        verdict.falselyReported = []
        verdict.reportedOrphaned = 0
        verdict.heightsWithTwoIDs = [7]
        let forked = DemoSummary(state: scenario.state, verdict: verdict, took: .seconds(14), keptIn: "/x")
        #expect(!forked.isGood)
        #expect(forked.lines.contains { $0.description.hasSuffix("1 of 24, in the logs of peers 1, 2 and 3: 7") })
        #expect(!DemoSummary(state: scenario.state, verdict: nil, took: .seconds(14)).isGood)
    }
}
