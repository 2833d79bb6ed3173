// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Checks
import CommandKit
import Configuration
import Foundation
import NIOCore
import NIOPosix
import Operations
import POSIX
import ScratchFiles
import Testing
import Vocabulary

@testable import Setup

/// What `--install` and `--start` leave on a machine, whose files are below a scratch folder here.
@Suite struct MachineInstallationTests {
    private static let key = SpringUtil.standInKeys[0]
    private static let finalizer = "signature-provider = \(key)=KEY:PVT_BLS_0\n"
    private static let votes = "var/lib/nodeos-finalizers/east-1"

    private let scratch: Scratch
    private var root: String { "\(scratch.path)/etc/prodha" }
    private var archive: String { "\(scratch.path)/f/east-1.tar" }

    init() throws { scratch = try Scratch() }

    @discardableResult private func setUp(_ lines: String = "") throws -> Outcome {
        let command = "nodeos --config-dir \(scratch.path)/n --data-dir \(scratch.path)/n/data"
        let outcome = try Outcome(lines, hosts: "203.0.113.1,203.0.113.2,203.0.113.3") {
            ($0.scripts, $0.arguments, $0.isSoleProducer) = (["n.service"], [command], true)
        }
        try SetupFolder("\(scratch.path)/f").create(outcome.setup)
        for folder in [root, "\(scratch.path)/n/data"] {
            try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        }
        chmod(try scratch.write("n/config.ini", producer + chainAPI + lines), 0o644)
        return outcome
    }

    private func choices(counted: [String], hasUnusedKey: Bool = false) -> ArchiveInstallation.Choices {
        var choices = ArchiveInstallation.Choices(
            NodeosHints(user: Account(user: geteuid()).name), hasUnusedKey: hasUnusedKey)
        choices.policyReports = { _, _ in [PolicyReport(keys: counted, headAgeMS: 500)] }
        return choices
    }

    /// nodeos records a last vote when it ends. Returns the report, and nodeos's file at its start.
    private func start() throws -> (report: SetupReport, file: String) {
        let script = """
            #!/bin/sh
            cd \(scratch.path)
            case $1 in
            is-*|show) exit 1 ;;
            stop) touch stopped; echo last vote >> open ;;
            restart) cp n/config.ini started ;;
            esac
            """
        try scratch.write("systemctl", script)
        // nodeos keeps the file open, so it does not follow a change of its name.
        link("\(scratch.path)/n/data/finalizers/safety.dat", "\(scratch.path)/open")
        var start = try MachineStart(archive, choices(counted: []), in: root)
        var invocation = Invocation.current
        invocation.environment = ["PATH": "\(scratch.path):/usr/bin:/bin"]
        start.nodeos = NodeosRestart(
            wait: .zero,
            look: { [path = scratch.path] in
                let id: pid_t? =
                    access("\(path)/started", F_OK) == 0 ? 2 : access("\(path)/stopped", F_OK) == 0 ? nil : 1
                return .init(processes: Set([id].compactMap(\.self)), answers: id != nil)
            })
        return (try Invocation.$current.withValue(invocation) { try start.run() }, try scratch.read("started"))
    }

    private func mode(of name: String) throws -> Int? {
        var status = stat()
        return stat("\(scratch.path)/\(name)", &status) == 0 ? Int(status.st_mode & 0o777) : nil
    }

    // MARK: - The socket

