// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import API
import FoundationEssentials
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix
import Operations

/// Why a line was not carried out, or not to its end.
struct CommandFailure: Error {
    /// Empty: there is nobody to tell.
    var message: String
    var name: String
    var exitCode: Int32

    init(_ message: String, name: String = "usage", exitCode: Int32 = 64) {
        (self.message, self.name, self.exitCode) = (message, name, exitCode)
    }

    static let outputClosed = CommandFailure("", exitCode: 1)
    static let notConfirmed = CommandFailure(
        "nothing was done: it was not confirmed", name: "not_confirmed", exitCode: 3)
    /// A question was open for longer than changes were allowed.
    static let readOnlyAgain = CommandFailure(
        "nothing was done: read-only again, since the answer came late; enable first", name: "read_only", exitCode: 3)
}

enum Answer: Equatable, Sendable {
    case typed(String)
    case pasted
    /// ^C, ^D, or nobody is there any more.
    case none
}

/// What a session knows, and how it carries out a line. Lines are carried out one after the other, each on a thread of its
/// caller's choice, while the watcher brings the knowledge up to date.
final class Session: Sendable {
    typealias Ask = @Sendable (_ question: String) -> Answer

    struct State: Sendable {
        /// The peer that the prompt shows. Its region is meant when none is named.
        var connected: PeerTarget
        var known: PeerSource
        /// False while only one API is known, whose peer has not answered yet.
        var isLearnt: Bool
        /// False until the operator, or the first observation, has chosen `connected`.
        var isChosen: Bool
        var format: OutputFormat
        var isTiming = false
        var enabled: (minutes: Int, until: ContinuousClock.Instant)?
        var view: ClusterView?
        /// The last answers, by the peers' labels.
        var statuses: [String: LastStatus] = [:]
        /// The last known, by region.
        var commitIndexes: [String: UInt64] = [:]
        var grammar: Grammar
        var inspectors: [(key: InspectorKey, inspector: Inspector)] = []
        var history: LineHistory
        var isOver = false
        /// `follow` shows events itself.
        var isFollowing = false
    }

    struct InspectorKey: Hashable {
        var source: PeerSource
        var timeout: Duration
        var choice: CredentialChoice
    }

    private static let maxInspectors = 8
    private static let maxKnownPeers = 256
    /// Completion waits so long for the options of all commands, directly after the start.
    private static let grammarSeconds = 0.15

    let options: SessionOptions
    let table: any CommandTable
    let loop: any EventLoop
    let transcript: Transcript?
    let state: NIOLockedValueBox<State>
    private let isGrammarLearnt = ConditionLock(value: false)
    /// An operator sits at a terminal.
    let isInteractive: Bool

    init(_ options: SessionOptions, _ table: any CommandTable, isInteractive: Bool, transcript: Transcript?) {
        self.options = options
        self.table = table
        self.transcript = transcript
        self.isInteractive = isInteractive
        loop = MultiThreadedEventLoopGroup(numberOfThreads: 1).next()
        let targets = options.source.targets
        let known = options.source.with(targets)
        let isLearnt = !options.source.isSeed
        state = NIOLockedValueBox(
            State(
                connected: targets.first ?? PeerTarget(region: nil, id: nil, api: nil, origin: .given), known: known,
                isLearnt: isLearnt, isChosen: !isLearnt, format: options.format,
                grammar: Grammar(commands: table.names + Builtin.commands),
                history: LineHistory(folder: isInteractive ? StateFolder.path(options.environment) : nil)))
    }

    var grammar: Grammar { state.withLockedValue { $0.grammar } }

    /// Learns the options of all commands, which takes some 50 ms.
    func learnGrammar() {
        let grammar = Grammar(commands: table.described() + Builtin.commands)
        state.withLockedValue { $0.grammar = grammar }
        isGrammarLearnt.lock()
        isGrammarLearnt.unlock(withValue: true)
    }

    // MARK: - Peers

    /// The known peers, those of the connected region first.
    var source: PeerSource {
        state.withLockedValue { state in
            guard state.isLearnt else { return options.source }
            var known = state.known
            let own = known.targets.filter { $0.region == state.connected.region }
            known.targets = own + known.targets.filter { $0.region != state.connected.region }
            return known
        }
    }

    /// The region that is meant when none is named. Nil before any peer has answered.
    var region: String? { state.withLockedValue { $0.connected.region ?? $0.view?.regions.first?.name } }

