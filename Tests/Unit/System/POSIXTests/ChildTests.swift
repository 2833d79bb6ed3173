// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Glibc
import POSIX
import Testing

@Suite struct ChildTests {
    private func start(_ script: String, output: CapturedOutput? = nil) throws -> Child {
        try spawn(
            ["/bin/sh", "-c", script], environment: ["PATH": "/usr/bin:/bin"], isolation: .processGroup,
            output: output?.stream ?? .descriptor(STDERR_FILENO))
    }

    @Test func anEndingIsCollectedOnce() throws {
        let child = try start("exit 3")
        #expect(child.wait() == .exit(3))
        #expect(child.collectIfEnded() == .unknown)
    }

    @Test func aWaitThatEndsEarlyLeavesTheChildRunning() throws {
        let output = try CapturedOutput(maxBytes: 4)
        let child = try start("exec yes", output: output)
        #expect(child.wait(until: nil, reading: output) { output.text.isEmpty } == nil)
        #expect(child.wait(until: .now + .milliseconds(50), reading: output) == nil)
        #expect(child.collectIfEnded() == nil)
        kill(child.id, SIGKILL)
        #expect(child.wait() == .signal(SIGKILL) && output.text == "y\ny\n")
    }

    @Test func outputBeyondThePipesSizeDoesNotBlockTheChild() throws {
        let output = try CapturedOutput(maxBytes: 100_000)
        let child = try start("head -c 1000000 /dev/zero", output: output)
        #expect(child.wait(until: .now + .seconds(60), reading: output) == .exit(0))
        #expect(output.text.utf8.count == 100_000)
    }

    @Test func aProcessThatKeepsTheOutputOpenDoesNotProlongTheWait() throws {
        let output = try CapturedOutput(maxBytes: 100)
        let child = try start("sleep 600 & echo done", output: output)
        defer { kill(-child.id, SIGKILL) }
        #expect(child.wait(until: .now + .seconds(60), reading: output) == .exit(0))
        #expect(output.text == "done\n")
    }
}
