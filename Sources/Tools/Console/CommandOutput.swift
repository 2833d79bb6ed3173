// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import CommandKit
import Glibc
import NIOConcurrencyHelpers
import POSIX

/// Sends one command's output to the terminal and the transcript, until the operator stops the command.
final class CommandOutput: OutputSink {
    private enum State { case open, stopped, abandoned }

    private let state = NIOLockedValueBox(State.open)
    /// Held during a write, which blocks while the terminal is paused. Stopping a command must not take it.
    private let writing = NIOLock()
    private let transcript: Transcript?
    private let flags = NIOLockedValueBox((hasConcluded: false, showsProgress: false))
    /// The result so far, and the errors that have followed its beginning. Nil unless they wait for a pager.
    private let held = NIOLockedValueBox<(result: String, errors: String)?>(nil)
    /// A longer result is printed as it comes.
    private static let maxHeldBytes = 16 << 20

    init(transcript: Transcript?) { self.transcript = transcript }

    var isStopped: Bool { state.withLockedValue { $0 != .open } }
    /// Whether the command printed a final message after it was stopped.
    var hasConcluded: Bool { flags.withLockedValue { $0.hasConcluded } }
    var showsProgress: Bool { flags.withLockedValue { $0.showsProgress } }

    /// Keeps the result back until `release`.
    func hold() { held.withLockedValue { $0 = ("", "") } }

    /// Prints what was kept back, through the pager if it does not fit the screen.
    func release(to pager: Pager? = nil, on terminal: Terminal? = nil) {
        guard let (result, errors) = held.withLockedValue({ $0.take() }), !isStopped else { return }
        if let pager, let size = terminal?.size, Pager.isLong(result, rows: size.rows, columns: size.columns) {
            transcript?.note(.output, result)
            if !pager.show(result) {
                try? write(result, to: STDOUT_FILENO, while: [.open])
                writeError("prodha: the pager has failed; an empty PRODHA_PAGER switches it off\n")
            }
        } else {
            try? write(result)
        }
        if !errors.isEmpty { writeError(errors) }
    }

    /// Suppresses all further output except a final message.
    func stop() { state.withLockedValue { $0 = .stopped } }
    /// Suppresses all further output.
    func abandon() { state.withLockedValue { $0 = .abandoned } }

    func write(_ text: String) throws(SystemError) {
        let heldBytes = held.withLockedValue { held in
            held?.result += text
            return held?.result.utf8.count
        }
        if let heldBytes {
            if heldBytes > Self.maxHeldBytes { release() }
            return
        }
        try write(text, to: STDOUT_FILENO, while: [.open])
        transcript?.note(.output, text)
    }

    func writeError(_ text: String) {
        let isHeld = held.withLockedValue { held in
            guard held?.result.isEmpty == false else { return false }
            held?.errors += text
            return true
        }
        if !isHeld { writeError(text, while: [.open]) }
    }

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
