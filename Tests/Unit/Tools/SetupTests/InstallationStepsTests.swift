// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Foundation
import Operations
import POSIX
import ScratchFiles
import Testing

@testable import Setup

@Suite struct InstallationStepsTests {
    @Test func nodeosIsNotRestartedIfItsFileWasNotInstalled() throws {
        let plan = try GroupPlan(["east=a,b,c"])
        let steps = InstallationSteps(
            plan: plan, services: ["east-1": NodeosService(configFile: "/main net;/config.ini")])
        let pasted = steps.step(for: plan.machines[0]).lines.dropFirst().joined(separator: "\n")
        func run(installExits code: Int) throws -> String {
            try bash(
                "prodha() { :; }; find() { :; }; install() { echo \"${@: -1}\"; return \(code); }; systemctl() { echo $1; }\n"
                    + pasted
            )
        }
        #expect(try run(installExits: 0) == "/main net;/config.ini\nrestart\nenable\n")
        #expect(try run(installExits: 1) == "/main net;/config.ini\n")
    }

    private static let machines: [(file: String, script: String, wanted: [String])] = [
        (
            "start.sh", "D=/opt/main\nnodeos --data-dir $D/data --config-dir $D &",
            [
                "-o \"$(stat -Lc %U /opt/main/data)\"", "bp prodha stop-nodeos /opt/main/config.ini",
                "'cd /opt/main && bash ./start.sh'",
            ]
        ),
        (
            "/srv/bp/node",
            "cd \"$(dirname \"$0\")\"\ncase \"$1\" in\nstart) sudo -u eos nodeos --config-dir etc -c bp.ini & ;;\nesac",
            ["-o eos /etc/prodha/nodeos.ini /srv/bp/etc/bp.ini", "su - root", "./node start'"]
        ),
        (
            "/home/eos/run.sh", "exec nodeos --config-dir ~/main",
            ["/home/eos/main/config.ini", "setsid -f bash ./run.sh"]
        ),
        (
            "node@wax.service", "User=%i\nWorkingDirectory=/srv/%i\nExecStart=/bin/nodeos --config-dir . -e",
            [
                "-o wax /etc/prodha/nodeos.ini /srv/wax/config.ini", "First remove --enable-stale", "daemon-reload",
                "restart node@wax",
            ]
        ),
        (
            "/dev/fd/9", "# /lib/systemd/system/eos.service\nExecStart=/bin/nodeos",
            ["-o root", "/root/.local/share/eosio", "restart eos"]
        ),
        (
            "/home/a/.config/systemd/user/n.service", "ExecStart=nodeos --config-dir %h",
            ["-o a ", "--user -M a@ restart n"]
        ),
        (
            "/srv/run.sh",
            "docker run -d --name bp --net host -u 1000:1000 -v /srv/eos:/eos img nodeos --config-dir /eos/etc -d /eos/d",
            [
                "-o 1000 /etc/prodha/nodeos.ini /srv/eos/etc/config.ini", "docker stop -t 604800 bp", "docker rm bp",
                "(cd /srv && bash ./run.sh)", ".tar --start",
            ]
        ),
        (
            "/srv/run.sh", "docker run -d --name bp --net host -v /e:/e -v chain:/d img nodeos --config-dir /e -d /d",
            ["docker rm bp", ".tar --start"]
        ),
        (
            "/srv/run.sh", "docker run -d --name bp --net host -v /e:/e img nodeos --config-dir /e -d /data",
            [#"--start --restart "${NODEOS_RESTART:?}""#]
        ),
        (
            "/home/eos/run.sh", "docker run -d --name bp --net host -v ~/n:/root/.local/share/eosio/nodeos img nodeos",
            ["(cd /home/eos && export HOME=/home/eos && bash ./run.sh)"]
        ),
        (
            "/e/run.sh",
            "docker run -d --name bp --net host -u $(id -u):$(id -g) -v /e:/e img nodeos --config-dir /e -d /e",
            [#"su - "$(stat -Lc %U /e)""#]
        ),
        ("/srv/run.sh", "docker run -d --name bp --net host img nodeos -e -d /data", ["${NODEOS_RESTART:?}"]),
        ("/a/s.sh", "sudo -Hiu eos nodeos --config-dir /a &", ["-o eos ", ".tar --start"]),
        ("/a/s.sh", "sudo -ueos nodeos --config-dir /a 2>&1 |\n logger &", ["-o eos ", ".tar --start"]),
        ("/a/s.sh", "( cd /a; nodeos --config-dir . ) &", [".tar --start"]),
        ("/a/s.sh", "setsid -f nodeos --config-dir /a", [".tar --start"]),
        ("/a/s.sh", "nodeos --config-dir /a &\ntail -n 9 -f log", ["setsid -f bash ./s.sh", ".tar &&"]),
        ("/a/s.sh", "nodeos --config-dir /a & wait $!", ["setsid -f bash ./s.sh"]),
        ("/a/s.sh", "nodeos --config-dir /a |& tee log", ["setsid -f bash ./s.sh"]),
        ("/a/s.sh", "while true; do nodeos --config-dir /a; done", [#"--start --restart "${NODEOS_RESTART:?}""#]),
        (
            "n.service", "RootDirectory=/jail\nExecStart=nodeos --config-dir /a",
            ["${NODEOS_CONFIG:?}", ".tar --nodeos-user root &&"]
        ),
        (
            "unit", "User=%i\nExecStart=nodeos --config-dir $D",
            ["${NODEOS_CONFIG:?}", "${NODEOS_UNIT:?}", "${NODEOS_USER:?}"]
        ),
    ]

    @Test(arguments: machines) func theCommandsFitTheScriptOrUnit(_ file: String, _ script: String, _ wanted: [String])
        throws
    {
        let steps = try Outcome("") { $0.scripts = [InputFile(name: file, text: script)] }.setup.nextSteps(in: "f")
        for text in wanted { #expect(steps.contains(text)) }
        #expect(!steps.contains("/etc/nodeos") && !steps.contains("restart nodeos &&"))
    }

    @Test func eachMachineKeepsItsOwnUnitAndANewOneGetsTheLast() throws {
        let units = ["a", "b", "c"].map {
            InputFile(name: "\($0).service", text: "ExecStart=nodeos --config-dir /\($0)")
        }
        let (setup, scratch) = (try Outcome("") { $0.scripts = units }.setup, try Scratch())
        #expect(
            setup.steps(in: "f").first { $0.host == "192.0.2.2" }?.text.joined().contains("systemctl restart b") == true
        )
        try SetupFolder(scratch.path).create(setup)
        var change = try FolderChange(SetupFolder(scratch.path))
        try change.addPeer("192.0.2.4", witnesses: [])
        #expect(try change.write().text.contains("/c/config.ini") && !scratch.state().isEmpty)
    }

    @Test func aStartStopsAtAFailureAndRestartsNoNodeosThatIsGuarded() throws {
        let scratch = try Scratch()
        let unit = InputFile(
            name: "n.service", text: "User=\(geteuid())\nExecStart=nodeos --config-dir \(scratch.path)")
        try SetupFolder("\(scratch.path)/f").create(Outcome("") { $0.scripts = [unit] }.setup)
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
