// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import ArgumentParser
import CLineEditor
import Checks
import CommandKit
import Glibc
import NIOConcurrencyHelpers
import NIOCore
import Operations
import POSIX
import Vocabulary

/// The main loop of an interactive session. It handles keys, signals, observations of the group, and the thread that
/// carries out a line. It never waits for a peer.
public final class ConsoleLoop {
    /// How long the first prompt waits for the first observation.
    private static let firstObservationMS: Int32 = 100
    /// How many events are queued while a command runs. `history` still shows older ones.
    private static let maxWaitingEvents = 200
    /// How many lines may wait to be written to the history file.
    private static let maxUnwrittenLines = 16
    /// How long a stopped command may take to print its final message.
    private static let conclusionTime = Duration.milliseconds(300)

    private enum Message {
        case observation(ClusterView, [ClusterEvent])
        case question(String, from: CommandOutput, Reply)
        case ended(CommandOutput)
        case notice(String)
        case historyFailure(String)
    }

    /// Messages from other threads. Each wakes the loop through a pipe.
    private final class Inbox: Sendable {
        private let messages = NIOLockedValueBox<[Message]>([])
        let pipe = Pipe()

        func put(_ message: Message) {
            messages.withLockedValue { messages in
                // Coalesce observations: keep the latest view and the events of all.
                if case .observation(let view, let new) = message, case .observation(_, let old) = messages.last {
                    messages[messages.count - 1] = .observation(view, (old + new).suffix(maxWaitingEvents))
                } else {
                    messages.append(message)
                }
            }
            pipe.wake()
        }

        func take() -> [Message] {
            _ = pipe.read()
            return messages.withLockedValue { exchange(&$0, with: []) }
        }
    }

    /// The answer for which a command's thread waits.
    private typealias Reply = EventLoopPromise<String?>

    /// A command is identified by its output, so that late messages from a stopped one can be ignored.
    private enum Mode {
        case prompt
        case running(CommandOutput)
        case asking(Reply, CommandOutput)
    }

    private let session: Session
    private let inbox = Inbox()
    private let signals = Pipe()
    private let editor: LineEditor
    private var mode = Mode.prompt
    private var shownPrompt = ""
    /// Events to be printed before the next prompt.
    private var waitingEvents: [String] = []
    private var exitCode: Int32?
    private let unwrittenLines = NIOLockedValueBox<[String]>([])
    private var hasReportedHistoryFailure = false
    private var hasObserved = false

    public init(_ options: SessionOptions) throws(CommandError) {
        let session = try Session(options, isInteractive: true) { [inbox] in inbox.put(.notice("prodha: \($0)")) }
        self.session = session
        le_watch_signals(signals.reader, signals.writer)
        signal(SIGPIPE, SIG_IGN)
        editor = LineEditor(
            lines: session.state.withLockedValue { $0.history.lines }, complete: { session.completer.offer($0) },
            help: { line in
                // Within quotes a question mark is a character.
                guard ShellWords(partOf: line).openQuote == nil else { return nil }
                return session.completer.help(line, width: Invocation.current.terminal.width)
            })
    }

    /// Runs until the session ends, and returns the exit code.
    public func run() -> Int32 {
        let (session, inbox) = (session, inbox)
        session.loop.execute { session.poll { inbox.put(.observation($0, $1)) } }
        defer { session.state.withLockedValue { $0.isOver = true } }
        inBackground { session.loadGrammar() }
        // The commit is left out, so that the line fits 80 columns.
        let version = session.options.table.root.configuration.version.split(separator: " ").prefix(2)
            .joined(separator: " ")
        print("\(version), read-only (enable allows changes). ? shows what can be typed.\n")
        if let failure = session.state.withLockedValue({ $0.history.failure }) { print(["\(failure)"].printedLines) }
        wait(Self.firstObservationMS)
        for case .observation(let view, let events) in inbox.take() { handle(view, events) }
        showPrompt()
        while exitCode == nil { pollOnce() }
        editor.restoreTerminal()
        // A signal ended the session in the middle of a line.
        if let exitCode, exitCode > 128 { print("\n") }
        let deadline = ContinuousClock.now + Self.conclusionTime
        while unwrittenLines.withLockedValue({ !$0.isEmpty }), .now < deadline { usleep(2000) }
        session.transcript?.end()
        return exitCode ?? 0
    }

