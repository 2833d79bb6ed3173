// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Glibc
import POSIX
import Vocabulary

/// A running command that may leave a program behind, as a start script leaves nodeos.
///
/// That program must not inherit our standard error, or ssh and Ansible would wait for its end. Nor may its output lose
/// its reader when we end, because SIGPIPE stops nodeos. So the output goes to a relay that lives as long as it has a
/// writer. The relay passes it to the system's log, and to us for as long as this object exists.
final class ShellJob {
    private static let relay: ShellCommand =
        "cd /; exec tee -p >(exec > /dev/null; logger -t prodha-command; exec cat)"
    /// The relay ends at once with the command, unless that has left a writer behind.
    private static let relayTimeout = Duration.seconds(1)
    /// In bytes: one read, and the longest line.
    private static let chunkBytes = 64 << 10
    /// For an error in JSON.
    private static let keptLines = 5

    let child: Child
    /// Use this one for progress, because the command's output must clear its line.
    let waiting = Waiting()
    private let relayProcess: Child
    private let source: Int32
    private var ending: Child.Ending?
    private var partialLine: [UInt8] = []
    private var lastLines: [String] = []

    /// Shows the command, and returns at once.
    init(_ command: ShellCommand) throws(CommandError) {
        Invocation.current.narrate("+ \(command)")
        let (toRelay, fromRelay) = (try Self.pipe(), try Self.pipe())
        defer { for end in [toRelay.read, toRelay.write, fromRelay.write] { close(end) } }
        _ = fcntl(fromRelay.read, F_SETFL, O_NONBLOCK)
        let relayProcess = try Self.start(
            Self.relay, input: .descriptor(toRelay.read), output: .descriptor(fromRelay.write), errors: .discarded)
        child = try Self.start(command, output: .descriptor(toRelay.write), errors: .descriptor(toRelay.write))
        (self.relayProcess, source) = (relayProcess, fromRelay.read)
    }

    deinit {
        waiting.end()
        close(source)
        relayProcess.collectIfEnded()
    }

    /// The command gets a session of its own, so that neither ^C nor a logout reaches a nodeos that it starts.
    private static func start(
        _ command: ShellCommand, input: ChildStream = .discarded, output: ChildStream, errors: ChildStream
    ) throws(CommandError) -> Child {
        do {
            return try spawn(
                ["bash", "-c", command.description], environment: Invocation.current.environment, isolation: .session,
                input: input, output: output, errors: errors)
        } catch { throw .commandFailed("cannot run bash: \(error)") }
    }

    private static func pipe() throws(CommandError) -> (read: Int32, write: Int32) {
        do { return try makePipe() } catch { throw .commandFailed("cannot run bash: \(error)") }
    }

    /// Shows new output. Nil while the command runs.
    func hasSucceeded() -> Bool? {
        ending = ending ?? child.collectIfEnded()
        _ = showOutput()
        return ending.map { $0 == .exit(0) }
    }

    /// Call this when the command has ended.
    func showLastOutput() {
        Poll(every: .milliseconds(2), timeout: Self.relayTimeout, progress: { _ in }).run { () -> Poll.Step<Void> in
            .unless(showOutput() ? "output" : nil)
        }
        show(partialLine[...])
        partialLine = []
    }

    /// The end of a message about its failure. Empty unless the output could not be shown.
    var unshownOutput: String {
        Invocation.current.printsErrorsAsJSON && !lastLines.isEmpty ? " (\(lastLines.joined(separator: "; ")))" : ""
    }

    /// Returns whether more can come.
    private func showOutput() -> Bool {
        var chunk = [UInt8](repeating: 0, count: Self.chunkBytes)
        let count = read(source, &chunk, Self.chunkBytes)
        let lines = (partialLine + chunk.prefix(max(count, 0))).split(omittingEmptySubsequences: false) {
            $0 == UInt8(ascii: "\n") || $0 == UInt8(ascii: "\r")
        }
        partialLine = Array((lines.last ?? []).prefix(Self.chunkBytes))
        for line in lines.dropLast() { show(line) }
        return count != 0
    }

    private func show(_ bytes: ArraySlice<UInt8>) {
        guard !bytes.isEmpty else { return }
        let line = String(decoding: bytes, as: UTF8.self)
        lastLines = Array((lastLines + [printable(line, limit: 200)]).suffix(Self.keptLines))
        waiting.end()
        Invocation.current.narrate(line)
    }
}
