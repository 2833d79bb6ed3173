// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Foundation
import Testing

/// A parsed console prompt, and the text typed after it.
struct ConsolePrompt: Hashable, Sendable {
    /// The connected peer, as `region/id` or as the address of its API.
    let peer: String
    let role: String?
    let head: Int?
    /// Whether it may produce, or why not.
    let state: String?
    /// `?12s`, or `?` when the peer has never answered.
    let age: String?
    /// `ALARM`, and the regions in trouble, like `!east`.
    let marks: [String]
    let isEnabled: Bool
    /// The width in columns, including the trailing space.
    let length: Int
    let typed: String

    /// Nil if `line` is not a prompt.
    init?(_ line: String) {
        guard let end = line.firstIndex(of: ">") else { return nil }
        var words = line[..<end].split(separator: " ", omittingEmptySubsequences: false).map(String.init)
        let rest = line[line.index(after: end)...]
        guard rest.isEmpty || rest.hasPrefix(" "), let first = words.first, first.contains("/") || first.contains(":"),
            first != "--", !words.contains(""), !line[..<end].contains("<")
        else { return nil }
        words.removeFirst()
        func take(_ isIt: (String) -> Bool) -> String? {
            guard let word = words.first, isIt(word) else { return nil }
            return words.removeFirst()
        }
        peer = first
        role = take { ["LEADER", "follower", "candidate"].contains($0) }
        head = take { $0.hasPrefix("#") && Int($0.dropFirst()) != nil }.flatMap { Int($0.dropFirst()) }
        state = take { $0 != "enabled" && $0.allSatisfy { $0.isLowercase || $0 == "_" } }
        age = take { $0.hasPrefix("?") }
        marks = Array(words.prefix { $0 == "ALARM" || $0.hasPrefix("!") })
        words.removeFirst(marks.count)
        isEnabled = take { $0 == "enabled" } != nil
        guard words.isEmpty else { return nil }
        length = line[...end].count + 1
        typed = String(rest.dropFirst())
    }
}

/// A session of `prodha console` on a terminal.
final class ConsoleSession: Sendable {
    let terminal: PseudoTerminal

    private init(_ terminal: PseudoTerminal) { self.terminal = terminal }

    /// The variables of a session whose home is `directory`. It has no pager, which would wait for keys of its own.
    static func environment(_ directory: URL) -> [String: String] {
        ["XDG_STATE_HOME": directory.appending(path: "state").path, "PRODHA_PAGER": ""]
    }

    /// Starts a session with `directory` as its home.
    static func start(
        _ arguments: [String], in directory: URL, environment: [String: String] = [:], rows: Int = 30,
        columns: Int = 120
    ) async throws -> ConsoleSession {
        let terminal = try await PseudoTerminal.start(
            [try Program.path(), "console"] + arguments, in: directory,
            environment: Self.environment(directory).merging(environment) { $1 }, rows: rows, columns: columns)
        return ConsoleSession(terminal)
    }

    /// Starts a session with the configuration file of the first peer.
    static func start(
        _ cluster: Cluster, _ arguments: String..., environment: [String: String] = [:], rows: Int = 30,
        columns: Int = 120
    ) async throws -> ConsoleSession {
        try await start(
            ["--config", cluster.peers[0].configurationFile.path] + arguments, in: cluster.directory,
            environment: environment, rows: rows, columns: columns)
    }

    // MARK: Output

    /// The prompt in the cursor's line, if any, and the cursor's offset in the typed text.
    static func edited(_ screen: TerminalScreen) -> (prompt: ConsolePrompt, place: Int)? {
        let (line, column) = screen.current
        return ConsolePrompt(line.text).map { ($0, column - $0.length) }
    }

    /// Waits for a prompt with nothing behind it.
    @discardableResult
    func prompt(
        _ promise: String = "an empty prompt", within bound: Duration = Bound.outcome,
        _ isWanted: (ConsolePrompt) -> Bool = { _ in true }
    ) async throws -> ConsolePrompt {
        try await terminal.shows(promise, within: bound) { screen in
            guard let (prompt, place) = Self.edited(screen), prompt.typed.isEmpty, place == 0, isWanted(prompt) else {
                return nil
            }
            return prompt
        }
    }

    /// Waits until the input line is `text`, with the cursor at offset `place` or at the end.
    @discardableResult
    func edits(
        _ text: String, at place: Int? = nil, _ promise: String? = nil,
        _ isWanted: (ConsolePrompt) -> Bool = { _ in true }
    ) async throws -> ConsolePrompt {
        let wanted = place ?? text.count
        return try await terminal.shows(promise ?? "'\(text)' is being edited, the cursor at \(wanted)") { screen in
            guard let (prompt, place) = Self.edited(screen), place == wanted, isWanted(prompt) else { return nil }
            return prompt.typed == text.trimmingSuffix(" ") ? prompt : nil
        }
    }

    /// Waits until a question that contains `text` is ready for its answer, and returns its line. The console discards
    /// anything typed earlier.
    @discardableResult
    func asks(_ text: String) async throws -> String {
        let question = try await terminal.shows("a question with '\(text)'") { screen in
            let (line, column) = screen.current
            let isQuestion = screen.bracketsPastes && ConsolePrompt(line.text) == nil && line.text.contains(text)
            return isQuestion && column == line.text.count + 1 ? line.text : nil
        }
        // The console also drops input that arrives before it reads again.
        try await eventually("the program waits for the answer") { terminal.process.sleeps }
        return question
    }