    /// Keeps inspectors, since their connections stay open for the next command.
    func inspector(
        _ source: PeerSource, _ timeout: Duration, _ choice: CredentialChoice, _ environment: [String: String]
    ) throws(CommandError) -> Inspector {
        let choice = choice == CredentialChoice() ? options.credentials : choice
        let key = InspectorKey(source: source, timeout: timeout, choice: choice)
        if let known = state.withLockedValue({ state in state.inspectors.first { $0.key == key }?.inspector }) {
            return known
        }
        let made = Inspector(
            source: source, timeout: timeout,
            credentials: try choice.credentials(for: source, environment: environment), eventLoop: loop)
        state.withLockedValue { state in
            if state.inspectors.count >= Self.maxInspectors { state.inspectors.removeFirst() }
            state.inspectors.append((key, made))
        }
        return made
    }

    /// For a command of the session.
    func inspector(_ source: PeerSource? = nil, timeout: Duration? = nil) throws(CommandFailure) -> Inspector {
        do throws(CommandError) {
            return try inspector(
                source ?? self.source, timeout ?? options.timeout, options.credentials, options.environment)
        } catch {
            throw CommandFailure("\(error)", name: "credentials", exitCode: 78)
        }
    }

    func take(_ observation: Watcher.Observation) {
        state.withLockedValue { state in
            state.view = observation.view
            for region in observation.view.regions {
                if let name = region.name, let index = region.bestCommitIndex { state.commitIndexes[name] = index }
                for peer in region.peers {
                    guard let status = peer.status else { continue }
                    state.statuses[peer.report.target.label] = LastStatus(status: status, at: observation.at)
                }
            }
            learnPeers(observation.view, &state)
            guard !state.isChosen else { return }
            state.isChosen = true
            let leader = observation.view.region(named: state.connected.region)?.peers.first { $0.isLeader }
            if let leader { state.connected = leader.report.target }
        }
    }

    /// Learns the peers that others know, and who answers at an API that was given.
    private func learnPeers(_ view: ClusterView, _ state: inout State) {
        let reports = view.regions.flatMap(\.peers).map(\.report)
        if let itself = reports.map(\.target).first(where: { $0.isSame(as: state.connected) }) {
            state.connected = itself
        }
        var targets = state.known.targets
        for report in reports {
            if let place = targets.firstIndex(where: { $0.isSame(as: report.target) }) {
                targets[place] = report.target
            } else if report.target.id != nil {
                targets.append(report.target)
            }
            for other in report.answer?.status.neighbours ?? [] where !targets.contains(where: { $0.isSame(as: other) })
            {
                targets.append(other)
            }
        }
        guard targets.contains(where: { $0.id != nil }) else { return }
        state.isLearnt = true
        state.known.targets = Array(targets.prefix(Self.maxKnownPeers))
    }

    // MARK: - Permission to change something

    var isEnabled: Bool { state.withLockedValue { $0.enabled.map { $0.until > .now } ?? false } }

    /// Returns true once when the permission has expired.
    func permissionExpired() -> Bool {
        state.withLockedValue { state in
            guard let enabled = state.enabled, enabled.until <= .now else { return false }
            state.enabled = nil
            return true
        }
    }

    /// Each command prolongs the permission.
    private func prolongPermission() {
        state.withLockedValue { state in
            guard let enabled = state.enabled, enabled.until > .now else { return }
            state.enabled = (enabled.minutes, .now + .seconds(60 * enabled.minutes))
        }
    }

    // MARK: - Prompt, completion and events

    var prompt: Prompt {
        let isEnabled = isEnabled
        return state.withLockedValue { state in
            Prompt(state.connected, state.statuses[state.connected.label], now: .now, isEnabled: isEnabled)
        }
    }

    var completer: Completer {
        if isGrammarLearnt.lock(whenValue: true, timeoutSeconds: Self.grammarSeconds) { isGrammarLearnt.unlock() }
        return state.withLockedValue { state in
            let values =
                state.view.map { LiveValues($0, region: state.connected.region, commitIndexes: state.commitIndexes) }
                ?? LiveValues()
            return Completer(grammar: state.grammar, values: values)
        }
    }

