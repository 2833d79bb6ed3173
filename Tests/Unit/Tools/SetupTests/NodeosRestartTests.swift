// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Configuration
import Operations
import ScratchFiles
import Testing
import Vocabulary

@testable import Setup

private let old = NodeosRestart.Sighting(processes: [1], answers: true)

private func verdict(
    _ now: NodeosRestart.Sighting, after command: NodeosRestart.CommandState, before: NodeosRestart.Sighting = old,
    hasBeenSilent: Bool = false
) -> NodeosRestart.Verdict {
    NodeosRestart.verdict(before: before, now: now, hasBeenSilent: hasBeenSilent, command: command)
}

@Suite struct NodeosRestartTests {
    @Test func aStartWithoutTheScriptHasNoKeyNoPeerAndNoOptionOfASingleStart() throws {
        var run = try NodeosRun(
            "/opt/nodeos -d 'my data' -e --max-transaction-time -1 --snapshot s.bin --p2p-peer-address a:1 --peer-private-key '[\"A\",\"B\"]' --disable-replay-opts",
            option: "")
        (run.workingFolder, run.account, run.variables) = ("/opt", Account(user: 0), ["PATH": "/bin"])
        let command = run.command(without: [NodeosOption(name: "p2p-peer-address", value: "a:1")])
        let start =
            "cd /opt && exec systemd-cat -t nodeos env PATH=/bin /opt/nodeos --'data-dir=my data' --enable-stale-production --max-transaction-time=-1 --disable-replay-opts &"
        #expect(command?.description == shell("su - root -s /bin/bash -c \(start)"))
        run.mounts = ContainerMounts()
        #expect(run.command(without: []) == nil)
    }
    @Test func aPlainNodeosThatStillListensIsNotWaitedForAfterAFailedCommand() {
        func verdict(isListening: Bool) -> NodeosRestart.Verdict {
            let plain = NodeosRestart.Sighting(processes: [1], isListening: isListening)
            return NodeosRestart.verdict(before: plain, now: plain, hasBeenSilent: true, command: .failed)
        }
        #expect(verdict(isListening: true) == .doubtful("the former nodeos still runs"))
        #expect(verdict(isListening: false) == .waiting("the former nodeos still runs"))
    }

    @Test(arguments: [NodeosRestart.CommandState.running, .succeeded, .failed])
    func theExitCodeOfTheScriptDoesNotCount(_ command: NodeosRestart.CommandState) {
        #expect(verdict(.init(processes: [2], answers: true), after: command) == .restarted)
        #expect(
            verdict(.init(processes: [2], answers: true, bypass: "old file"), after: command)
                == .pastTheGates("old file"))
        for now in [
            old, .init(), .init(processes: [2]), .init(processes: [1, 2], answers: true), .init(answers: true),
        ] {
            #expect(verdict(now, after: command) != .restarted)
        }
    }

    @Test func aScriptThatHasStartedNothingFailsEarly() {
        #expect(verdict(.init(), after: .succeeded) == .doubtful("no nodeos runs"))
        #expect(verdict(.init(), after: .running) == .waiting("no nodeos runs"))
    }

    @Test(arguments: [NodeosRestart.CommandState.succeeded, .failed])
    func aLivingNodeosThatEndsOrStartsIsWaitedForWithoutALimit(_ command: NodeosRestart.CommandState) {
        #expect(verdict(.init(processes: [1]), after: command) == .waiting("the former nodeos still runs"))
        #expect(verdict(.init(processes: [2]), after: command) == .waiting("nodeos runs, and does not answer yet"))
        #expect(verdict(old, after: command) != .waiting("the former nodeos still runs"))
    }

    @Test func aNodeosThatASupervisorStartsAgainAndAgainEndsTheWait() {
        var looks: Int32 = 0
        let restart = NodeosRestart(look: {
            looks += 1
            return .init(processes: [looks])
        })
        let error = #expect(throws: CommandError.self) { try restart.resume() }
        #expect(error?.description.contains("nodeos has ended 3 times") == true)
    }

    @Test func aNodeosWhoseProcessIsHiddenIsJudgedByItsAnswers() {
        let hidden = NodeosRestart.Sighting(answers: true)
        #expect(verdict(hidden, after: .running, before: hidden) != .restarted)
        #expect(verdict(hidden, after: .failed, before: hidden) != .restarted)
        #expect(verdict(hidden, after: .failed, before: hidden, hasBeenSilent: true) == .restarted)
    }

    @Test func anOldFileOrAPeerOnTheCommandLineIsPastTheGates() throws {
        let scratch = try Scratch()
        try SetupFolder(scratch.path).create(Outcome("").setup)
        let archive = try MachineArchive(reading: "\(scratch.path)/east-1.tar")
        func bypass(_ text: String?, _ arguments: (name: String, value: String)...) -> String? {
            NodeosRestart.bypass(
                of: archive.configuration.nodeos, file: InputFile(name: "f", text: text ?? ""),
                lines: arguments.map { NodeosCommandLine(["--\($0.name)", $0.value]) })
        }
        #expect(bypass(archive.nodeosText, ("data-dir", "/d")) == nil && bypass(producer) != nil)
        #expect(bypass(archive.nodeosText, ("p2p-peer-address", "relay:9876")) != nil)
        #expect(bypass(archive.nodeosText, ("signature-provider", "EOS1=KEY:5K")) != nil)
    }
}
