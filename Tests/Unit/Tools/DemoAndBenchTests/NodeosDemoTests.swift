// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Foundation
import Testing
import Vocabulary

@testable import DemoAndBench

/// The scripted state of a demonstration with nodeos, like `Scenario`.
struct NodeosScenario {
    var state = DemoState(regions: [DemoRegion.single], grid: Scenario.grid, hasNodeos: true)
    var number: UInt32 = 1

    mutating func start(_ peer: Int, at time: Duration = .zero, pid: Int32 = 4000) {
        state.started(.nodeos(peer), pid: pid + Int32(peer) * 2, at: time)
        state.started(.prodha(peer), pid: pid + Int32(peer) * 2 + 1, at: time)
    }

    mutating func answer(
        _ peer: Int, leads: Bool = false, condition: NodeosCondition = "well", nodeosHead: UInt32? = nil,
        reason: CanProduceReason? = .notLeader, at time: Duration
    ) {
        var nodeos = StatusDocument.Nodeos(http: "", reachable: condition != "unreachable", condition: condition)
        nodeos.production = leads ? "resumed" : "paused"
        nodeos.head = .init(blockNum: nodeosHead ?? number, blockID: "")
        let status = StatusDocument(
            peer: .init(
                id: peer, region: "default", address: "", api: "", version: "", uptimeMS: 0,
                time: UTCInstant(seconds: 0)),
            raft: .init(
                role: leads ? .leader : .follower, term: 3, leaderID: 1, commitIndex: 0, appliedIndex: 0, lastIndex: 0,
                snapshotIndex: 0, quorumSize: 2, lease: .init(held: leads, remainingMS: leads ? 700 : 0, expiryMS: 750)),
            peers: [],
            production: .init(
                state: .active, activatedEpoch: 1, epoch: 1, paused: false, canProduce: leads,
                reason: leads ? nil : reason,
                head: .init(blockNum: number, blockID: "")), nodeos: nodeos, evidence: .init(service: "prodha"))
        state.answered(peer, status, at: time)
    }

    mutating func commit(slots: ClosedRange<Int>, by peer: Int, term: UInt64) {
        for slot in slots {
            number += 1
            state.committed(
                number: number, slot: slot, by: peer, term: term, at: Scenario.grid.start(of: slot) + .milliseconds(10))
        }
    }

    /// Peer 2 made 23 blocks, died at 12.4 s with its nodeos, and peer 1 took over.
    static func afterTakeover() -> NodeosScenario {
        var scenario = NodeosScenario()
        for peer in 1...3 { scenario.start(peer) }
        scenario.state.started(.outside, pid: 4010, at: .seconds(1))
        scenario.commit(slots: 2...24, by: 2, term: 2)
        scenario.state.killed(2, at: .milliseconds(12_400))
        scenario.commit(slots: 26...26, by: 1, term: 3)
        for _ in 0..<70 { scenario.state.transactions += 1 }
        return scenario
    }
}

struct NodeosStoryTests {
    @Test func aPeerIsBackWhenItsNodeosIs() {
        var scenario = NodeosScenario.afterTakeover()
        scenario.state.started(.nodeos(2), pid: 5000, at: .seconds(16))
        #expect(scenario.state.down == [2], "its prodha is still missing")
        scenario.state.started(.prodha(2), pid: 5001, at: .seconds(16))
        #expect(scenario.state.catchingUp == [2])
        scenario.answer(2, condition: "unreachable", at: .milliseconds(16_300))
        scenario.answer(2, condition: "behind", nodeosHead: 20, at: .milliseconds(16_400))
        #expect(scenario.state.catchingUp == [2])
        scenario.answer(2, at: .milliseconds(16_500))
        #expect(scenario.state.catchingUp == [])
        #expect(scenario.state.journal.last?.text == "peer 2 has caught up on 1 block, 0.50 s after its start")
    }

    @Test func aNodeosAloneComesBackToo() {
        var scenario = NodeosScenario.afterTakeover()
        scenario.state.ended(.nodeos(3), .signal(SIGKILL), at: .seconds(14))
        scenario.state.started(.nodeos(3), pid: 5000, at: .seconds(16))
        #expect(scenario.state.catchingUp == [3])
        scenario.answer(3, at: .milliseconds(16_700))
        #expect(scenario.state.journal.last?.text == "peer 3 has caught up, 0.70 s after its start")
    }

