// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Configuration
import Foundation
import Operations
import POSIX
import ScratchFiles
import Testing
import Vocabulary

@testable import Setup

@Suite struct InstallationStepsTests {
    @Test func eachMachineGetsOneCommandThatAssumesNoUserOrUnit() throws {
        let steps = try Outcome("").setup.steps(in: "f").filter { $0.host != nil }
        #expect(
            steps.flatMap(\.commands) == [
                "prodha setup --install east-2.tar --start", "prodha setup --install east-3.tar --start",
                "prodha activate --take-over 192.0.2.1:9876", "prodha setup --install east-1.tar --start",
            ])
    }

    @Test func eachMachineKeepsItsOwnUnitAndANewOneGetsTheLast() throws {
        let (setup, scratch) = (
            try Outcome("") { $0.scripts = ["a.service", "b.service", "c.service"] }.setup, try Scratch()
        )
        try SetupFolder(scratch.path).create(setup)
        var change = try FolderChange(SetupFolder(scratch.path))
        try change.addPeer("192.0.2.4", witnesses: [])
        try change.write()
        let units = try (1...4).map {
            try MachineArchive(reading: "\(scratch.path)/east-\($0).tar").service.unit?.name
        }
        #expect(units == ["a", "b", "c", "c"])
    }

    @Test func aNewMachineThatTheGroupHasDialledDoesNotDialItself() throws {
        let scratch = try Scratch()
        try SetupFolder(scratch.path).create(Outcome("p2p-peer-address = 192.0.2.4:9876").setup)
        var change = try FolderChange(SetupFolder(scratch.path))
        try change.addPeer("192.0.2.4", witnesses: [])
        try change.write()
        let peers = try MachineArchive(reading: "\(scratch.path)/east-4.tar").configuration.nodeos.p2p?.peers
        #expect(peers?.map(\.address.host) == ["192.0.2.1", "192.0.2.2", "192.0.2.3"])
    }

    @Test func aStartStopsAtAFailureAndRestartsNoNodeosThatIsGuarded() throws {
        let scratch = try Scratch()
        let outcome = try Outcome("") { ($0.scripts, $0.arguments) = (["n.service"], ["--config-dir \(scratch.path)"]) }
        try SetupFolder("\(scratch.path)/f").create(outcome.setup)
        try scratch.write("config.ini", producer)
        let script = "case $1 in is-*|show) grep -qs enable $0.log ;; *) echo $* >> $0.log; test -e $0.works ;; esac"
        try scratch.write("systemctl", "#!/bin/sh\n\(script)\n")
        var start = try MachineStart("\(scratch.path)/f/east-2.tar", in: scratch.path)
        var invocation = Invocation.current
        invocation.environment = ["PATH": "\(scratch.path):/usr/bin:/bin"]
        let log = "\(scratch.path)/systemctl.log"
        start.nodeos = NodeosRestart(
            wait: .zero,
            look: {
                let isRestarted = String(decoding: contents(ofFile: log) ?? [], as: UTF8.self).contains("restart n")
                return .init(processes: [isRestarted ? 2 : 1], answers: true)
            })
        let changes = try Invocation.$current.withValue(invocation) {
            let failed = try? start.run().isChanged
            try scratch.write("systemctl.works", "")
            return try [failed, start.run(isDryRun: true).isChanged, start.run().isChanged, start.run().isChanged]
        }
        #expect(changes == [nil, true, true, false])
        #expect(
            try scratch.read("systemctl.log") == "stop n\nstop n\nreset-failed n\nrestart n\n"
                + "enable --now prodha@2 prodha-snapshot@2.timer prodha-reinit@2.timer\n")
        #expect(
            try scratch.read("config.ini") == scratch.read("nodeos.ini") && scratch.read("config.ini.~1~") == producer)
    }

    @Test func onlyTheNodeosThatReadsTheFileIsStopped() throws {
        let scratch = try Scratch()
        try FileManager.default.createSymbolicLink(atPath: "\(scratch.path)/nodeos", withDestinationPath: "/bin/bash")
        let input = Pipe()
        defer { try? input.fileHandleForWriting.close() }
        let processes = try ["eos", "wax"].map { chain -> pid_t in
            let (file, output) = (try scratch.write("\(chain)/config.ini", ""), Pipe())
            // bash runs what follows -c, and setup reads the last --config.
            let child = try spawn(
                ["\(scratch.path)/nodeos", "-c", "echo; read", "--config", file], environment: [:], isolation: .none,
                input: .descriptor(input.fileHandleForReading.fileDescriptor),
                output: .descriptor(output.fileHandleForWriting.fileDescriptor))
            _ = output.fileHandleForReading.readData(ofLength: 1)
            return child.id
        }
        defer { for id in processes where kill(id, SIGKILL) == 0 { Child(id: id).wait() } }
        func running(_ chain: String) throws -> [NodeosProcess] {
            try NodeosProcess.all(reading: "\(scratch.path)/\(chain)/config.ini")
        }
        let found = try running("eos")
        try #require(found.map(\.id) == [processes[0]])
        try found[0].stop()
        #expect(try running("eos").isEmpty && running("wax").count == 1)
    }

    @Test func aNodeosIsNotStoppableWhileItHasTheFileOfASnapshotOpen() throws {
        let scratch = try Scratch()
        let (own, file) = (NodeosProcess(id: getpid()), try scratch.write(".incomplete-snapshot-01.bin", ""))
        var invocation = Invocation.current
        invocation.shouldStop = { true }
        func isStoppable() -> Bool {
            Invocation.$current.withValue(invocation) { (try? own.waitUntilStoppable()) != nil }
        }
        // The file that a killed nodeos has left proves nothing.
        #expect(isStoppable())
        let descriptor = open(file, O_RDONLY | O_CLOEXEC)
        defer { close(descriptor) }
        #expect(!isStoppable())
    }

    @Test func aTurnEndsWithTheFirstBlockOfTheNextProducer() {
        var end = TurnEnd(of: ["a", "b"])
        #expect(["x", "a", "b", "x"].map { end.isReached(headProducer: $0) } == [false, false, false, true])
    }
}
