// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import FoundationEssentials
import Glibc
import POSIX

/// Receives a command's output.
public protocol OutputSink: Sendable {
    /// Writes a part of the result.
    func write(_ text: String) throws(SystemError)
    /// Writes a diagnostic, such as an error.
    func writeError(_ text: String)
    /// Writes transient output: progress and escape sequences.
    func show(_ text: String)
    /// Writes a final diagnostic, even if the operator has stopped the command.
    func conclude(_ text: String)
}

extension OutputSink {
    /// Writes a diagnostic that stays one line, whatever values it contains.
    public func writeError(line: String) { writeError([line].printedLines) }
}

/// The context in which a command runs: its environment, defaults, output and stop signal.
///
/// The console runs many commands in one process, so a command must take all of these from `current`, never from the
/// process.
public struct Invocation: Sendable {
    /// The initial value describes the process. The console overrides it for each command.
    @TaskLocal public static var current = Invocation()

    public var environment = ProcessInfo.processInfo.environment
    public var terminal: Terminal
    public var errorTerminal: Terminal
    /// The default for `--output`.
    public var defaultFormat = OutputFormat.table
    /// The default for `--timeout`.
    public var defaultTimeout = Duration.seconds(2)
    /// False in the console, which handles signals itself.
    public var ownsProcess = true
    /// A program reads standard error as JSON, so no other text may go there.
    public var printsErrorsAsJSON = false
    public var sink: any OutputSink = StandardStreams()
    /// Prompts the operator and returns the answer. Nil if the command is not interactive.
    public var ask: (@Sendable (String) -> String?)?
    public var shouldStop: @Sendable () -> Bool = { Interruptions.isStop }
    /// Lets the command run to its end: afterwards, ^C only ends its output. Nil unless an interactive console offers that.
    public var detach: (@Sendable (_ switchID: String?) -> Void)?
    private var additions: [ObjectIdentifier: any Sendable] = [:]

    private init() {
        terminal = .of(STDOUT_FILENO, environment: environment)
        errorTerminal = .of(STDERR_FILENO, environment: environment)
        if isatty(STDIN_FILENO) == 1, errorTerminal.kind != .none { ask = Self.askOnTerminal }
    }

    /// A part of the context that a module above this one declares, by its type.
    package subscript<Addition: Sendable>(_ type: Addition.Type) -> Addition? {
        get { additions[ObjectIdentifier(type)] as? Addition }
        set { additions[ObjectIdentifier(type)] = newValue }
    }

    package static var hostName: String {
        var name = [CChar](repeating: 0, count: 256)
        guard gethostname(&name, name.count - 1) == 0 else { return "" }
        return String(decoding: name.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
    }

    /// Whether the operator has stopped the command.
    public var isStopped: Bool { shouldStop() }
    /// A console whose format is JSON prints one document per line.
    public var jsonLayout: Tree.JSONLayout { defaultFormat == .json ? .oneLine : .lines }

    /// Makes ^C set `isStopped`, as it always does in the console.
    public func stopsOnInterrupt() {
        if ownsProcess { Interruptions.endWaiting() }
    }

    /// Takes `stopsOnInterrupt` back.
    public func endsOnInterruptAgain() {
        if ownsProcess { Interruptions.release() }
    }

    /// Makes ^C the normal end of a command that runs for ever. In the console, the command must check `isStopped`.
    public func endsOnInterrupt() {
        if ownsProcess { Cursor.endOnInterrupt() }
    }

    /// Runs a command that only shows something, and stops it when nobody reads its output. A loop that has nothing to
    /// print would not notice that by itself. A change must not be stopped in this way.
    public static func whileOutputIsRead<Value>(_ command: () throws -> Value) rethrows -> Value {
        var invocation = current
        invocation.shouldStop = { [outer = invocation] in outer.isStopped || outer.terminal.isClosed }
        return try $current.withValue(invocation, operation: command)
    }

    /// Writes a remark to standard error.
    public func note(_ text: String, isJSON: Bool) {
        let document: Tree = ["schema_version": 1, "note": text]
        sink.writeError(line: isJSON ? document.json(.oneLine) : text)
    }

    /// Writes a line to standard error in place of the progress message, to which it would otherwise be appended.
    package func announce(_ line: String) {
        ProgressLine().clear()
        sink.writeError(line: line)
    }

    /// Writes a line about the command's work to standard error, unless a program reads that as JSON.
    package func narrate(_ line: String) {
        if !printsErrorsAsJSON { sink.writeError(line: line) }
    }

    /// Call this when a command has ended with a usage error.
    public func hintAtPasting(in words: [String], isJSON: Bool) {
        if let hint = ShellWords.hintAtPasting(words) { note(isJSON ? hint : "prodha: \(hint)", isJSON: isJSON) }
    }

    private static let askOnTerminal: @Sendable (String) -> String? = { question in
        StandardStreams().writeError(question)
        return readLine()
    }
}

/// Standard output and standard error of the process.
private struct StandardStreams: OutputSink {
    func write(_ text: String) throws(SystemError) { try StandardOutput.write(text) }

    func writeError(_ text: String) {
        // A failure to write to standard error cannot be reported anywhere.
        try? StandardOutput.write(text, to: STDERR_FILENO)
    }

    func show(_ text: String) { writeError(text) }
    func conclude(_ text: String) { writeError(text) }
}