    @Test func aLeaderThatLosesItsNodeosIsAnOutage() {
        var scenario = NodeosScenario.afterTakeover()
        scenario.state.ended(.nodeos(1), .signal(SIGKILL), at: .milliseconds(13_100))
        #expect(scenario.state.deadLeader == 1)
        #expect(scenario.state.voting == [1, 3])
        #expect(scenario.state.journal.last?.text == "peer 1's nodeos, the leader: killed by somebody else")
        #expect(
            scenario.state.screen(at: .milliseconds(13_210)).headline().description
                == "Peer 1 lost its nodeos; peer 3 can take over. No block for 0.2 s.")
        // A block that its nodeos made earlier does not end the outage.
        scenario.commit(slots: 27...27, by: 1, term: 3)
        #expect(scenario.state.deadLeader != nil)
        scenario.commit(slots: 28...28, by: 3, term: 4)
        #expect(scenario.state.deadLeader == nil)
    }

    @Test func blocksAreCountedByWhoMadeThem() {
        let scenario = NodeosScenario.afterTakeover()
        #expect(scenario.state.made == [1: 1, 2: 23])
        #expect(scenario.state.transactions == 70)
        #expect(scenario.state.missedSlots(at: .milliseconds(13_100)) == 1)
    }

    @Test func aForkIsReportedOnce() {
        var scenario = NodeosScenario.afterTakeover()
        scenario.state.received(forks: [7], at: .seconds(14))
        scenario.state.received(forks: [7, 9], at: .seconds(14))
        #expect(
            scenario.state.journal.suffix(2).map(\.text) == [
                "the outside node received a second block at height 7",
                "the outside node received a second block at height 9",
            ])
    }

    @Test func allHaveTheHeadWhenTheirNodeosHaveIt() {
        var scenario = NodeosScenario.afterTakeover()
        scenario.start(2, at: .seconds(16), pid: 5000)
        for peer in 1...3 { scenario.answer(peer, leads: peer == 1, at: .seconds(17)) }
        #expect(scenario.state.allHaveHead)
        scenario.answer(2, nodeosHead: 20, at: .seconds(17))
        #expect(!scenario.state.allHaveHead)
    }
}

struct NodeosScreenTests {
    func text(_ state: DemoState, at time: Duration) -> [String] {
        state.screen(at: time).lines(next: "peer 2 is started again in 3.1 s").map { line in
            String(line.description.reversed().drop { $0 == " " }.reversed())
        }
    }

