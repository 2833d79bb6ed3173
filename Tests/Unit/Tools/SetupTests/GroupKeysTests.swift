// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Configuration
import Keys
import Operations
import ScratchFiles
import Testing

@testable import Setup

@Suite struct SigningKeysTests {
    private let main = NewKey()
    private let backup = NewKey()

    private func outcome(
        chain: [[NewKey]]?, threshold: Int = 1, mainIsInKeosd: Bool = false, more: String = "", canAsk: Bool = true
    ) throws
        -> Outcome
    {
        let place = mainIsInKeosd ? "KEOSD:http://127.0.0.1:8900/v1/wallet/sign_digest" : "KEY:\(main.privateText)"
        let first = "signature-provider = \(main.publicKey)=\(place)"
        let second = "signature-provider = \(backup.publicKey)=KEY:\(backup.privateText)\n\(more)"
        let authorities = chain?.map { keys in
            ChainAuthority(
                producer: "bp", threshold: threshold, weights: Dictionary(keys.map { ($0.publicKey, 1) }) { $1 })
        }
        return try Outcome(first, start: "producer-name = bp\n", others: [second, first]) { choices in
            choices.canAsk = canAsk
            choices.running = authorities.map { RunningNodeos(producers: ["bp", "other"], authorities: $0) }
        }
    }

    private func keyCounts(_ outcome: Outcome) -> [Int?] {
        outcome.machines.map { $0.prodha.nodeos.signer?.keys.count }
    }

    @Test func aMachineGetsOnlyTheKeysThatTheChainWantsOfIt() throws {
        let cases: [(Outcome, [Int])] = try [
            (outcome(chain: [[main]]), [1, 2, 1]), (outcome(chain: [[backup]]), [2, 1, 2]),
            (outcome(chain: [[main, backup]]), [1, 1, 1]),
            (outcome(chain: [[main, backup]], threshold: 2), [2, 2, 2]),
            (outcome(chain: [[main], [backup]]), [2, 2, 2]),
        ]
        for (outcome, counts) in cases {
            #expect(keyCounts(outcome) == counts && outcome.consents == [] && outcome.setup.findings == [])
            let shown = outcome.setup.text + outcome.setup.report(in: "f").document.json() + outcome.machines[1].text
            #expect(!shown.contains(main.privateText) && !shown.contains(backup.privateText))
        }
    }

    @Test func aScriptIsStoppedOnlyIfAMachineIsKnownToBeUnable() throws {
        let unknown = try outcome(chain: nil, canAsk: false)
        #expect(
            unknown.consents == [] && keyCounts(unknown) == [1, 1, 1] && unknown.notes("Does the chain accept each"))
        #expect(try outcome(chain: [[main]], mainIsInKeosd: true, canAsk: false).consents == [.allKeys])
    }

    @Test func whatTheChainDoesNotSettleIsOneQuestion() throws {
        for outcome in try [
            outcome(chain: nil), outcome(chain: []), outcome(chain: [[NewKey()]]),
            outcome(chain: [[main]], mainIsInKeosd: true),
            outcome(chain: [[main]], more: "producer-name = second"),
        ] {
            #expect(outcome.setup.notes.compactMap(\.consent) == [.allKeys] && keyCounts(outcome) == [2, 2, 2])
            #expect(Set(outcome.machines.map(\.prodha.nodeos.producers)).count == 1)
        }
    }
}

@Suite struct FinalizerKeysTests {
    private static let keys = SpringUtil.standInKeys
    private let scratch: Scratch
    private let tool: SpringUtil

    init() throws {
        scratch = try Scratch()
        tool = try .standIn(in: scratch)
    }

    private func outcome(_ choose: (inout GroupSetup.Choices) -> Void) throws -> Outcome {
        try Outcome("signature-provider = \(Self.keys[0])=KEY:PVT_BLS_0\np2p-server-address = 192.0.2.1:9876") {
            $0.springUtil = tool
            choose(&$0)
        }
    }

