// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Foundation
import Testing

@testable import Setup

/// What bash prints for a script, as if it were pasted: a failure does not end the shell.
private func bash(_ script: String) throws -> String {
    let (process, output) = (Process(), Pipe())
    process.executableURL = URL(filePath: "/bin/bash")
    process.arguments = ["-c", script]
    (process.standardOutput, process.standardError) = (output, output)
    try process.run()
    defer { process.waitUntilExit() }
    return String(decoding: output.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self)
}

@Suite struct InstallationStepsTests {
    @Test func nodeosIsNotRestartedIfItsFileWasNotInstalled() throws {
        let plan = try GroupPlan(["east=a,b,c"])
        let steps = InstallationSteps(plan: plan, hasNodeos: true, configFile: "/main net;/config.ini")
        let pasted = steps.section(for: plan.machines[0]).dropFirst(2).joined(separator: "\n")
        func run(installExits code: Int) throws -> String {
            try bash(
                "tar() { :; }; install() { echo \"${@: -1}\"; return \(code); }; systemctl() { echo $1; }\n" + pasted)
        }
        #expect(try run(installExits: 0) == "/main net;/config.ini\nrestart\nenable\n")
        #expect(try run(installExits: 1) == "/main net;/config.ini\n")
    }

    @Test func aTurnEndsWithTheFirstBlockOfTheNextProducer() {
        var end = TurnEnd(of: ["a", "b"])
        #expect(["x", "a", "b", "x"].map { end.isReached(headProducer: $0) } == [false, false, false, true])
    }
}
