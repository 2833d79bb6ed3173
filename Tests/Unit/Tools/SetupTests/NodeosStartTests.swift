// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Configuration
import Foundation
import POSIX
import ScratchFiles
import Testing
import Vocabulary

@testable import Setup

/// A process with the name and the arguments of a nodeos. bash runs what follows -c, and ignores the rest.
final class FakeNodeos {
    let child: Child
    private let input = Pipe()

    init(in scratch: Scratch, _ arguments: [String], environment: [String: String] = [:], name: String? = nil) throws {
        let program = "\(scratch.path)/nodeos"
        symlink("/bin/bash", program)
        let output = Pipe()
        child = try spawn(
            [name ?? program, "-c", "echo; read", "--config", try scratch.write("config.ini", producer + chainAPI)]
                + arguments,
            program: program, environment: environment, isolation: .none,
            input: .descriptor(input.fileHandleForReading.fileDescriptor),
            output: .descriptor(output.fileHandleForWriting.fileDescriptor))
        _ = output.fileHandleForReading.readData(ofLength: 1)
    }

    deinit {
        kill(child.id, SIGKILL)
        child.wait()
    }
}

@Suite struct NodeosStartTests {
    private let scratch: Scratch
    private var file: String { "\(scratch.path)/config.ini" }

    init() throws { scratch = try Scratch() }

    private func ask(script: String? = nil, known: NodeosService = .unseen) throws -> NodeosStart {
        try NodeosStart(onThisMachine: NodeosHints(script: script, configFile: file), known: known, isOnlyChain: false)
    }

    /// With a systemctl that shows these properties.
    private func withSystemd<Value>(showing lines: String, _ body: () throws -> Value) throws -> Value {
        try scratch.write("systemctl", "#!/bin/sh\ncat <<'END'\n\(lines)\nEND\n")
        var invocation = Invocation.current
        invocation.environment = ["PATH": "\(scratch.path):/usr/bin:/bin"]
        return try Invocation.$current.withValue(invocation, operation: body)
    }

    @Test func theRunningNodeosTellsItsFoldersItsUserAndWhereItWasFound() throws {
        let nodeos = try FakeNodeos(
            in: scratch, ["-d", "/srv/my data", "--blocks-dir=/blocks"], environment: ["PATH": "/none:\(scratch.path)"],
            name: "nodeos")
        defer { withExtendedLifetime(nodeos) {} }
        try scratch.write("start.sh", "nodeos --data-dir /what/the/script/says")
        let service = try ask(script: "copies/start.sh").service
        #expect(service.dataFolder == "/srv/my data" && service.folderOptions == ["blocks-dir": "/blocks"])
        #expect(service.account?.user == geteuid() && service.script?.path == "\(scratch.path)/start.sh")
        #expect(service.start.last?.description.contains("PATH=$PATH:\(scratch.path) bash ./start.sh") == true)
    }

    @Test func setupMovesTheOptionsOfTheRunningNodeosAndNeverThoseOfItsScript() throws {
        let nodeos = try FakeNodeos(in: scratch, ["--p2p-peer-address", "192.0.2.9:9876"])
        defer { withExtendedLifetime(nodeos) {} }
        var choices = GroupSetup.Choices()
        choices.scripts = [try scratch.write("start.sh", "nodeos --p2p-peer-address 192.0.2.8:9876")]
        let setup = try GroupSetup(
            SetupRequest(
                GroupPlan(["east=192.0.2.1,192.0.2.2,192.0.2.3"]), files: [InputFile(reading: file)], choices: choices))
        #expect(setup.text.contains("192.0.2.9:9876") && !setup.text.contains("192.0.2.8"))
    }

    @Test(arguments: [
        ["--p2p-peer-address", "a:1"], ["--signature-provider", "\(publicKey)=KEY:\(privateKey)"],
        ["--p2p-listen-endpoint=0.0.0.0:1"], ["--max-clients", "5"], ["--delete-all-blocks"],
    ])
    func anOptionThatWouldUndoTheNewFileIsRefusedBeforeAnythingIsReplaced(_ arguments: [String]) throws {
        let script = try scratch.write("start.sh", "")
        // The kernel knows a process's start only to a hundredth of a second.
        var nodeos = try FakeNodeos(in: scratch, arguments)
        while !NodeosProcess(id: nodeos.child.id).isNewer(than: script) {
            nodeos = try FakeNodeos(in: scratch, arguments)
        }
        defer { withExtendedLifetime(nodeos) {} }
        for isMoved in [true, false] {
            let outcome = try Outcome("") {
                ($0.scripts, $0.arguments) = ([script], isMoved ? [arguments.joined(separator: " ")] : [])
            }
            try SetupFolder("\(scratch.path)/\(isMoved)").create(outcome.setup)
            let before = try scratch.state()
            let message = try withSystemd(showing: "") {
                refusal {
                    try MachineStart(
                        "\(scratch.path)/\(isMoved)/east-2.tar", .init(NodeosHints(configFile: file)), in: scratch.path
                    ).run()
                }
            }
            unlink("\(scratch.path)/systemctl")
            #expect(message.contains("on its command line") && !message.contains(privateKey))
            #expect(try scratch.state() == before)
        }
    }

