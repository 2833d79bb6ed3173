// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import CommandKit
import Glibc
import NIOConcurrencyHelpers
import Operations
import POSIX
import Vocabulary

/// A file with all that was typed and printed in a session, each line with its time.
final class Transcript: Sendable {
    /// The raw value marks the line in the file.
    enum Kind: String {
        case typed = ">"
        case output = " "
        case error = "!"
        case event = "-"
        case question = "?"
    }

    private struct State {
        var descriptor: Int32
        /// Text without a newline yet.
        var open: [Kind: String] = [:]
        /// The next typed line may belong to a pasted PEM key.
        var isWithinKey = false
    }

    private let state: NIOLockedValueBox<State>
    private let secrets: [String]
    /// Called once, when the file can no longer be written.
    private let onError: @Sendable (String) -> Void

    /// - Parameter secrets: replaced in each line, as are private keys.
    init(_ path: String, secrets: [String], onError: @escaping @Sendable (String) -> Void) throws(CommandError) {
        let descriptor = Glibc.open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else {
            throw .cannotWrite("cannot write \(path): \(errorText())")
        }
        state = NIOLockedValueBox(State(descriptor: descriptor))
        self.secrets = secrets.filter { $0.count >= 4 }
        self.onError = onError
    }

    func note(_ kind: Kind, _ text: String) {
        let failure: Int32? = state.withLockedValue { state in
            guard state.descriptor >= 0 else { return nil }
            var rest = (state.open[kind] ?? "") + TerminalText.plain(text)
            var lines = ""
            while let end = rest.firstIndex(where: \.isNewline) {
                lines += line(kind, rest[..<end], isWithinKey: &state.isWithinKey)
                rest = String(rest[rest.index(after: end)...])
            }
            // Bound the buffer: progress output may never end its line.
            if rest.utf8.count > 65_536 {
                lines += line(kind, rest[...], isWithinKey: &state.isWithinKey)
                rest = ""
            }
            state.open[kind] = rest
            guard !lines.isEmpty else { return nil }
            do throws(SystemError) {
                try StandardOutput.write(lines, to: state.descriptor)
                return nil
            } catch {
                close(state.descriptor)
                state.descriptor = -1
                return error.number
            }
        }
        if let failure {
            onError("the transcript can no longer be written: \(errorText(failure))")
        }
    }

    /// Writes the lines that have no newline yet.
    func end() {
        for kind in state.withLockedValue({ $0.open.filter { !$0.value.isEmpty }.map(\.key) }) { note(kind, "\n") }
    }

    private func line(_ kind: Kind, _ text: Substring, isWithinKey: inout Bool) -> String {
        var clean = Scrubber.withoutKeys(String(text))
        if kind == .typed {
            // A line of a PEM key's body looks like any other base64, and only the last one is shorter than 64 characters.
            let body = text.trimmed
            let isBody = isWithinKey && body.allSatisfy { $0.isLetter || $0.isNumber || "+/=".contains($0) }
            isWithinKey =
                isBody ? body.count >= 64 || body.isEmpty : Scrubber.isPrivateKey(body) && body.hasSuffix("-----")
            if isBody { clean = Scrubber.mark }
        }
        for secret in secrets { clean.replace(secret, with: "(secret)") }
        return "\(UTCInstant.now) \(kind.rawValue) \(clean)\n"
    }
}
