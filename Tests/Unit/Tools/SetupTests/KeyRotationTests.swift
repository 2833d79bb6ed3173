// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Configuration
import Foundation
import Keys
import Operations
import ScratchFiles
import Testing
import Vocabulary

@testable import Setup
@testable import StatusFixtures

private let old = NewKey()
private let new = NewKey()
private let spare = NewKey()

private func plainFile(_ key: NewKey) -> String {
    "producer-name = bp\nsignature-provider = \(key.publicKey)=KEY:\(key.privateText)\n"
}

/// - Parameter stages: the keys of the active schedule, then those of each later authority.
private func chain(_ stages: [NewKey]..., head: UInt32 = 9, final: UInt32 = 9, ageMS: Int64 = 0) -> RunningNodeos {
    let authorities = stages.map {
        ChainAuthority(producer: "bp", threshold: 1, weights: Dictionary($0.map { ($0.publicKey, 1) }) { $1 })
    }
    return RunningNodeos(
        producers: ["bp", "other"], authorities: authorities,
        head: .init(number: head, irreversible: final, ageMS: ageMS))
}

private func exitCode(_ body: () throws -> Any) -> Int32? {
    do {
        _ = try body()
        return 0
    } catch {
        return (error as? CommandError)?.exitCode
    }
}

/// A machine of a group of a producer, a backup with a key of its own, and a witness. Its files are real.
private final class Machine: OwnPeer {
    let scratch: Scratch
    let folder: SetupFolder
    var state: MachineFixture = MachineFixture(keysOfSpare: [old.publicKey.text])
    var nodeID: String? = "0"
    let isWritingSnapshot: Bool = false
    var running = SetupTests.chain([old])
    var (handsOver, restartWorks, reloadWorks) = (true, true, true)
    private(set) var events: [String] = []
    /// Those that the running nodeos has read.
    private(set) var providers: [PublicKey] = []

    init(_ id: Int = 1) throws {
        scratch = try Scratch()
        folder = SetupFolder("\(scratch.path)/setup")
        var choices = GroupSetup.Choices()
        (choices.scripts, choices.arguments) = (["n.service"], ["--config-dir \(scratch.path)/n"])
        choices.running = running
        let files = [old, spare].map { InputFile(name: "config.ini", text: plainFile($0)) }
        // The hosts are addresses, because an installation would look up names.
        let plan = try GroupPlan(["east=203.0.113.1,203.0.113.2,203.0.113.3"], witnesses: ["203.0.113.3"])
        try folder.create(GroupSetup(SetupRequest(plan, files: files, choices: choices)))
        _ = try ArchiveInstallation.run("\(folder.path)/east-\(id).tar", in: scratch.path)
        try scratch.write("group.yaml", scratch.read("group.yaml").replacing(UsualFile.folder, with: scratch.path))
        try scratch.write("n/config.ini", scratch.read("nodeos.ini"))
        chmod(try scratch.write("n/config.ini.~1~", files[id - 1].text), 0o644)
        try scratch.write("next.key", "Private key: \(new.privateText)\r\nPublic key: \(new.publicKey)\r\n")
        providers = try self.files().providers.keys
        state.keys = providers.map(\.text)
    }

    func files() throws(CommandError) -> MachineFiles {
        try MachineFiles(group: "\(scratch.path)/group.yaml", selfID: nil, nodeos: nil)
    }
    func member() -> ClusterMember { state.member }
    func nodeID(of member: ClusterMember) -> String? { nodeID }
    func chain(about producers: [String]) -> RunningNodeos { running }

    func setMaintenance(_ isOn: Bool, for purpose: MaintenancePurpose) {
        guard isOn != state.isInMaintenance else { return }
        (state.isInMaintenance, state.maintenancePurpose, state.isRelieved) = (isOn, isOn ? purpose : nil, handsOver)
        events.append(isOn ? "on" : "off")
    }