    @Test func eachMachineGetsItsOwnKeyAndTheCommandThatRegistersIt() throws {
        let outcome = try outcome { $0.finalizerPermission = "finkeys" }
        let steps = outcome.setup.nextSteps(in: "f")
        for (index, files) in outcome.machines.enumerated() {
            #expect(files.nodeos.finalizerProviders.map(\.data) == ["PVT_BLS_\(index)"])
            #expect(files.prodha.nodeos.finalizer?.finalizerKey == Self.keys[index])
            #expect(steps.contains(#"regfinkey '["yourbp", "\#(Self.keys[index])", "SIG_BLS_\#(index)"]' -p yourbp"#))
        }
        #expect(outcome.consents == [] && !(steps + outcome.setup.text).contains("PVT_"))

        let folder = SetupFolder("\(scratch.path)/group")
        try folder.create(outcome.setup)
        var change = try FolderChange(folder)
        change.finalizers.tool = .missing
        #expect(throws: CommandError.self) { try change.addPeer("192.0.2.4", witnesses: []) }
        change.finalizers.tool = tool
        try change.addPeer("192.0.2.4", witnesses: [])
        #expect(try change.write().text.contains("SIG_BLS_3"))
        let new = try MachineArchive(reading: "\(folder.path)/east-4.tar")
        #expect(new.finalizer?.data == "PVT_BLS_3" && new.configuration.nodeos.finalizer?.finalizerKey == Self.keys[3])
        let permission = try PrivateKey(text: #require(new.text(of: "finalizer-permission.key")).trimmed).publicKey
        #expect(steps.contains("permission yourbp finkeys \(permission) active"))
    }

    @Test func aKeyThatTheChainHasIsNotRegisteredAgain() throws {
        let known = try #require(FinalizerKey(text: Self.keys[0]))
        let outcome = try outcome {
            ($0.finalizerPermission, $0.running) = ("finkeys", RunningNodeos(producers: ["a"], finalizerKeys: [known]))
        }
        #expect(Self.keys.prefix(3).map { outcome.setup.nextSteps(in: "f").contains($0) } == [false, true, true])
        #expect(outcome.machines.compactMap(\.prodha.nodeos.finalizer?.finalizerKey) == Array(Self.keys.prefix(3)))
    }

    @Test(arguments: [nil, 0, 3], [false, true])
    func ofSeveralKeysOnlyOneThatTheChainCountsIsChosen(counted: Int?, isSole: Bool) throws {
        let lines = [0, 3].map { "signature-provider = \(Self.keys[$0])=KEY:PVT_BLS_\($0)\n" }.joined()
        let active = try counted.map { try #require(FinalizerKey(text: Self.keys[$0])) }
        func make() throws -> Outcome {
            try Outcome(lines + "p2p-server-address = 192.0.2.1:9876") {
                ($0.springUtil, $0.isSoleProducer, $0.finalizerPermission) = (tool, isSole, isSole ? nil : "finkeys")
                $0.running = active.map {
                    RunningNodeos(producers: [isSole ? "yourbp" : "other"], countedFinalizerKeys: [$0])
                }
            }
        }
        guard counted == 0 else { return #expect(refusal(make).contains("the file has 2 finalizer keys")) }
        let steps = try make().setup.nextSteps(in: "f")
        #expect(steps.contains(Self.keys[0]) && !steps.contains(Self.keys[3]))
    }

    @Test func aSoleProducerGetsAPolicyWithAMajorityOfItsKeys() throws {
        let steps = try outcome { $0.isSoleProducer = true }.setup.nextSteps(in: "f")
        #expect(
            steps.contains(#"setfinalizer '[{"threshold": 2,"#) && Self.keys.prefix(3).allSatisfy { steps.contains($0) }
        )
    }

    @Test func onlyAChainWithSavannaGetsKeys() throws {
        for hasSavanna in [false, true] {
            let outcome = try Outcome("") {
                ($0.springUtil, $0.running) = (tool, RunningNodeos(producers: ["a"], hasSavanna: hasSavanna))
            }
            #expect(
                outcome.machines[0].text.contains("PVT_BLS") == hasSavanna && outcome.notes("votes stop") == hasSavanna)
        }
    }

    @Test func aMissingToolIsReported() throws {
        #expect(try outcome { $0.springUtil = .missing }.notes("has made no finalizer keys"))
        #expect(
            refusal { try outcome { ($0.springUtil, $0.finalizerPermission) = (.missing, "finkeys") } }.contains(
                "cannot run"))
    }
}
