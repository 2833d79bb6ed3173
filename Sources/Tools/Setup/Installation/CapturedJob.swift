// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Glibc
import POSIX
import Vocabulary

/// A running program whose output is only data.
final class CapturedJob {
    struct Result {
        /// 255 if ssh has lost its connection, or a signal has ended the program.
        var code: Int32
        var lines: [String]

        /// For a message. A document may have keys, so it is left out.
        func lastLines(_ count: Int = 3) -> String {
            lines.filter { !$0.contains("{\"") }.suffix(count).map { printable($0.trimmed, limit: 400) }.joined(
                separator: " ")
        }
    }

    /// In bytes. A machine's answer has its `config.ini`, and the status of each peer.
    private static let longestOutput: Int = 8 << 20

    private let child: Child
    private let output: CapturedOutput
    private var input: Int32?
    private var ending: Child.Ending?
    private var shownLines: Int = 0

    /// - Parameter errors: nil captures them with the output.
    init(
        _ words: [String], isolation: ChildIsolation, environment: [String: String] = Invocation.current.environment,
        errors: ChildStream? = nil
    ) throws(CommandError) {
        do throws(SystemError) {
            output = try CapturedOutput(maxBytes: Self.longestOutput)
            let pipe: (read: Int32, write: Int32) = try makePipe()
            defer { close(pipe.read) }
            input = pipe.write
            child = try spawn(
                words, environment: environment, isolation: isolation, input: .descriptor(pipe.read),
                output: output.stream, errors: errors)
        } catch {
            throw .commandFailed("cannot run \(words[0]): \(error)")
        }
    }

    deinit { if let input { close(input) } }

    var hasEnded: Bool { ending != nil }
    var lines: [String] { output.text.split(whereSeparator: \.isNewline).map(String.init) }

    /// A command that has ended shows that by its result.
    @discardableResult func send(_ bytes: some Sequence<UInt8>) -> Self {
        if let input { try? writeAll(Array(bytes), to: input) }
        return self
    }

    /// Returns when the command has ended, or `condition` is false.
    /// - Parameter label: precedes each line of its output on standard error. Nil shows none.
    func wait(label: String? = nil, while condition: () -> Bool = { true }) {
        func show() {
            guard let label else { return }
            let complete: ArraySlice<String> = lines.dropLast(hasEnded || output.text.last?.isNewline == true ? 0 : 1)
            for line in complete.dropFirst(shownLines) { Invocation.current.narrate("\(label): \(line)") }
            shownLines = complete.count
        }
        ending =
            ending
            ?? child.wait(until: nil, reading: output) {
                show()
                return condition()
            }
        show()
    }

    /// Ends the input, and waits as `wait` does.
    func finish(label: String? = nil, while condition: () -> Bool = { true }) -> Result {
        if let descriptor = input.take() { close(descriptor) }
        wait(label: label, while: condition)
        guard case .exit(let code)? = ending else { return Result(code: 255, lines: lines) }
        return Result(code: code, lines: lines)
    }
}