    /// The lines below the one in which `command` was typed. Nil until the next prompt has appeared.
    static func output(of command: String, from row: Int, _ screen: TerminalScreen) -> [String]? {
        guard let (prompt, place) = edited(screen), prompt.typed.isEmpty, place == 0 else { return nil }
        let lines = screen.lines(from: row)
        let end = screen.current.line.row
        guard let echo = lines.first(where: { ConsolePrompt($0.text)?.typed == command.trimmingSuffix(" ") }),
            echo.row < end
        else { return nil }
        return lines.filter { $0.row > echo.row && $0.row < end }.map(\.text)
    }

    // MARK: Input

    /// Runs `command` and returns its output.
    @discardableResult
    func run(_ command: String, within bound: Duration = Bound.outcome) async throws -> [String] {
        let row = try await begin(command)
        return try await ended(command, from: row, within: bound)
    }

    /// Enters `command` at an empty prompt and returns its row.
    @discardableResult
    func begin(_ command: String) async throws -> Int {
        try await prompt("a prompt for '\(command)'")
        let row = terminal.screen.current.line.row
        try await terminal.type(command + "\r")
        return row
    }

    /// Waits for the end of a command that was entered in or below `row`, and returns its output.
    @discardableResult
    func ended(_ command: String, from row: Int, within bound: Duration = Bound.outcome) async throws -> [String] {
        try await terminal.shows("'\(command)' ends", within: bound) { screen in
            Self.output(of: command, from: row, screen)
        }
    }

    /// Types `command`, and waits for its question.
    @discardableResult
    func run(_ command: String, asking question: String) async throws -> Int {
        let row = try await begin(command)
        try await asks(question)
        return row
    }

    /// Drops what is being typed by ^C, and waits for the next prompt.
    func drop() async throws {
        let row = terminal.screen.current.line.row
        try await terminal.press(.interrupt)
        try await prompt("a prompt after ^C", below: row)
    }

    /// Waits for an empty prompt in a row below `row`.
    func prompt(_ promise: String, below row: Int) async throws {
        try await terminal.shows(promise) { screen in
            Self.edited(screen).map { $0.prompt.typed.isEmpty && screen.current.line.row > row } ?? false
        }
    }

    /// Presses `keys` and types `text`, until `condition` holds.
    func press(
        _ keys: PseudoTerminal.Key..., then text: String = "", promise: String,
        until condition: (TerminalScreen) -> Bool
    ) async throws {
        let deadline = ContinuousClock.now + Bound.outcome
        repeat {
            try await terminal.type(keys.map(\.rawValue).joined() + text)
            do { return try await terminal.shows(promise, within: .seconds(1), until: condition) } catch {}
        } while ContinuousClock.now < deadline
        throw Violation(description: "\(promise): not within \(Bound.outcome)\n\(terminal)")
    }

    /// Waits until option completion works. The session loads the options after its first prompt.
    func knowsOptions() async throws {
        try await prompt()
        try await terminal.type("status --time")
        try await press(.tab, promise: "options are known") { Self.edited($0)?.prompt.typed == "status --timeout" }
        try await drop()
    }

    /// Whether a pasted answer was refused, in the lines from `row` on.
    static func refusesPaste(_ screen: TerminalScreen, from row: Int) -> Bool {
        let lines = screen.lines(from: row).map(\.text)
        guard let place = lines.firstIndex(where: { $0.contains("pasted text is no answer") }) else { return false }
        return lines[place...].contains { $0.contains("nothing was done") }
    }

    /// Ends the session by `quit`.
    func quit() async throws {
        try await prompt("a prompt for 'quit'")
        try await terminal.type("quit\r")
        let ending = try await terminal.ends()
        guard ending == .exit(0) else { throw Violation(description: "quit: \(ending)\n\(terminal)") }
    }
}

extension String {
    /// The string without any trailing `character`.
    func trimmingSuffix(_ character: Character) -> String {
        var text = self[...]
        while text.last == character { text.removeLast() }
        return String(text)
    }
}

extension GroupSettings {
    /// A group of the region east with long election timeouts.
    static let east = {
        var settings = GroupSettings.calm
        settings.keys["region"] = "east"
        return settings
    }()
}

/// Runs `test` on a healthy group of the region east whose head is block 1002.
func withEast(
    _ settings: GroupSettings = .east, _ test: (Cluster, _ leader: Peer, inout Chain) async throws -> Void
) async throws {
    try await withCluster(settings) { cluster in
        try await cluster.start()
        var chain = try Chain()
        try await cluster.commit(try chain.next(3))
        try await cluster.allReach(1002)
        try await test(cluster, try await cluster.leader(), &chain)
    }
}

/// Runs `test` on a group of the region east that is configured but not running.
func withDeadEast(_ test: (Cluster) async throws -> Void) async throws { try await withCluster(.east, test) }

/// Pauses or resumes the region through `leader`.
func change(_ leader: Peer, _ call: String) async throws {
    let answer = try await leader.post("/v1/prodha/region/\(call)", [:])
    try #require(answer.status == 200, "\(answer)")
}
