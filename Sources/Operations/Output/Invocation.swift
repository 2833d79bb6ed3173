// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import FoundationEssentials
import Glibc
import NIOPosix

/// Receives a command's output.
public protocol OutputSink: Sendable {
    /// Writes a part of the result.
    func write(_ text: String) throws(StandardOutput.Closed)
    /// Writes a diagnostic, such as an error.
    func writeError(_ text: String)
    /// Writes transient output: progress and escape sequences.
    func show(_ text: String)
    /// Writes a final diagnostic, even if the operator has stopped the command.
    func conclude(_ text: String)
}

/// The context in which a command runs: its environment, defaults, output and stop signal.
///
/// The console runs many commands in one process, so a command must take all of these from `current`, never from the
/// process.
public struct Invocation: Sendable {
    public typealias MakeInspector =
        @Sendable (PeerSource, Duration, CredentialChoice, [String: String]) throws(CommandError) -> Inspector

    @TaskLocal public static var current = ofProcess()

    public let environment: [String: String]
    public let terminal: Terminal
    public let errorTerminal: Terminal
    public let jsonLayout: Tree.JSONLayout
    /// The default for `--output`.
    public let defaultFormat: OutputFormat
    /// The default for `--timeout`.
    public let defaultTimeout: Duration
    /// False in the console, which handles signals itself.
    public private(set) var ownsProcess = false
    /// The peers to call if neither `--config` nor `--peer` is given.
    public let defaultSource: PeerSource?
    public private(set) var sink: any OutputSink
    /// Prompts the operator and returns the answer. Nil if the command is not interactive.
    public let ask: (@Sendable (String) -> String?)?
    private let stop: @Sendable () -> Bool
    private let makeInspector: MakeInspector

    /// - Parameters:
    ///   - isStopped: whether the operator has stopped the command.
    ///   - inspector: creates the API client, or returns one that the console has cached.
    public init(
        environment: [String: String], terminal: Terminal, errorTerminal: Terminal,
        jsonLayout: Tree.JSONLayout, defaultFormat: OutputFormat, defaultTimeout: Duration, defaultSource: PeerSource?,
        sink: any OutputSink,
        ask: (@Sendable (String) -> String?)?, isStopped: @escaping @Sendable () -> Bool,
        inspector: @escaping MakeInspector
    ) {
        self.environment = environment
        self.terminal = terminal
        self.errorTerminal = errorTerminal
        self.jsonLayout = jsonLayout
        self.defaultFormat = defaultFormat
        self.defaultTimeout = defaultTimeout
        self.defaultSource = defaultSource
        self.sink = sink
        self.ask = ask
        stop = isStopped
        makeInspector = inspector
    }

    private static func ofProcess() -> Invocation {
        let environment = ProcessInfo.processInfo.environment
        let errorTerminal = Terminal.of(STDERR_FILENO, environment: environment)
        var invocation = Invocation(
            environment: environment, terminal: .of(STDOUT_FILENO, environment: environment),
            errorTerminal: errorTerminal,
            jsonLayout: .lines, defaultFormat: .table, defaultTimeout: .seconds(2), defaultSource: nil,
            sink: StandardStreams(),
            ask: isatty(STDIN_FILENO) == 1 && errorTerminal.kind != .none ? askOnTerminal : nil,
            isStopped: { Interruptions.isStop },
            inspector: { (source, timeout, choice, environment) throws(CommandError) in
                Inspector(
                    source: source, timeout: timeout,
                    credentials: try choice.credentials(for: source, environment: environment),
                    eventLoop: MultiThreadedEventLoopGroup(numberOfThreads: 1).next())
            })
        invocation.ownsProcess = true
        return invocation
    }

    public var isStopped: Bool { stop() }

    public func writing(to sink: any OutputSink) -> Invocation {
        var copy = self
        copy.sink = sink
        return copy
    }

    public func inspector(
        _ source: PeerSource, timeout: Duration, _ choice: CredentialChoice
    ) throws(CommandError) -> Inspector {
        try makeInspector(source, timeout, choice, environment)
    }

    /// Makes ^C set `isStopped`, as it always does in the console.
    public func stopsOnInterrupt() {
        if ownsProcess { Interruptions.endWaiting() }
    }

    /// Makes ^C the normal end of a command that runs for ever. In the console, the command must check `isStopped`.
    public func endsOnInterrupt() {
        if ownsProcess { Cursor.endOnInterrupt() }
    }

    /// Writes a remark to standard error.
    public func note(_ text: String, isJSON: Bool) {
        let document: Tree = ["schema_version": 1, "note": text]
        sink.writeError(isJSON ? document.json(.oneLine) + "\n" : "\(text)\n")
    }

    /// Writes an error to standard error.
    public func fail(_ name: String, _ message: String, exitCode: Int32, isJSON: Bool) {
        let document = CommandError(name: name, exitCode: exitCode, description: message).document
        sink.writeError(isJSON ? document.json(jsonLayout) + "\n" : "prodha: \(message)\n")
    }

    private static let askOnTerminal: @Sendable (String) -> String? = { question in
        StandardStreams().writeError(question)
        return readLine()
    }
}

/// Standard output and standard error of the process.
private struct StandardStreams: OutputSink {
    func write(_ text: String) throws(StandardOutput.Closed) { try StandardOutput.write(text) }

    func writeError(_ text: String) {
        // A failure to write to standard error cannot be reported anywhere.
        try? StandardOutput.write(text, to: STDERR_FILENO)
    }

    func show(_ text: String) { writeError(text) }
    func conclude(_ text: String) { writeError(text) }
}