    /// Waits for a message.
    private func wait(_ milliseconds: Int32) {
        var waiting = [pollfd(fd: inbox.pipe.reader, events: Int16(POLLIN), revents: 0)]
        _ = poll(&waiting, 1, milliseconds)
    }

    // MARK: - Input

    private func pollOnce() {
        var descriptors = [signals.reader, inbox.pipe.reader, editor.isEditing ? STDIN_FILENO : -1]
            .map { pollfd(fd: $0, events: Int16(POLLIN), revents: 0) }
        guard poll(&descriptors, 3, 1000) >= 0 || errno == EINTR else {
            exitCode = OutcomeKind.failed.exitCode
            return
        }
        if descriptors[0].revents != 0 { for number in signals.read() where exitCode == nil { handle(signal: number) } }
        if descriptors[1].revents != 0 { for message in inbox.take() { handle(message) } }
        if exitCode == nil, descriptors[2].revents != 0, editor.isEditing, let entered = editor.read() {
            handle(entered)
        }
        if exitCode == nil { refresh() }
    }

    private func handle(_ entered: LineEditor.Entered) {
        switch (mode, entered) {
        case (.prompt, .end):
            print("\n")
            exitCode = 0
        case (.prompt, .line(let line, _)):
            if line.allSatisfy(\.isWhitespace) { showPrompt() } else { begin(line) }
        case (.asking(let reply, let output), .line(let text, let wasPasted)):
            mode = .running(output)
            session.transcript?.note(.typed, (wasPasted ? "(pasted) " : "") + text + "\n")
            if wasPasted { output.writeError("pasted text is no answer\n") }
            reply.succeed(wasPasted ? nil : text.trimmed)
        case (.asking(let reply, let output), .end):
            mode = .running(output)
            print("\n")
            reply.succeed(nil)
        case (.running, _): break
        }
    }

    // MARK: - Running a line

    private func begin(_ line: String) {
        session.transcript?.note(.typed, line + "\n")
        addToHistory(line)
        let output = CommandOutput(transcript: session.transcript)
        mode = .running(output)
        let (inbox, session) = (inbox, session)
        let ask: Session.Ask = { question in
            guard !output.isStopped else { return nil }
            let reply = session.loop.makePromise(of: String?.self)
            inbox.put(.question(question, from: output, reply))
            return try? reply.futureResult.wait()
        }
        inBackground {
            _ = session.execute(line, output, ask: ask)
            inbox.put(.ended(output))
        }
    }

    /// Adds a line to the history. Each line of pasted text is filtered separately.
    private func addToHistory(_ line: String) {
        for part in Session.commands(in: line) {
            let words = ShellWords(partOf: part.trimmed.hasSuffix(";") ? String(part.trimmed.dropLast()) : part)
            let isCommand = (try? session.grammar.command(in: words.complete + [words.last].compactMap(\.self))) != nil
            guard LineHistory.isKept(part, isCommand: isCommand, secrets: session.options.secrets) else { continue }
            let path = session.state.withLockedValue { state in
                state.history.add(part)
                return state.history.path
            }
            editor.remember(part)
            if let path { write(part, to: path) }
        }
    }

    /// Writes on another thread, since a home directory may be slow.
    private func write(_ line: String, to path: String) {
        let (inbox, unwritten) = (inbox, unwrittenLines)
        let isOnlyOne = unwritten.withLockedValue { lines in
            guard lines.count < Self.maxUnwrittenLines else { return false }
            lines.append(line)
            return lines.count == 1
        }
        // If a writer thread is already running, it also writes this line.
        guard isOnlyOne else { return }
        inBackground {
            var next: String? = line
            while let line = next {
                do throws(LineHistory.Failure) {
                    try LineHistory.add(line, to: path)
                } catch {
                    inbox.put(.historyFailure("\(error)"))
                }
                next = unwritten.withLockedValue { lines in
                    lines.removeFirst()
                    return lines.first
                }
            }
        }
    }

    private func handle(_ message: Message) {
        switch message {
        case .observation(let view, let events): handle(view, events)
        case .notice(let text): announce(text)
        case .historyFailure(let text):
            if !hasReportedHistoryFailure { announce(text) }
            hasReportedHistoryFailure = true
        case .question(let question, let asker, let reply):
            guard case .running(let output) = mode, output === asker, !output.isStopped else {
                return reply.succeed(nil)
            }
            mode = .asking(reply, output)
            session.transcript?.note(.question, question + "\n")
            // Discard type-ahead, so that it cannot answer a question that the operator has not seen.
            tcflush(STDIN_FILENO, TCIFLUSH)
            editor.prompt(printable(question, limit: 1000), isQuestion: true)
            tcflush(STDIN_FILENO, TCIFLUSH)
        case .ended(let ended): if case .running(let output) = mode, output === ended { endCommand() }
        }
    }