    func run(_ commands: [ShellCommand]) throws(CommandError) {
        guard !commands.isEmpty else { return }
        let (isRestart, files) = (commands == ["systemctl restart n"], try files())
        events.append(isRestart ? "restart" : "reload")
        if isRestart, restartWorks { (providers, nodeID) = (files.providers.keys, "\(events.count)") }
        if !isRestart, reloadWorks {
            state.keys = files.signer.keys.compactMap { try? KeyFile.read($0.file ?? "").publicKey.text }
        }
    }

    var nodeos: NodeosRestart.Sighting { .init(answers: true) }
    func stopNodeos(with commands: NodeosCommands) { events.append("stop") }
    func startNodeos(with commands: NodeosCommands, isStopped: Bool) throws(CommandError) { try run(commands.start) }

    private func keys(isForced: Bool = false) throws -> MachineKeys {
        var options = MachineKeys.Options()
        (options.wait, options.isForced) = (.zero, isForced)
        return MachineKeys(files: try files(), peer: self, options: options)
    }

    @discardableResult func add(isForced: Bool = false) throws -> KeyReport {
        try keys(isForced: isForced).add(AddedKey("\(scratch.path)/next.key"))
    }

    @discardableResult func prune(keeping key: NewKey = new) throws -> KeyReport {
        try keys().prune(keeping: [key.publicKey.text])
    }

    func folderKeys() throws -> FolderKeys {
        var keys = try FolderKeys(folder)
        keys.askChain = { [running] _ in running }
        return keys
    }
}

