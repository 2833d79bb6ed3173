// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Glibc
import NIOConcurrencyHelpers
import POSIX
import ScratchFiles
import Testing
import Vocabulary

@testable import Setup

private struct ErrorStream: OutputSink {
    let text = NIOLockedValueBox("")

    func write(_ text: String) throws(SystemError) {}
    func writeError(_ new: String) { text.withLockedValue { $0 += new } }
    func show(_ text: String) {}
    func conclude(_ text: String) {}
}

@Suite struct MachineShellTests {
    @Test(arguments: [true, false]) func theOutputIsShownOrElseIsPartOfTheErrorInJSON(isJSON: Bool) {
        let stream = ErrorStream()
        var invocation = Invocation.current
        (invocation.sink, invocation.printsErrorsAsJSON) = (stream, isJSON)
        let command: ShellCommand = "echo $((6 * 7)) >&2; false"
        let error = #expect(throws: CommandError.self) {
            try Invocation.$current.withValue(invocation) { try MachineShell.run([command]) }
        }
        #expect(stream.text.withLockedValue { $0 } == (isJSON ? "" : "+ \(command)\n42\n"))
        #expect(error?.description.contains("42") == isJSON)
    }

    @Test func aProgramThatIsLeftBehindHoldsNoStreamOfOursAndCanStillWrite() throws {
        let scratch = try Scratch()
        let script = try scratch.write(
            "start.sh",
            """
            cd \(scratch.path)
            { until [ -e ended ]; do sleep 0.01; done; head -c 300000 /dev/zero && touch written; } &
            readlink /proc/$!/fd/1 /proc/$!/fd/2 > streams
            """)
        try MachineShell.run(["bash \(script)"])
        try scratch.write("ended", "")
        let written = Poll(timeout: .seconds(60)).run { () -> Poll.Step<Void> in
            .unless(access("\(scratch.path)/written", F_OK) == 0 ? nil : "it has not written")
        }
        let ours = try bash("readlink /proc/\(getpid())/fd/1 /proc/\(getpid())/fd/2").split(separator: "\n")
        let theirs = try scratch.read("streams").split(separator: "\n")
        #expect(written.value != nil && theirs.count == 2 && Set(ours).isDisjoint(with: theirs))
    }
}
