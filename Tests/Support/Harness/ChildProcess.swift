// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Foundation

// The tests use the processes, sockets and ports of `prodha demo` and `prodha bench`.
typealias ChildProcess = DemoAndBench.ChildProcess
typealias Ending = DemoAndBench.Ending
typealias Listener = DemoAndBench.Listener
typealias Socket = DemoAndBench.Socket
typealias SocketError = DemoAndBench.SocketError
package typealias Ports = DemoAndBench.Ports

/// A test could not set up what it needs.
struct CannotStart: Error, CustomStringConvertible {
    let description: String
}

func withAddress(_ host: UInt32, _ port: Int, _ body: (UnsafePointer<sockaddr>, socklen_t) -> Int32) -> Int32 {
    DemoAndBench.withAddress(host, port, body)
}

extension ChildProcess {
    /// Starts `command`, a path and its arguments, in `directory`. It inherits only a few environment variables.
    /// - Parameter terminal: `input` becomes the controlling terminal.
    static func start(
        _ command: [String], in directory: URL, input: URL = URL(fileURLWithPath: "/dev/null"), output: URL,
        errors: URL, terminal: Bool = false, environment: [String: String] = [:]
    ) async throws -> ChildProcess {
        let passedOn = ["PATH", "HOME", "LANG", "TZ", "ASAN_OPTIONS", "TSAN_OPTIONS"]
        let variables = ProcessInfo.processInfo.environment.filter { passedOn.contains($0.key) }
            .merging(environment) { $1 }
        let inDirectory = ["/bin/sh", "-c", "cd \"$1\" && shift && exec \"$@\"", "sh", directory.path] + command
        return try await start {
            try ChildProcess(
                inDirectory, input: input.path, output: output.path, errors: errors.path, controlsTerminal: terminal,
                environment: variables)
        }
    }

    /// Whether SIGSTOP has suspended the process.
    var isStopped: Bool { state == "T" }
    /// Whether the main thread is blocked.
    var sleeps: Bool { state == "S" }

    private var state: Character? {
        guard runs, let stat = try? String(contentsOfFile: "/proc/\(pid)/stat", encoding: .utf8) else { return nil }
        // The state follows the process name, which is in parentheses and may contain any character.
        return stat.split(separator: ")").last?.first { $0 != " " }
    }

    /// Waits until the process exits.
    @discardableResult
    func end(within bound: Duration = Bound.outcome) async throws -> Ending {
        try await value("process \(pid) ends", within: bound) { self.ended }
    }

    func killGroup() { sendToGroup(SIGKILL) }
}

/// A program that ran to its end.
struct Finished: Sendable {
    let ending: Ending
    let output: String
    let errors: String

    var everything: String { output + errors }

    /// Runs `command` to its end with these bytes on its standard input; kills it after `bound`.
    static func running(
        _ command: [String], in directory: URL, environment: [String: String] = [:], input bytes: [UInt8] = [],
        within bound: Duration = Bound.outcome
    ) async throws -> Finished {
        let files = try TemporaryDirectory.make()
        defer { try? FileManager.default.removeItem(at: files) }
        let (input, output, errors) = (
            files.appending(path: "in"), files.appending(path: "out"), files.appending(path: "err")
        )
        try Data(bytes).write(to: input)
        let process = try await ChildProcess.start(
            command, in: directory, input: input, output: output, errors: errors, environment: environment)
        func text(_ file: URL) -> String { (try? String(contentsOf: file, encoding: .utf8)) ?? "" }
        do {
            return Finished(ending: try await process.end(within: bound), output: text(output), errors: text(errors))
        } catch let error as TimedOut {
            let command = command.joined(separator: " ")
            throw TimedOut(description: "\(command) still runs; its errors:\n\(text(errors))\n\(error)")
        }
    }
}