    /// The line for an event. If the connected peer is down, it offers others.
    func line(for event: ClusterEvent, at time: UTCInstant) -> String {
        let line = event.line(at: time)
        let (connected, view) = state.withLockedValue { ($0.connected, $0.view) }
        guard event.kind == .peerDown, event.peer == connected.id, event.region == connected.region else { return line }
        let others = (view?.region(named: connected.region)?.peers ?? []).filter { $0.status != nil }.compactMap(\.id)
        let offer =
            others.first.map { "; others: \(others.map(String.init).joined(separator: ", ")): connect \($0)" }
            ?? "; no other peer of \(connected.region ?? "its region") answers"
        return line + offer + " (this session is connected to \(connected.label))"
    }

    // MARK: - Carrying out a line

    /// Returns the exit code of the last command. Of several lines that were pasted together, the first that fails is the
    /// last.
    func carryOut(_ line: String, _ output: CommandOutput, ask: Ask?) -> Int32 {
        var code: Int32 = 0
        for part in Self.parts(of: line) {
            code = carryOut(part: part, output, ask)
            if code != 0 || output.isStopped || state.withLockedValue({ $0.isOver }) { break }
        }
        return code
    }

    static func parts(of line: String) -> [Substring] { line.split(whereSeparator: \.isNewline) }

    private func carryOut(part line: Substring, _ output: CommandOutput, _ ask: Ask?) -> Int32 {
        guard let first = line.first(where: { !$0.isWhitespace }), first != "#" else { return 0 }
        let start = ContinuousClock.now
        let code = report(to: output) { () throws(CommandFailure) in
            let words: [String]
            do throws(ShellWords.Unfinished) { words = try ShellWords.all(of: line) } catch {
                throw CommandFailure("\(error)")
            }
            return try carryOut(words, output, ask)
        }
        if !output.isStopped {
            prolongPermission()
            if state.withLockedValue({ $0.isTiming }) { printTime(.now - start, output) }
        }
        return code
    }

    /// Runs a command that writes to `output`. If it fails, prints why. Returns its exit code.
    func report(to output: CommandOutput, _ command: () throws(CommandFailure) -> Int32) -> Int32 {
        Invocation.$current.withValue(invocation(output)) { report(command) }
    }

    func report(_ command: () throws(CommandFailure) -> Int32) -> Int32 {
        do throws(CommandFailure) {
            return try command()
        } catch {
            if !error.message.isEmpty {
                Invocation.current.fail(error.name, error.message, exitCode: error.exitCode, isJSON: isJSON)
            }
            return error.exitCode
        }
    }

    private func carryOut(_ words: [String], _ output: CommandOutput, _ ask: Ask?) throws(CommandFailure) -> Int32 {
        guard let first = words.first else { return 0 }
        let rest = Array(words.dropFirst())
        let command = try command(first == "?" ? "help" : first)
        if let builtin = Builtin(rawValue: command.name) { return try carryOut(builtin, rest, output, ask) }
        switch parse(command, rest) {
        case .text(let text): try show(command.name, text)
        case .mistake(let text, let code): throw CommandFailure(text, exitCode: code)
        case .command(let parsed): return try carryOut(parsed, ask)
        }
        return 0
    }

    /// The command that a word stands for.
    func command(_ word: String) throws(CommandFailure) -> Grammar.Command {
        do throws(Grammar.Ambiguity) {
            return try grammar.command(word)
        } catch {
            throw CommandFailure(error.text("command") + (error.candidates.isEmpty ? "; help lists all" : ""))
        }
    }

    func parse(_ command: Grammar.Command, _ words: [String]) -> ParseResult {
        // A short form of an option can only be expanded when the options are known.
        if command.options.isEmpty, words.contains(where: { $0.hasPrefix("--") }) { learnGrammar() }
        do throws(Grammar.Ambiguity) {
            let all = [command.name] + (try grammar.command(command.name).expanded(words))
            return table.parse(all, region: Self.value(of: "--region", in: all) ?? region ?? "")
        } catch {
            return .mistake(error.text("option"), exitCode: 64)
        }
    }