    @Test func aFrameShowsTheWholeState() {
        var scenario = NodeosScenario.afterTakeover()
        scenario.answer(1, leads: true, at: .milliseconds(13_280))
        scenario.answer(3, at: .milliseconds(13_290))
        #expect(
            text(scenario.state, at: .milliseconds(13_300)) == [
                "prodha demo  3 peers with a nodeos each, quorum 2           13.3 s   ^C ends it",
                "",
                "Peer 1 leads and produces (peer 2 is down): 24 blocks on at least 2 disks.",
                "",
                "peer  prodha   nodeos   role       can produce       nodeos is      head   made",
                "   1  4003     4002     leader     yes               producing        25      1",
                "   2  both killed 0.9 s ago                                                  23",
                "   3  4007     4006     follower   no: follows       paused           25      0",
                "   -  outside  4010     70 transactions promised; 0 forks seen        25",
                "",
                "chain: per slot, who made the block the outside node has; '.' none, x kill",
                "                                       22222222222222222222222.1  block 25",
                "                                                             x",
                "",
                "gaps: last 1.00 s, median 1.00 s, longest 1.00 s; 1 kill, 1 slot missed",
                "",
                "    1.0 s  peer 2 leads term 2 and holds the lease: block 2 is committed",
                "   12.4 s  killed peer 2, the leader, with its nodeos",
                "   13.0 s  peer 1 leads term 3 and holds the lease: no block for 1.00 s",
                "", "", "",
                "next: peer 2 is started again in 3.1 s",
            ])
    }

    @Test func theScreenShowsTheConditionOfEachNodeos() {
        var scenario = NodeosScenario.afterTakeover()
        let time = Duration.milliseconds(13_280)
        scenario.answer(3, condition: "wrong_chain", nodeosHead: 9, reason: .nodeosWrongChain, at: time)
        #expect(
            text(scenario.state, at: time)[7]
                == "   3  4007     4006     follower   no: nodeos wrong  wrong chain       9      0")
        scenario.state.ended(.nodeos(3), .signal(SIGKILL), at: time)
        #expect(
            text(scenario.state, at: time)[7]
                == "   3  4007     dead     follower   no: nodeos wrong                           0")
        scenario.start(3, at: time, pid: 4000)
        #expect(
            text(scenario.state, at: time)[7]
                == "   3  4007     4006     no answer yet                                         0")
        scenario.answer(3, condition: "unreachable", at: time)
        #expect(text(scenario.state, at: time)[7].contains("no: catches up    starting"))
    }

    @Test func everyFrameFitsTheSmallestTerminal() {
        var scenario = NodeosScenario.afterTakeover()
        scenario.number = 899_999
        scenario.commit(slots: 27...27, by: 1, term: 3)
        for pid in [100, 4_194_000] as [Int32] {
            scenario.start(3, at: .seconds(13), pid: pid)
            for condition in ["well", "unreachable", "wrong_chain", "behind", "diverged"] {
                for reason in CanProduceReason.known {
                    scenario.answer(1, leads: true, at: .milliseconds(13_300))
                    scenario.answer(
                        3, condition: NodeosCondition(rawValue: condition), reason: reason, at: .milliseconds(13_300))
                    let lines = scenario.state.screen(at: .milliseconds(13_300)).lines(next: "x")
                    #expect(lines.count <= 23)
                    for line in lines { #expect(line.description.count <= 79, "\(line)") }
                }
            }
        }
    }

    @Test func theSummaryIncludesTheChecksOfNodeos() {
        var scenario = NodeosScenario.afterTakeover()
        scenario.state.end("the 14.0 s are over", at: .seconds(14))
        let verdict = ChainAudit.Verdict(
            heights: 24, peersRead: [1, 2, 3], nodeos: .init(heights: 25, chains: 4), transactions: (70, 70))
        let summary = DemoSummary(state: scenario.state, verdict: verdict, took: .seconds(14))
        #expect(summary.isGood)
        #expect(
            summary.lines.map(\.description) == [
                "prodha demo: 14.0 s, 3 peers with a nodeos each",
                "  blocks committed       24 (heights 2 to 25)",
                "  made by                peer 1: 1, peer 2: 23, peer 3: 0",
                "  transactions promised  70, 70 of 70 found in the chain",
                "  leaders killed         1",
                "  no block for           median 1.00 s, longest 1.00 s around a leader's death",
                "  longest gap at all     1.00 s; a block is due every 0.50 s",
                "  slots missed           1 of 25",
                "  forks seen outside     0",
                "  heights with two ids   0 of 24, in the logs of peers 1, 2 and 3",
                "                         0 of 25, in the chains of all 4 nodeos",
                "  acknowledged, lost     0",
            ])
        var broken = verdict
        broken.transactions = (70, 69)
        #expect(!DemoSummary(state: scenario.state, verdict: broken, took: .seconds(14)).isGood)
        scenario.state.received(forks: [7], at: .seconds(14))
        #expect(!DemoSummary(state: scenario.state, verdict: verdict, took: .seconds(14)).isGood)
    }
}

struct DemoSetupTests {
    @Test func aMissingNodeosIsReportedWithHowToGetOne() {
        #expect {
            try Demo.findNodeos("nodeos", ["PATH": "/nonexistent"])
        } throws: { "\($0)".contains("no nodeos in PATH") && "\($0)".contains("make demo-nodeos") }
        #expect {
            try Demo.findNodeos("/nonexistent/nodeos", [:])
        } throws: { "\($0)".contains("/nonexistent/nodeos is not a program") }
        #expect { try Demo.findNodeos("/tmp", [:]) } throws: { "\($0)".contains("is not a program") }
        #expect((try? Demo.findNodeos("sh", ["PATH": "/nonexistent:/bin"])) == "/bin/sh")
    }

    @Test func eachGateDialsTheGatesWithLowerIDs() throws {
        let setup = try DemoSetup(directory: nil, nodeos: "/bin/nodeos", hasSites: false, environment: [:])
        defer { setup.removeIfTemporary() }
        func members(_ value: JSONValue?) -> [String: JSONValue] {
            if case .object(let all)? = value { all } else { [:] }
        }
        func p2p(_ peer: Int) -> [String: JSONValue] {
            members(members(setup.configuration(of: peer)["nodeos"])["p2p"])
        }
        #expect(p2p(1)["peers"] == .array([]))
        #expect(p2p(3)["peers"] == .array([1, 2].compactMap { p2p($0)["listen"] }))
        func config(_ folder: String) throws -> String {
            try String(contentsOfFile: "\(setup.directory)/\(folder)/config.ini", encoding: .utf8)
        }
        #expect(try config("nodeos-1").contains("=KEOSD:http://127.0.0.1:"))
        let outside = try config("nodeos-outside")
        #expect(!outside.contains("signature-provider") && !outside.contains("producer-name"))
        #expect(setup.command(of: .outside).filter { $0 == "--p2p-peer-address" }.count == 3)
    }
}