@Suite struct KeyRotationTests {
    @Test(arguments: [1, 2]) func theMachineAndItsArchiveStayEqualAndEachStepCanBeRepeated(_ id: Int) throws {
        let machine = try Machine(id)
        let scratch = machine.scratch
        let operatorsFile: String = try scratch.read("group.yaml")
        func twice(_ step: () throws -> [Bool]) throws {
            #expect(try step() == [true, true])
            let before = try scratch.state()
            #expect(try step() == [false, false] && scratch.state() == before)
            let archive = try MachineArchive(reading: "\(machine.folder.path)/east-\(id).tar")
            for name in archive.entries.map(\.name) where !name.hasSuffix("/") {
                #expect(
                    try scratch.read(name) == archive.text(of: name)?.replacing(UsualFile.folder, with: scratch.path))
            }
            #expect(try scratch.read("n/config.ini") == archive.nodeosText)
            #expect(try scratch.read("group.yaml") == operatorsFile)
        }
        try twice { try [machine.folderKeys().add("\(scratch.path)/next.key").isChanged, machine.add().isChanged] }
        #expect(machine.events == ["on", "restart", "reload", "off"] && machine.providers.contains(new.publicKey))
        machine.running = chain([new])
        try twice { try [machine.prune().isChanged, machine.folderKeys().keep(["\(new.publicKey)"]).isChanged] }
        #expect(machine.events.dropFirst(4) == ["reload"] && machine.state.keys == [new.publicKey.text])
        #expect(try bash(shell("cd \(scratch.path); grep -rl \(old.privateText)")) == "setup/retired.keys\n")
        // The backup's plain nodeos must not become a second producer.
        for name in ["n/config.ini.~1~", "setup/east-\(id)-config.ini.before-prodha"] {
            #expect(try scratch.read(name) == plainFile(id == 1 ? new : spare))
        }
        #expect(try scratch.state().contains(/~1~ \d+ 600/))
        var change = try FolderChange(machine.folder)
        try change.addPeer("d", witnesses: [])
        try change.write()
        #expect(
            try MachineArchive(reading: "\(machine.folder.path)/east-4.tar").signingKeys.map(\.publicKey) == [
                new.publicKey
            ])
    }

    @Test func theResultSaysWhenTheKeyMayBeRegistered() throws {
        let machine = try Machine()
        #expect(try machine.add().text.contains("Do not register it yet: first add it on peer 1"))
        machine.state.keysOfSpare.append(new.publicKey.text)
        #expect(try machine.add().text.contains("you can register it"))
    }

    @Test(arguments: [true, false]) func aNodeosThatNobodyReplacesIsNotRestarted(isKnownBefore: Bool) throws {
        let machine = try Machine()
        if isKnownBefore { machine.state.isSpareDown = true } else { machine.handsOver = false }
        let before = try machine.scratch.state()
        #expect(exitCode { try machine.add() } == 3)
        #expect(try machine.scratch.state() == before && machine.events == (isKnownBefore ? [] : ["on", "off"]))
        #expect(try machine.add(isForced: true).keys.contains(new.publicKey))
    }

    @Test func noKeyIsAddedWhileAnotherMachineIsInMaintenance() throws {
        let machine = try Machine()
        machine.state.isSpareInMaintenance = true
        #expect(exitCode { try machine.add() } == 3 && machine.events.isEmpty)
    }

    @Test func theGateGetsNoKeyThatNodeosHasNotReadAndARepetitionFinishes() throws {
        let machine = try Machine()
        machine.restartWorks = false
        #expect(exitCode { try machine.add() } == 6 && machine.state.keys == [old.publicKey.text])
        (machine.restartWorks, machine.reloadWorks) = (true, false)
        #expect(exitCode { try machine.add() } == 6)
        (machine.reloadWorks, machine.state.head) = (true, 5)
        #expect(exitCode { try machine.add() } == 6 && machine.state.isInMaintenance)
        machine.state.head = 30
        #expect(try machine.add().isChanged && !machine.state.isInMaintenance)
        #expect(machine.events.count { $0 == "restart" } == 2)
    }

    @Test func theMaintenanceEndsOnlyAfterATestSignature() throws {
        let machine = try Machine()
        machine.state.hasSigned = false
        #expect(exitCode { try machine.add() } == 6 && machine.state.isInMaintenance)
        machine.state.hasSigned = true
        #expect(try machine.add().isChanged && !machine.state.isInMaintenance)
    }

    @Test func withoutAP2PGateTheRestartIsVerifiedOrMustBeTrusted() throws {
        let machine = try Machine()
        try machine.scratch.write(
            "group.yaml", machine.scratch.read("group.yaml").replacing(/\n  p2p:.*(\n    .*)+/, with: ""))
        try #require(try machine.files().configuration.nodeos.p2p == nil)
        (machine.restartWorks, machine.nodeID) = (false, nil)
        #expect(exitCode { try machine.add() } == 3 && machine.events.isEmpty)
        machine.nodeID = "process 7"
        #expect(exitCode { try machine.add(isForced: true) } == 6 && machine.state.keys == [old.publicKey.text])
        machine.nodeID = nil
        #expect(try machine.add(isForced: true).keys.contains(new.publicKey))
    }

    @Test func anOperatorsMaintenanceStays() throws {
        let machine = try Machine()
        (machine.state.isInMaintenance, machine.state.isRelieved) = (true, true)
        #expect(try machine.add().isChanged && machine.state.isInMaintenance)
    }

    @Test func aKeyThatTheChainMayNeedStaysEverywhere() throws {
        let machine = try Machine()
        try machine.add()
        _ = try machine.folderKeys().add("\(machine.scratch.path)/next.key")
        let before = try machine.scratch.state()
        for running in [
            chain([old]), chain([old, new]), chain([new], [old]), chain(), chain([spare]), chain([new], ageMS: 60_000),
        ] {
            machine.running = running
            #expect(exitCode { try machine.prune() } == 3)
            #expect(exitCode { try machine.folderKeys().keep(["\(new.publicKey)"]) } == 3)
        }
        #expect(exitCode { try FolderKeys(machine.folder).keep(["\(new.publicKey)"]) } == 3)
        #expect(exitCode { try machine.prune(keeping: spare) } == 3)
        #expect(try machine.scratch.state() == before)
        machine.running = chain([old])
        #expect(try machine.prune(keeping: old).keys == [old.publicKey])
    }

    @Test func aKeyIsRetiredOnlyWhenNoForkCanBringItBack() {
        var retirement = KeyRetirement(producers: ["bp"], kept: [new.publicKey], removed: [old.publicKey])
        let early = [
            chain([old], [new]), chain([new], head: 10), chain([old], [new], head: 11),
            chain([new], head: 12, final: 10),
            chain([new], head: 13, final: 11),
        ]
        for running in early {
            if case .wait = retirement.judge(running) { continue }
            Issue.record("it does not wait at \(running)")
        }
        #expect(retirement.judge(chain([new], head: 14, final: 12)) == .safe)
    }

    @Test func aMissingFileGetsANewKeyOnceAndNoOutputShowsIt() throws {
        let machine = try Machine()
        let file = "\(machine.scratch.path)/made.key"
        // Only the chain knows which of the two old files is the producer's.
        #expect(exitCode { try FolderKeys(machine.folder).add(file) } == 64 && access(file, F_OK) != 0)
        let report = try machine.folderKeys().add(file)
        #expect(try report.text.contains("--keep \(KeyFile.read(file).publicKey)") && !report.text.contains("PVT_"))
        #expect(try !machine.folderKeys().add(file).isChanged)
        #expect(exitCode { try machine.folderKeys().add(privateKey) } == 64)
        #expect(exitCode { try machine.folderKeys().add(friend) } == 64)
        #expect(exitCode { try AddedKey(machine.scratch.write("two", "\(privateKey)\n\(new.privateText)")) } == 78)
    }

    private static let keosd = "keosd_url: 'http://127.0.0.1:8900/v1/wallet/sign_digest'"

    @Test(arguments: [
        " # gate\n      public_key: \(publicKey)\n# why\n      listen: 127.0.0.1:7000\n      \(keosd)\n",
        " {public_key: \(publicKey), \(keosd)}\n",
        // As `prodha key add` of 0.6.0 left it.
        "\n    public_key: \(publicKey)\n    \(keosd)\n    keys:\n      - public_key: \(spare.publicKey)\n        key_file: /k\n",
    ])
    func theKeysOfAFileInAnyLayoutCanBeChanged(_ signer: String) throws {
        let plan = try GroupPlan(["east=a,b,c"])
        let text =
            plan.configuration(of: plan.machines[0]) + "nodeos:\n  signer:\(signer)  http: http://127.0.0.1:8888\n"
        var generated: GeneratedFile = GeneratedFile()
        func keys(in text: String) throws -> [KeyChange.Key] {
            let loaded: LoadResult = ConfigurationLoader.load(
                bytes: Array(text.utf8), file: "g.yaml",
                generated: try #require(GeneratedFile(bytes: Array(generated.text.utf8))),
                environment: [:], purpose: .tool)
            return try #require(loaded.configuration?.nodeos.signer, "\(loaded.diagnostics)").keys
        }
        let (first, added): (AddedKey, AddedKey) = (try AddedKey(publicKey), try AddedKey(friend))
        for change in [KeyChange.add(added), .keep([added.publicKey]), .add(first)] {
            let wanted: [KeyChange.Key] = try change.applied(to: keys(in: text), of: "", in: "")
            generated.changeKeys(from: try keys(in: text), to: wanted)
            #expect(try keys(in: text) == wanted)
        }
        // A key that the operator writes into the file afterwards counts, too.
        #expect(
            try keys(in: text.replacing(publicKey, with: "\(new.publicKey)")).map(\.publicKey) == [
                new.publicKey, added.publicKey, first.publicKey,
            ])
    }

    @Test func aDamagedGeneratedFileBringsNoPrunedKeyBack() throws {
        let machine = try Machine()
        try machine.scratch.write("group.generated.json", "{")
        #expect(exitCode { try machine.files() } == 78)
    }
}
