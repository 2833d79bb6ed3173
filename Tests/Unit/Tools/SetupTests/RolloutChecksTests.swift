// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import Foundation
import Keys
import Testing
import Vocabulary

@testable import Setup

@Suite struct RolloutChecksTests {
    private func machines(_ change: (Int, inout SurveyedMachine) -> Void = { _, _ in }) throws -> [SurveyedMachine] {
        try GroupPlan(["east=192.0.2.1,192.0.2.2,192.0.2.3"]).machines.map { machine in
            var chain = RunningNodeos(producers: ["yourbp"])
            (chain.versionText, chain.chainID) = ("v5.0.3", "aa")
            let nodeos = MachineFacts.Nodeos(
                start: NodeosStart(service: .unseen), file: InputFile(name: "c", text: ""), chain: chain)
            var one = SurveyedMachine(
                machine: machine, facts: MachineFacts(nodeos: nodeos, freeBytes: 1 << 30), clock: -40...40)
            change(machine.id, &one)
            return one
        }
    }

    private func obstacles(_ change: (Int, inout SurveyedMachine) -> Void) throws -> String {
        RolloutChecks.obstacles(of: try machines(change), authority: "ours").joined(separator: "\n")
    }

    @Test func eachFaultOfAMachineIsNamedWithItsHost() throws {
        #expect(try obstacles { _, _ in } == "")
        #expect(try obstacles { if $0 == 2 { $1.facts.freeBytes = nil } }.hasPrefix("192.0.2.2: the room"))
        #expect(
            try obstacles { if $0 == 2 { $1.facts.freeBytes = 1 << 20 } }.hasPrefix(
                "192.0.2.2: /var/lib/prodha has only 1 MiB"))
        #expect(
            try obstacles { if $0 == 3 { $1.facts.nodeos?.chain?.versionText = nil } }.hasPrefix(
                "192.0.2.3: its nodeos is neither"))
        #expect(
            try obstacles { if $0 == 3 { $1.facts.nodeos?.chain?.chainID = "bb" } }.contains(
                "192.0.2.3 follow different chains"))
        #expect(try obstacles { $1.facts.peer = .init(name: "east-\($0)", authority: "ours") } == "")
        #expect(
            try obstacles { if $0 == 1 { $1.facts.peer = .init(name: "east-1", authority: "x") } }.contains(
                "another setup"))
        #expect(
            try obstacles { if $0 == 1 { $1.facts.peer = .init(name: "east-2", authority: "ours") } }.contains(
                "another setup"))
    }

    @Test func aNewMachineMustFollowTheChainOfTheGroup() throws {
        #expect(RolloutChecks.obstacles(of: try machines(), authority: nil, chainID: "aa") == [])
        #expect(RolloutChecks.obstacles(of: try machines(), authority: nil, chainID: "bb").count == 3)
    }

    @Test func onlyASkewThatASlowConnectionCannotExplainCounts() throws {
        #expect(try obstacles { if $0 == 2 { $1.clock = 0...5000 } } == "")
        #expect(try obstacles { _, one in one.clock = 9000...9080 } == "")
        #expect(try obstacles { if $0 == 2 { $1.clock = 400...480 } }.contains("192.0.2.2 is 360 ms ahead"))
    }

    @Test func theProducerIsTheNodeosWhoseKeyTheChainAcceptsWhereverItIsListed() throws {
        let all = try machines { id, one in
            one.facts.nodeos?.mayProduce = id != 3
            one.facts.nodeos?.isAccepted = id != 1
        }
        #expect(RolloutChecks.producers(among: all).map(\.machine.id) == [2])
        #expect(RolloutChecks.producers(among: try machines()).isEmpty)
        let twice = try obstacles { _, one in
            one.facts.nodeos?.mayProduce = true
            one.facts.nodeos?.isAccepted = true
        }
        #expect(twice.contains("pause all but one"))
    }

    @Test(arguments: [(500, false, true), (500, true, false), (3_600_000, false, false)] as [(Int64, Bool, Bool)])
    func onlyACurrentNodeosShowsThatAKeyIsNotCounted(ageMS: Int64, isCounted: Bool, expected: Bool) throws {
        let key = try #require(FinalizerKey(text: SpringUtil.standInKeys[1]))
        let all = try machines { id, one in
            if id == 1 { one.facts.nodeos?.chain?.head = .init(number: 9, irreversible: 7, ageMS: ageMS) }
            one.facts.nodeos?.chain?.hasSavanna = true
            if id == 2, isCounted { one.facts.nodeos?.chain?.countedFinalizerKeys = [key] }
        }
        #expect(RolloutChecks.isUncounted(key, on: all) == expected)
        let withoutPolicy = try machines { _, one in
            one.facts.nodeos?.chain?.head = .init(number: 9, irreversible: 7, ageMS: ageMS)
        }
        #expect(!RolloutChecks.isUncounted(key, on: withoutPolicy))
    }

    @Test func anUnknownVerdictIsNoSuccess() {
        func doubt(code: Int32, certain: Bool) -> String? {
            let json =
                #"{"alarms": [], "concerns": ["it is slow"], "regions": [{"losses": [{"certain": \#(certain)}]}]}"#
            return RolloutChecks.doubt(inDoctors: .init(code: code, lines: ["Welcome", json]))
        }
        #expect(doubt(code: 0, certain: true) == nil && doubt(code: 0, certain: false) != nil)
        #expect(doubt(code: 2, certain: true) == "it is slow")
        #expect(RolloutChecks.doubt(inDoctors: .init(code: 0, lines: [])) != nil)
    }

    @Test func aUsedPortAndAPeerOnTheCommandLineAreRefused() throws {
        let files = try Outcome("").machines[0]
        var one = try machines()[0]
        #expect(RolloutChecks.obstacles(of: one, to: files.prodha, nodeos: files.text) == [])
        one.facts.usedPorts = [22, 9877]
        one.facts.nodeos?.start.commandLine = NodeosCommandLine(["--p2p-peer-address", "a:1"])
        let found = RolloutChecks.obstacles(of: one, to: files.prodha, nodeos: files.text)
        #expect(found.count == 2 && found[0].contains("port 9877") && found[1].contains("--p2p-peer-address"))
    }

    @Test func aBlockedPortGetsARuleForEachAddressOfItsCallerAndAReportStaysData() throws {
        let all = try machines { id, one in
            if id == 1 { one.facts.probes = ["192.0.2.2:8988": .init(isBlocked: true, addresses: [])] }
            if id == 2 {
                one.facts.probes = ["192.0.2.1:8988": .init(isBlocked: false, addresses: ["192.0.2.1", "; reboot"])]
            }
        }
        let steps = RolloutChecks.firewallSteps(for: [
            (all[0], all[1], all[1].machine.address), (all[1], all[0], all[0].machine.address),
        ])
        #expect(steps.map(\.host) == ["192.0.2.2"])
        #expect(
            steps[0].commands == [
                "for from in 192.0.2.1 '; reboot'; do sudo ufw allow proto tcp from $from to any port 8988; done"
            ])
    }

    @Test func aFollowerGetsTheProducersKeyButNotItsFinalizerKey() throws {
        let finalizer = "signature-provider = \(SpringUtil.standInKeys[0])=KEY:PVT_BLS_0\n"
        var files = ["", producer + finalizer, "producer-name = other\n"].map { EditedINI($0, file: "f") }
        SigningKeys.equipFollowers(among: &files, from: 1)
        #expect(files.map(\.text) == [producer, producer + finalizer, "producer-name = other\n"])
    }

    @Test func anAnswerKeepsTheChainsKeys() throws {
        var facts = try machines()[0].facts
        facts.nodeos?.chain?.authorities = [
            ChainAuthority(producer: "yourbp", threshold: 1, weights: [try PublicKey(text: publicKey): 1])
        ]
        facts.nodeos?.chain?.finalizerKeys = [try #require(FinalizerKey(text: SpringUtil.standInKeys[1]))]
        #expect(
            try JSONDecoder().decode(MachineFacts.self, from: JSONEncoder().encode(facts)).nodeos?.chain
                == facts.nodeos?.chain)
    }

    @Test func aBrokenAnswerIsNotQuotedBecauseItHasKeys() {
        let result = CapturedJob.Result(
            code: 255, lines: ["Welcome\u{1b}[2J", #"{"text":"\#(privateKey)"#, "Connection closed"])
        #expect(
            !result.lastLines().contains(privateKey) && !result.lastLines().contains("\u{1b}")
                && result.lastLines().hasSuffix("closed"))
    }
}
