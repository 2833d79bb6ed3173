// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import CommandKit
import NIOConcurrencyHelpers
import Operations
import POSIX
import Vocabulary

/// The arguments of the console command `watch [SECONDS] COMMAND [until CONDITION]`.
struct WatchRequest: Equatable {
    enum Condition: Equatable {
        case ok, fails, changes
        /// The output contains this text.
        case contains(String)

        static let words: [(word: String, help: String)] = [
            ("ok", "until the command's exit code is 0"), ("fails", "until the exit code is not 0"),
            ("changes", "until the output changes"),
        ]

        init(_ word: String) {
            switch word {
            case "ok": self = .ok
            case "fails": self = .fails
            case "changes": self = .changes
            default: self = .contains(word)
            }
        }

        func isMet(exitCode: Int32, output: String, first: String) -> Bool {
            switch self {
            case .ok: exitCode == 0
            case .fails: exitCode != 0
            case .changes: output != first
            case .contains(let text): TerminalText.plain(output).contains(text)
            }
        }
    }

    var period = Duration.seconds(2)
    var command: [String]
    var condition: Condition?

    /// - Parameter words: without `watch`.
    init(_ words: [String]) throws(CommandError) {
        var rest = words[...]
        if let first = rest.first, let seconds = Double(first) {
            guard (0.1...3600).contains(seconds) else { throw .usage("watch takes seconds from 0.1 to 3600") }
            period = .milliseconds(Int64(seconds * 1000))
            rest = rest.dropFirst()
        }
        if let mark = rest.lastIndex(of: "until") {
            guard mark == rest.endIndex - 2, let word = rest.last else {
                throw .usage("until takes one word: ok, fails, changes, or a text in quotes")
            }
            condition = Condition(word)
            rest = rest[..<mark]
        }
        guard !rest.isEmpty else { throw .usage("watch what? watch [SECONDS] COMMAND [until CONDITION]") }
        command = Array(rest)
    }
}

extension Session {
    func watch(_ words: [String]) throws(CommandError) {
        let request = try WatchRequest(words)
        let (command, rest) = try grammar.command(in: request.command)
        if let builtin = Builtin(rawValue: command.name) {
            guard builtin == .peers else {
                throw .usage("watch takes a command that shows something and ends; \(command.name) does not")
            }
            return try repeating(request) { report { () throws(CommandError) in try execute(builtin, rest) } }
        }
        switch try parse(command, rest) {
        case .help(let text): try show(command.name, text)
        case .command(let parsed, _):
            guard parsed.canBeWatched else { throw .usage("\(command.name) cannot be watched") }
            guard parsed.confirmation(region: region ?? "") == nil else {
                throw .usage("watch takes a command that changes nothing; \(command.name) changes something")
            }
            try repeating(request, parsed.runInSession)
        }
    }

    private func repeating(_ request: WatchRequest, _ command: () -> Int32) throws(CommandError) {
        var invocation = Invocation.current
        let (sink, terminal) = (invocation.sink, invocation.terminal)
        let isPainted = terminal.kind == .full && invocation.defaultFormat == .table
        let copy = CopyingOutput(sink, holdsBack: isPainted)
        var screen = Screen()
        invocation.sink = copy
        var first: String?
        while !isStopped {
            let next = ContinuousClock.now + request.period
            let title = "-- \(UTCInstant.now.description)"
            if isInteractive, !isPainted { sink.show([title].printedLines) }
            let code = Invocation.$current.withValue(invocation) { command() }
            let (text, errors) = copy.take()
            if copy.hasFailed, !isStopped { throw .silent(exitCode: OutcomeKind.failed.exitCode) }
            if isPainted {
                let size = terminal.size ?? (rows: 24, columns: terminal.width)
                let lines = Self.frame(title, result: text, errors: errors, width: size.columns)
                try? sink.write(screen.repaint(lines, rows: size.rows, columns: size.columns))
            }
            if request.condition?.isMet(exitCode: code, output: text, first: first ?? text) ?? false { return }
            first = first ?? text
            Pause.until(next)
        }
    }

    /// The lines of one round. None may be wider than the terminal, or the next round would begin in the wrong row. Lines
    /// with colours come from reports that were made for this width.
    static func frame(_ title: String, result: String, errors: String, width: Int) -> [String] {
        func lines(_ text: String) -> [String] {
            let all = text.split(separator: "\n", omittingEmptySubsequences: false).map(String.init)
            return all.last == "" ? all.dropLast() : all
        }
        return ([title] + lines(result) + lines(errors)).flatMap { line in
            TerminalText.plain(line) != line ? [line] : lines(folded(line, width: width))
        }
    }

    func follow() throws(CommandError) {
        let client = try client(timeout: Watcher.timeout)
        state.withLockedValue { $0.isFollowing = true }
        defer { state.withLockedValue { $0.isFollowing = false } }
        if isInteractive { Invocation.current.sink.show("-- following; ^C ends it\n") }
        while !isStopped {
            let next = ContinuousClock.now + Watcher.period
            let found = client.inspectAndWait(.showing)
            if isStopped { return }
            let time = UTCInstant.now
            let events: [ClusterEvent] = observe(found).events
            for event in isJSON ? events : ClusterEvent.merging(events) {
                let text = folded(line(for: event, at: time), width: Invocation.current.terminal.width)
                try print(isJSON ? [event.document(at: time).json(.oneLine)].printedLines : text)
            }
            Pause.until(next)
        }
    }
}

/// Keeps a copy of a command's result for `until`. It forwards the output, unless that is to be painted in one piece.
private final class CopyingOutput: OutputSink {
    /// How much of a result is compared.
    private static let maxBytes = 1 << 20

    private let base: any OutputSink
    private let holdsBack: Bool
    private let copy = NIOLockedValueBox((result: "", errors: ""))
    private let failure = NIOLockedValueBox<SystemError?>(nil)

    init(_ base: any OutputSink, holdsBack: Bool) { (self.base, self.holdsBack) = (base, holdsBack) }

    /// A result could not be written, as on a full disk.
    var hasFailed: Bool { failure.withLockedValue { $0 != nil } }

    /// What was written since the last call.
    func take() -> (result: String, errors: String) { copy.withLockedValue { exchange(&$0, with: ("", "")) } }

    func write(_ text: String) throws(SystemError) {
        copy.withLockedValue { if $0.result.utf8.count < Self.maxBytes { $0.result += text } }
        guard !holdsBack else { return }
        do {
            try base.write(text)
        } catch {
            failure.withLockedValue { $0 = error }
            throw error
        }
    }

    func writeError(_ text: String) {
        guard holdsBack else { return base.writeError(text) }
        copy.withLockedValue { if $0.errors.utf8.count < Self.maxBytes { $0.errors += text } }
    }

    func show(_ text: String) { if !holdsBack { base.show(text) } }
    func conclude(_ text: String) { base.conclude(text) }
}