    private func carryOut(_ parsed: ParsedCommand, _ ask: Ask?) throws(CommandFailure) -> Int32 {
        guard parsed.confirmation.isNeeded else { return parsed.carryOut() }
        guard isEnabled else {
            throw CommandFailure(
                "read-only: enable first, then \(parsed.words[0]) again", name: "read_only", exitCode: 3)
        }
        // Without an operator to ask, a session is a command line.
        guard isInteractive, let ask else { return parsed.carryOut() }
        guard !["--config", "--peer"].contains(where: { Self.value(of: $0, in: parsed.words) != nil }) else {
            throw CommandFailure(
                "--config and --peer cannot be used here, since the question would be about another group; connect to "
                    + "it first")
        }
        if case .switch(let request) = parsed.confirmation { return try carryOut(request, parsed.words, ask) }

        // The command must act on the very region that the question names.
        var parsed = parsed
        if Self.value(of: "--region", in: parsed.words) == nil {
            guard let region, !region.isEmpty else {
                throw CommandFailure(
                    "the region is not known, since no peer has answered yet; give --region", name: "unknown_region")
            }
            guard case .command(let named) = table.parse(parsed.words + ["--region", region], region: region) else {
                throw CommandFailure("\(parsed.words[0]) takes no region")
            }
            parsed = named
        }
        let remark = state.withLockedValue { state -> String? in
            guard let view = state.view, let region = view.region(named: Self.value(of: "--region", in: parsed.words))
            else { return nil }
            return view.remark(onActingOn: region)
        }
        if let remark { Invocation.current.outlet.tell("\(remark)\n") }
        switch parsed.confirmation {
        case .yes(let question): try confirm(question, ask)
        case .typed(let prompts): try confirm(prompts, ask)
        case .none, .switch: break
        }
        guard isEnabled else { throw .readOnlyAgain }
        return parsed.carryOut()
    }

    /// The value of an option; the last one counts.
    static func value(of option: String, in words: [String]) -> String? {
        var value: String?
        for (place, word) in words.enumerated() {
            if word.hasPrefix(option + "=") { value = String(word.dropFirst(option.count + 1)) }
            if word == option, place + 1 < words.count { value = words[place + 1] }
        }
        return value
    }

    // MARK: - Questions

    func confirm(_ question: String, _ ask: Ask) throws(CommandFailure) {
        try check(ask(question + " [y/N] ")) { ["y", "yes"].contains($0.lowercased()) }
    }

    func confirm(_ prompts: [FailoverPrompt], _ ask: Ask) throws(CommandFailure) {
        for prompt in prompts { try check(ask(prompt.question)) { !$0.isEmpty && $0 == prompt.expected } }
    }

    private func check(_ answer: Answer, _ isExpected: (String) -> Bool) throws(CommandFailure) {
        if case .typed(let text) = answer, isExpected(text) { return }
        if answer == .pasted { Invocation.current.outlet.tell("pasted text is no answer\n") }
        throw .notConfirmed
    }

    // MARK: - Output

    var isJSON: Bool { Invocation.current.usualFormat == .json }

    func print(_ text: String) throws(CommandFailure) {
        do throws(StandardOutput.Closed) { try Invocation.current.outlet.write(text) } catch { throw .outputClosed }
    }

    /// Prints a text, or a document where JSON is wanted.
    func print(_ text: String, json fields: [Tree.Field]) throws(CommandFailure) {
        try print(isJSON ? Self.document(fields).json() + "\n" : text)
    }

    static func document(_ fields: [Tree.Field]) -> Tree { .map([.init("schema_version", .integer(1))] + fields) }

    func show(_ name: String, _ text: String) throws(CommandFailure) {
        try print(
            text.hasSuffix("\n") ? text : text + "\n",
            json: [.init("command", .string(name)), .init("text", .string(text))])
    }

    private func printTime(_ time: Duration, _ output: CommandOutput) {
        let tenths = (time / .milliseconds(1) * 10).rounded() / 10
        let isJSON = state.withLockedValue { $0.format == .json }
        try? output.write(isJSON ? "{\"schema_version\": 1, \"time_ms\": \(tenths)}\n" : "Time: \(tenths) ms\n")
    }

    /// By this machine's clock.
    static func now() -> UTCInstant {
        UTCInstant(unixMilliseconds: Int64(Date().timeIntervalSince1970 * 1000))
    }

    private func invocation(_ output: CommandOutput) -> Invocation {
        let format = state.withLockedValue { $0.format }
        let environment = options.environment
        func terminal(_ descriptor: Int32) -> Terminal {
            isInteractive ? .of(descriptor, environment: environment) : Terminal(kind: .none)
        }
        return Invocation(
            environment: environment, terminal: terminal(1), errorTerminal: terminal(2),
            jsonLayout: format == .json ? .oneLine : .lines, usualFormat: format, usualTimeout: options.timeout,
            usualSource: source, outlet: output, ask: nil, isStopped: { output.isStopped },
            inspector: { (source, timeout, choice, environment) throws(CommandError) in
                try self.inspector(source, timeout, choice, environment)
            })
    }
}