    private func endCommand() {
        mode = .prompt
        if session.isOver { exitCode = 0 } else { showPrompt() }
    }

    /// Handles ^C while a command runs.
    private func stop(_ output: CommandOutput) {
        // The terminal has shown ^C.
        print(output.showsProgress ? TerminalText.clearLine : "\n")
        output.stop()
        let deadline = ContinuousClock.now + Self.conclusionTime
        var hasEnded = false
        while !hasEnded, .now < deadline {
            wait(20)
            for message in inbox.take() {
                if case .ended(let ended) = message, ended === output { hasEnded = true } else { handle(message) }
            }
        }
        // Later output would mix with that of the next line.
        output.abandon()
        if !output.hasConcluded {
            print(
                "stopped waiting"
                    + (hasEnded ? "\n" : "; what was asked for may be done all the same: history shows it\n"))
        }
        endCommand()
    }

    // MARK: - Signals

    private func handle(signal: UInt8) {
        switch Int32(signal) {
        case SIGINT: interrupt()
        case SIGWINCH: editor.resize()
        case SIGTSTP: editor.suspend()
        default: exitCode = 128 + Int32(signal)
        }
    }

    private func interrupt() {
        switch mode {
        case .prompt:
            editor.drop()
            showPrompt()
        case .asking(let reply, let output):
            editor.drop()
            mode = .running(output)
            reply.succeed(nil)
        case .running(let output): stop(output)
        }
    }

    // MARK: - Prompt and events

    private func promptText() -> String {
        let style = Invocation.current.terminal.style(noColor: false, environment: session.options.environment)
        return session.prompt.text(style == .coloured ? Prompt.coloured : { text, _ in text })
    }

    private func showPrompt() {
        // The transcript recorded these events when they happened.
        for text in waitingEvents { try? StandardOutput.write(folded(text, width: Invocation.current.terminal.width)) }
        waitingEvents = []
        shownPrompt = promptText()
        editor.prompt(shownPrompt)
    }

    /// Ends an expired `enable`, and redraws the prompt if it has changed.
    private func refresh() {
        if session.permissionExpired() {
            announce("-- read-only again: no command was used for a while; enable allows changes")
            // Cancel a question that is still open.
            if case .asking = mode { interrupt() }
        }
        guard case .prompt = mode, editor.isEditing else { return }
        let text = promptText()
        if text != shownPrompt, editor.change(prompt: text) { shownPrompt = text }
    }

    private func handle(_ view: ClusterView, _ events: [ClusterEvent]) {
        if !hasObserved, view.verdict == .unreachable { announce("-- \(view.headline)") }
        hasObserved = true
        let time = UTCInstant.now
        for event in ClusterEvent.merging(events) { announce(session.line(for: event, at: time)) }
    }

    /// Prints above the line that is edited, or before the next prompt.
    private func announce(_ line: String) {
        let text = printable(line, limit: .max)
        session.transcript?.note(.event, text + "\n")
        guard case .prompt = mode, editor.isEditing else {
            waitingEvents = (waitingEvents + [text]).suffix(Self.maxWaitingEvents)
            return
        }
        editor.printAbove(folded(text, width: Invocation.current.terminal.width))
    }

    private func print(_ text: String) {
        try? StandardOutput.write(text)
        session.transcript?.note(.output, text)
    }
}

/// A pipe that wakes the loop, and never blocks.
private struct Pipe: Sendable {
    let reader: Int32
    let writer: Int32

    init() {
        var ends: [Int32] = [0, 0]
        precondition(Glibc.pipe(&ends) == 0, "no pipe can be made")
        for end in ends {
            _ = fcntl(end, F_SETFD, FD_CLOEXEC)
            _ = fcntl(end, F_SETFL, O_NONBLOCK)
        }
        (reader, writer) = (ends[0], ends[1])
    }

    func wake() { _ = write(writer, [0 as UInt8], 1) }

    func read() -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: 256)
        let count = Glibc.read(reader, &bytes, bytes.count)
        return Array(bytes.prefix(max(0, count)))
    }
}

private func inBackground(_ body: @escaping @Sendable () -> Void) {
    do { try startThread(body) } catch { fatalError("no thread can be started: \(error)") }
}