    @Test func theFolderOfTheSocketIsClosedAndComesBackAfterABoot() throws {
        try setUp()
        _ = try ArchiveInstallation.run(archive, in: root)
        #expect(try mode(of: "run/prodha-nodeos/east-1") == 0o710 && mode(of: "run/prodha-nodeos") == 0o755)
        let lines = try scratch.read("etc/tmpfiles.d/prodha-nodeos-east-1.conf")
        #expect(lines.hasSuffix("\nd /run/prodha-nodeos/east-1 0710 \(geteuid()) 0\n"))
        #expect(throws: CommandError.self) {
            try ArchiveInstallation.run(archive, .init(NodeosHints(user: "no such user")), in: root)
        }
    }

    @Test func anAddedMachineHasASocketOfItsOwn() throws {
        try setUp()
        var change = try FolderChange(SetupFolder("\(scratch.path)/f"))
        try change.addPeer("203.0.113.4", witnesses: [])
        try change.write()
        let added = try MachineArchive(reading: "\(scratch.path)/f/east-4.tar")
        #expect(added.configuration.nodeos.http?.unixSocket == "/run/prodha-nodeos/east-4/api.sock")
        #expect(added.nodeosText?.contains("east-3") == false)
    }

    @Test func theUserOfAPeerIsTheOneWhoseGateListens() async throws {
        var peer = try Outcome("").machines[0].prodha
        let gate = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton).bind(
            host: "127.0.0.1", port: 0
        ).get()
        peer.nodeos.signer?.listen = HostPort(host: "localhost", port: try #require(gate.localAddress?.port))
        #expect(peer.userOfRunningPeer == geteuid())
        try await gate.close()
        #expect(peer.userOfRunningPeer == nil)
    }

    // MARK: - Adopting Savanna

    /// An installed machine without a finalizer key, whose archive has got one.
    private func adoption(version: String = "1.2", counted: [String] = []) throws -> SavannaInstallation {
        try setUp()
        _ = try start()
        var change = try FolderChange(SetupFolder("\(scratch.path)/f"))
        change.finalizers.tool = try .standIn(in: scratch)
        try change.adoptSavanna(permission: nil)
        try change.write()
        var installation = SavannaInstallation(archive, hasUnusedKey: false, in: root)
        installation.askNodeos = { _ in (NodeosVersion(version), PolicyReport(keys: counted, headAgeMS: 500)) }
        return installation
    }

    @Test func anAdoptingMachineGetsItsKeyAndAFolderForItsVotesOnce() throws {
        let installation = try adoption()
        let before = try scratch.read("n/config.ini")
        #expect(try installation.run(isDryRun: true).isChanged && scratch.read("n/config.ini") == before)
        #expect(try installation.run().isChanged && !installation.run().isChanged)
        #expect(try scratch.read("n/config.ini") == MachineArchive(reading: archive).nodeosText)
        #expect(try mode(of: "n/config.ini") == 0o600 && mode(of: Self.votes) == 0o700)
        #expect(try !ArchiveInstallation.run(archive, choices(counted: []), in: root).isChanged)
    }

    @Test(arguments: ["install Spring", "safety.dat", "may be retired", "chmod o-r"])
    func anAdoptingMachineRefusesAKeyThatIsNotSafeThere(_ reason: String) throws {
        let installation = try adoption(
            version: reason == "install Spring" ? "5.0" : "1.2",
            counted: reason == "safety.dat" ? [SpringUtil.standInKeys[1]] : [])
        if reason == "may be retired" {
            try scratch.write("n/config.ini", scratch.read("n/config.ini") + Self.finalizer)
        }
        chmod("\(scratch.path)/n/config.ini", reason == "chmod o-r" ? 0o644 : 0o600)
        let before = try scratch.read("n/config.ini")
        #expect(refusal { try installation.run() }.contains(reason))
        #expect(try scratch.read("n/config.ini") == before)
    }

    // MARK: - Copies of keys

    @Test func theBackupOfAStartIsOnlyForItsOwner() throws {
        try setUp()
        _ = try start()
        #expect(try mode(of: "n/config.ini.~1~") == 0o600)
    }

    @Test func anInstallationClosesEarlierBackupsAndNoOtherFile() throws {
        try setUp()
        for (name, text) in [("n/config.ini.~1~", producer), ("linked.ini", producer), ("other", "no secret")] {
            chmod(try scratch.write(name, text), 0o644)
        }
        symlink("../linked.ini", "\(scratch.path)/n/config.ini.~2~")
        symlink("../other", "\(scratch.path)/n/config.ini.~3~")
        _ = try ArchiveInstallation.run(archive, in: root)
        #expect(try ["n/config.ini.~1~", "linked.ini", "other"].map(mode) == [0o600, 0o600, 0o644])
    }

    // MARK: - The record of votes

    @Test(arguments: [true, false]) func aStartMovesTheRecordOfAStoppedNodeosAndLeavesNoCopy(hasVoted: Bool) throws {
        let outcome = try setUp(Self.finalizer)
        #expect(!outcome.setup.findings.contains { $0.key == "finalizers-dir" })
        if hasVoted { try scratch.write("n/data/finalizers/safety.dat", "vote\n") }
        #expect(try start().file.contains("finalizers-dir = /\(Self.votes)\n"))
        #expect((try? scratch.read("\(Self.votes)/safety.dat")) == (hasVoted ? "vote\nlast vote\n" : nil))
        // The file from before prodha names the old place.
        try scratch.write("\(Self.votes)/safety.dat", "later")
        #expect(try scratch.read("n/data/finalizers/safety.dat") == "later")
        #expect(try !ArchiveInstallation.run(archive, choices(counted: [Self.key]), in: root).isChanged)
    }

    @Test func theFolderOfANewKeyIsMade() throws {
        try setUp("\(Self.finalizer)finalizers-dir = /\(Self.votes)")
        _ = try ArchiveInstallation.run(archive, choices(counted: []), in: root)
        #expect(try mode(of: Self.votes) == 0o700)
    }

    @Test func aStartReplacesNoOtherRecord() throws {
        try setUp(Self.finalizer)
        try scratch.write("n/data/finalizers/safety.dat", "vote\n")
        try scratch.write("\(Self.votes)/safety.dat", "another")
        let (report, file) = try start()
        #expect(!file.contains("finalizers-dir") && report.notes.contains { $0.text.contains("is another record") })
        #expect(try scratch.read("n/data/finalizers/safety.dat") == "vote\nlast vote\n")
    }

    @Test func aKeyThatTheChainCountsIsInstalledOnlyWithItsRecord() throws {
        try setUp(Self.finalizer)
        let counted = choices(counted: [String(Self.key.prefix(24))])
        let error = #expect(throws: CommandError.self) { try ArchiveInstallation.run(archive, counted, in: root) }
        #expect(error?.description.contains("--new-finalizer-key east-1") == true)
        #expect(try FileManager.default.contentsOfDirectory(atPath: root) == ["tls"])
        for allowed in [
            choices(counted: [SpringUtil.standInKeys[1]]), choices(counted: [Self.key], hasUnusedKey: true),
        ] {
            _ = try ArchiveInstallation.run(archive, allowed, in: root, isDryRun: true)
        }
        try scratch.write("n/data/finalizers/safety.dat", "")
        #expect(throws: CommandError.self) { try ArchiveInstallation.run(archive, counted, in: root) }
        try scratch.write("n/data/finalizers/safety.dat", "vote\n")
        #expect(try ArchiveInstallation.run(archive, counted, in: root).isChanged)
    }

    /// Nobody answers, or only a nodeos that is down or far behind.
    @Test(arguments: [[], [nil], [31_000]] as [[Double?]])
    func aKeyWithoutItsRecordIsNotInstalledWhileThePolicyIsUnknown(headAgesMS: [Double?]) throws {
        try setUp(Self.finalizer)
        var choices = ArchiveInstallation.Choices()
        choices.policyReports = { _, _ in headAgesMS.map { PolicyReport(keys: [], headAgeMS: $0) } }
        let error = #expect(throws: CommandError.self) { try ArchiveInstallation.run(archive, choices, in: root) }
        #expect(error?.description.contains("wait until it follows the chain") == true)
        #expect(try FileManager.default.contentsOfDirectory(atPath: root) == ["tls"])
        choices.hasUnusedKey = true
        #expect(try ArchiveInstallation.run(archive, choices, in: root).isChanged)
    }

    // MARK: - The queue

    @Test(arguments: [
        ("amqp://broker.example.net", true), ("amqp://127.0.0.1", false), ("amqps://broker.example.net", false),
    ])
    func aBrokerOnAnotherHostNeedsTLSOrConsent(_ url: String, _ needsConsent: Bool) throws {
        let authority = url.hasPrefix("amqps") ? InputFile(name: "ca.pem", text: "") : nil
        var plan = try GroupPlan(["east=192.0.2.1,192.0.2.2,192.0.2.3"])
        plan.queue = try QueuePlan(brokers: [url], name: "trx", password: nil, authority: authority)
        let setup = try GroupSetup(SetupRequest(plan, files: [InputFile(name: "config.ini", text: producer)]))
        #expect(setup.notes.compactMap(\.consent) == (needsConsent ? [.plainQueue] : []))
    }
}