    @Test func anotherCommandLiftsThatRefusalOnlyForOptionsThatHaveMoved() throws {
        let files = try Outcome("").machines[0]
        var start = try NodeosStart(NodeosHints(arguments: "--p2p-peer-address a:1"))
        #expect(throws: CommandError.self) {
            try start.requireNoConflict(with: files.text, files.prodha.nodeos, hasOtherCommand: true)
        }
        start.service.movedOptions = "--p2p-peer-address"
        try start.requireNoConflict(with: files.text, files.prodha.nodeos, hasOtherCommand: true)
    }

    @Test(
        arguments: [
            ("0::/system.slice/nodeos.service\n", "nodeos"),
            ("9:name=systemd:/system.slice/system-n.slice/n@wax.service\n0::/\n", "n@wax"),
            ("0::/user.slice/user-0.slice/user@0.service/app.slice/n.service\n", "root n"),
            ("0::/user.slice/user-0.slice/session-4.scope\n", nil),
            ("0::/user.slice/user-0.slice/user@0.service\n", nil),
            ("0::/system.slice/docker-1.scope\n", nil), ("", nil),
        ] as [(String, String?)])
    func theControlGroupNamesTheUnit(text: String, unit: String?) {
        #expect(NodeosUnit(controlGroups: text).map { ($0.owner.map { "\($0) " } ?? "") + $0.name } == unit)
    }

    @Test func aUnitIsThatOfNodeosOnlyIfNodeosIsItsMainProcess() throws {
        let nodeos = try FakeNodeos(in: scratch, [])
        let (unit, process) = (NodeosUnit(name: "n"), NodeosProcess(id: nodeos.child.id))
        #expect(try withSystemd(showing: "MainPID=\(nodeos.child.id)") { unit.runs(process) })
        #expect(try !withSystemd(showing: "MainPID=\(getpid())") { unit.runs(process) })
        withExtendedLifetime(nodeos) {}
    }

    @Test(
        arguments: [
            ("/bin/nodeos --config-dir /etc/n -d /var/n $MORE", "/etc/n/config.ini"),
            ("/bin/nodeos --config-dir ${D}", nil),
            ("/bin/nodeos $ALL", nil), ("/opt/start.sh --config-dir /etc/n", nil),
        ] as [(String, String?)])
    func systemdTellsTheFileOfAStoppedNodeosUnlessAVariableHidesIt(command: String, file: String?) throws {
        let shown =
            "ExecStart={ path=\(command.prefix { $0 != " " }) ; argv[]=\(command) ; ignore_errors=no }\nUser=root"
        #expect(try withSystemd(showing: shown) { NodeosRun(NodeosUnit(name: "n"))?.configFile } == file)
    }

    @Test func aNodeosThatNothingCanRestartIsRefusedWithTheWayOut() throws {
        let nodeos = try FakeNodeos(in: scratch, [])
        defer { withExtendedLifetime(nodeos) {} }
        #expect(refusal { try ask().commands(restart: nil) }.contains("--nodeos-script"))
        #expect(refusal { try ask(script: "/nonexistent/start.sh").commands(restart: nil) }.contains("cannot read"))
        #expect(try ask().commands(restart: "./restart").start == ["./restart"])
    }

    @Test func whatNodeosHasShownServesAfterItsCrash() throws {
        var nodeos: FakeNodeos? = try FakeNodeos(
            in: scratch, ["-d", "/d", "--disable-replay-opts", "--p2p-peer-address", "a:1"])
        try withExtendedLifetime(nodeos) { try StartRecord.update(in: scratch.path, configFile: file) }
        nodeos = nil
        let launch = try #require(try StartRecord.current(in: scratch.path, configFile: file).launch)
        #expect(
            launch.dataFolder == "/d" && launch.program.hasSuffix("/bash")
                && launch.options.map(\.name) == ["disable-replay-opts"])
    }

    @Test func aComposeFileIsNeverRead() throws {
        #expect(refusal { try Outcome("") { $0.scripts = ["compose.yaml"] } }.contains("--nodeos-arguments"))
        let outcome = try Outcome("plugin = eosio::producer_api_plugin") {
            ($0.scripts, $0.arguments) = (["c.yml"], ["-d /data"])
        }
        #expect(outcome.consents == [.hostNetwork] && outcome.machines[0].prodha.nodeos.dataDirectories == [])
    }
}
