// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import NIOConcurrencyHelpers
import Operations
import POSIX

/// Sends one command's output to the terminal and the transcript, until the operator stops the command.
final class CommandOutput: OutputSink {
    private enum State { case open, stopped, abandoned }

    private let state = NIOLockedValueBox(State.open)
    /// Held during a write, which blocks while the terminal is paused. Stopping a command must not take it.
    private let writing = NIOLock()
    private let transcript: Transcript?
    private let flags = NIOLockedValueBox((hasConcluded: false, showsProgress: false))

    init(transcript: Transcript?) { self.transcript = transcript }

    var isStopped: Bool { state.withLockedValue { $0 != .open } }
    /// Whether the command printed a final message after it was stopped.
    var hasConcluded: Bool { flags.withLockedValue { $0.hasConcluded } }
    var showsProgress: Bool { flags.withLockedValue { $0.showsProgress } }

    /// Suppresses all further output except a final message.
    func stop() { state.withLockedValue { $0 = .stopped } }
    /// Suppresses all further output.
    func abandon() { state.withLockedValue { $0 = .abandoned } }

    func write(_ text: String) throws(SystemError) {
        try write(text, to: STDOUT_FILENO, while: [.open])
        transcript?.note(.output, text)
    }

    func writeError(_ text: String) { writeError(text, while: [.open]) }

    func show(_ text: String) {
        flags.withLockedValue { $0.showsProgress = text != TerminalText.clearLine }
        try? write(text, to: STDERR_FILENO, while: [.open])
    }

    func conclude(_ text: String) {
        if state.withLockedValue({ $0 == .stopped }) { flags.withLockedValue { $0.hasConcluded = true } }
        writeError(text, while: [.open, .stopped])
    }

    private func writeError(_ text: String, while states: Set<State>) {
        guard (try? write(text, to: STDERR_FILENO, while: states)) != nil else { return }
        transcript?.note(.error, text)
    }

    private func write(_ text: String, to descriptor: Int32, while states: Set<State>) throws(SystemError) {
        writing.lock()
        defer { writing.unlock() }
        try StandardOutput.write(text, to: descriptor) { states.contains(self.state.withLockedValue { $0 }) }
    }
}
