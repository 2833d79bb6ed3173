// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Checks
import CommandKit
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix
import Operations
import Vocabulary

/// The state of a console session, and the execution of its lines. Lines run one at a time on the caller's thread,
/// while `poll` updates the state from the event loop.
final class Session: Sendable {
    /// Returns the operator's typed answer, or nil after ^C, ^D or pasted text.
    typealias Ask = @Sendable (_ question: String) -> String?

    struct State: Sendable {
        /// The peer that the prompt shows. Its region is the default for commands.
        var connected: PeerTarget
        var known: PeerSource
        /// False while only one API is known, whose peer has not answered yet.
        var hasDiscoveredPeers: Bool
        /// False until the operator, or the first observation, has chosen `connected`.
        var isChosen: Bool
        var format: OutputFormat
        var isTiming = false
        var enabled: (minutes: Int, until: ContinuousClock.Instant)?
        var view: ClusterView?
        var watcher = Watcher()
        /// The last answers, by the peers' labels.
        var statuses: [String: LastStatus] = [:]
        /// The last known commit index of each region.
        var commitIndexes: [String: UInt64] = [:]
        var grammar: Grammar
        var clients: [(key: ClientKey, client: ClusterClient)] = []
        var history: LineHistory
        var isOver = false
        /// While `follow` runs, it prints events instead of the main loop.
        var isFollowing = false
    }

    struct ClientKey: Hashable {
        var source: PeerSource
        var timeout: Duration
        var choice: CredentialChoice
        /// An operator can replace the token while a session is open.
        var secrets: [String]
    }

    private static let maxClients = 8
    private static let maxKnownPeers = 256
    /// How long completion waits for `loadGrammar` just after the start.
    private static let grammarSeconds = 0.15

    let options: SessionOptions
    let loop: any EventLoop
    let transcript: Transcript?
    let state: NIOLockedValueBox<State>
    private let isGrammarLoaded = ConditionLock(value: false)
    let isInteractive: Bool

    /// Opens the transcript and selects the first peer.
    init(_ options: SessionOptions, isInteractive: Bool, onTranscriptError: @escaping @Sendable (String) -> Void)
        throws(CommandError)
    {
        self.options = options
        self.isInteractive = isInteractive
        transcript = try options.transcript.map { path throws(CommandError) in
            try Transcript(path, secrets: options.secrets, onError: onTranscriptError)
        }
        loop = MultiThreadedEventLoopGroup(numberOfThreads: 1).next()
        let targets = options.source.targets
        state = NIOLockedValueBox(
            State(
                connected: targets.first ?? PeerTarget(region: nil, id: nil, api: nil, origin: .given),
                known: options.source.with(targets), hasDiscoveredPeers: !options.source.isSeed,
                isChosen: options.source.isSeed, format: options.format,
                grammar: Grammar(
                    commands: options.table.names + Builtin.commands, namesForShell: options.table.namesForShell),
                history: LineHistory(folder: isInteractive ? StateFolder.path(options.environment) : nil)))
        let code = report(to: CommandOutput(transcript: transcript)) { () throws(CommandError) in
            if let peer = options.peer { try selectFirstPeer(named: peer) }
            return 0
        }
        if code != 0 { throw .silent(exitCode: code) }
    }

    var isOver: Bool { state.withLockedValue { $0.isOver } }
    var grammar: Grammar { state.withLockedValue { $0.grammar } }

    /// Loads the options of all commands, which takes about 50 ms.
    func loadGrammar() {
        let commands = options.table.described() + Builtin.commands
        state.withLockedValue { $0.grammar.commands = commands }
        isGrammarLoaded.lock()
        isGrammarLoaded.unlock(withValue: true)
    }

    // MARK: - Peers

    /// The known peers, those of the connected region first.
    var source: PeerSource {
        state.withLockedValue { state in
            guard state.hasDiscoveredPeers else { return options.source }
            var known = state.known
            let own = known.targets.filter { $0.region == state.connected.region }
            known.targets = own + known.targets.filter { $0.region != state.connected.region }
            return known
        }
    }

    /// The default region for commands. Nil before any peer has answered.
    var region: String? { state.withLockedValue { $0.connected.region ?? $0.view?.regions.first?.name } }

    /// An API client, by default with the session's settings. Clients are cached so that their connections stay open.
    func client(_ source: PeerSource? = nil, timeout: Duration? = nil, credentials: CredentialChoice = .init())
        throws(CommandError) -> ClusterClient
    {
        let source = source ?? self.source
        let timeout = timeout ?? options.timeout
        let choice = credentials == CredentialChoice() ? options.credentials : credentials
        let present: Credentials = try choice.credentials(for: source, environment: options.environment)
        let key = ClientKey(source: source, timeout: timeout, choice: choice, secrets: present.secrets)
        if let known = state.withLockedValue({ state in state.clients.first { $0.key == key }?.client }) {
            return known
        }
        let made = ClusterClient(source: source, timeout: timeout, credentials: present, eventLoop: loop)
        state.withLockedValue { state in
            if state.clients.count >= Self.maxClients { state.clients.removeFirst() }
            state.clients.append((key, made))
        }
        return made
    }

    func update(with view: ClusterView) {
        state.withLockedValue { state in
            state.view = view
            for region in view.regions {
                if let name = region.name, let index = region.bestCommitIndex { state.commitIndexes[name] = index }
                for peer in region.peers {
                    // The view repeats the last answer of a peer that has missed one, and that answer keeps its age.
                    let label: String = peer.report.target.label
                    guard let status = peer.status, status != state.statuses[label]?.status else { continue }
                    state.statuses[label] = LastStatus(status: status, at: .now)
                }
            }
            learnPeers(view, &state)
            guard !state.isChosen else { return }
            state.isChosen = true
            let leader = view.region(named: state.connected.region)?.peers.first { $0.isLeader }
            if let leader { state.connected = leader.report.target }
        }
    }

    /// Adds the peers that status answers mention, and identifies peers that were known only by their API.
    private func learnPeers(_ view: ClusterView, _ state: inout State) {
        // Only a peer of another region tells where its API is, and that should stay known when it is down.
        let reports = view.regions.flatMap(\.peers).map { peer in
            var report = peer.report
            report.target.api = peer.api
            return report
        }
        if let itself = reports.map(\.target).first(where: { $0.isSame(as: state.connected) }) {
            state.connected = itself
        }
        var targets = state.known.targets
        for report in reports {
            if let index = targets.firstIndex(where: { $0.isSame(as: report.target) }) {
                targets[index] = report.target
            } else if report.target.id != nil {
                targets.append(report.target)
            }
            for other in report.answer?.status.neighbours ?? [] where !targets.contains(where: { $0.isSame(as: other) })
            {
                targets.append(other)
            }
        }
        guard targets.contains(where: { $0.id != nil }) else { return }
        state.hasDiscoveredPeers = true
        state.known.targets = Array(targets.prefix(Self.maxKnownPeers))
    }

    // MARK: - Prompt, completion and events

    var prompt: Prompt {
        let isEnabled = isEnabled
        return state.withLockedValue { state in
            Prompt(
                state.connected, state.statuses[state.connected.label], in: state.watcher.view, now: .now,
                isEnabled: isEnabled)
        }
    }

    var completer: Completer {
        if isGrammarLoaded.lock(whenValue: true, timeoutSeconds: Self.grammarSeconds) { isGrammarLoaded.unlock() }
        let region = region
        return state.withLockedValue { state in
            Completer(
                grammar: state.grammar, view: state.view, region: region,
                commitIndex: region.flatMap { state.commitIndexes[$0] })
        }
    }

    /// Formats an event. If the last peer of the session's region went down, the line suggests one of another region.
    func line(for event: ClusterEvent, at time: UTCInstant) -> String {
        let line = event.line(at: time)
        let (connected, view) = state.withLockedValue { ($0.connected, $0.view) }
        guard event.kind == .peerDown, event.peer == connected.id, event.region == connected.region else { return line }
        let other = view?.regions.flatMap(\.peers).first { $0.status != nil }?.report.target
        let offer = other.map { "; to change the region: connect \($0.label)" } ?? ""
        return line + "; no other peer of \(connected.region ?? "its region") answers" + offer
    }

    // MARK: - Running a line

    /// Runs one line, or several pasted lines until one fails. Returns the last exit code.
    func execute(_ line: String, _ output: CommandOutput, ask: Ask?) -> Int32 {
        for part in Self.commands(in: line) {
            let code = execute(part: part, output, ask)
            if code != 0 || output.isStopped || isOver { return code }
        }
        return 0
    }

    /// The lines of a pasted text. As in a shell, one that ends with a backslash continues on the next.
    static func commands(in text: String) -> [String] {
        text.split(whereSeparator: \.isNewline).reduce(into: []) { commands, line in
            if let last = commands.last?.trimmed, last.hasSuffix(" \\") {
                commands[commands.count - 1] = last.dropLast() + line.trimmed
            } else {
                commands.append(String(line))
            }
        }
    }

    /// Refuses what is meant for a shell, and what no message may repeat.
    private static func words(of line: String) throws(CommandError) -> [String] {
        guard Scrubber.withoutKeys(line) == line else {
            throw .usage("the line contains a private key or a password; it was neither carried out nor recorded")
        }
        if let character = ShellWords(partOf: line).shellOperator {
            throw CommandError(
                .usage, cause: .needsShell,
                "\(character) needs a shell; \(Grammar.wayToShell). Long output goes to a pager by itself")
        }
        // Users of psql end a command with a semicolon, and so do the clauses of a remedy.
        let text = line.trimmed
        return try ShellWords.all(of: text.hasSuffix(";") && !text.hasSuffix("\\;") ? String(text.dropLast()) : line)
    }

    private func execute(part line: String, _ output: CommandOutput, _ ask: Ask?) -> Int32 {
        guard let first = line.first(where: { !$0.isWhitespace }), first != "#" else { return 0 }
        let start = ContinuousClock.now
        let code = report(to: output) { () throws(CommandError) in
            let words = try Self.words(of: line)
            let code = report { () throws(CommandError) in try execute(words, ask) }
            if code == OutcomeKind.usage.exitCode { Invocation.current.hintAtPasting(in: words, isJSON: isJSON) }
            return code
        }
        if !output.isStopped {
            prolongPermission()
            if state.withLockedValue({ $0.isTiming }) { printTime(.now - start, output) }
        }
        return code
    }

    /// Runs a command that writes to `output`. If it fails, prints why. Returns its exit code.
    func report(to output: CommandOutput, _ command: () throws(CommandError) -> Int32) -> Int32 {
        Invocation.$current.withValue(invocation(output)) { report(command) }
    }

    func report(_ command: () throws(CommandError) -> Int32) -> Int32 {
        do throws(CommandError) {
            return try command()
        } catch {
            return error.report(isJSON: isJSON)
        }
    }

    private func execute(_ words: [String], _ ask: Ask?) throws(CommandError) -> Int32 {
        guard !words.isEmpty else { return 0 }
        let (command, rest) = try grammar.command(in: words)
        if let builtin = Builtin(rawValue: command.name) { return try execute(builtin, rest) }
        switch try parse(command, rest) {
        case .help(let text):
            return displayBuiltin(isPaged: true) { () throws(CommandError) in try show(command.name, text) }
        case .command(let parsed, let words): return try confirmAndRun(parsed, words, ask)
        }
    }

    func parse(_ command: Grammar.Command, _ words: [String]) throws(CommandError) -> CommandTable.Parsed {
        // A short form of an option can only be expanded when the options are known.
        if command.options.isEmpty, words.contains(where: { $0.hasPrefix("--") }) { loadGrammar() }
        let expanded = try grammar.command(command.name).expanded(words)
        return try options.table.parse([command.name] + expanded)
    }

    // MARK: - Output

    var isStopped: Bool { Invocation.current.isStopped }
    var isJSON: Bool { Invocation.current.defaultFormat == .json }

    func print(_ text: String) throws(CommandError) {
        do { try Invocation.current.sink.write(text) } catch { throw .silent(exitCode: OutcomeKind.failed.exitCode) }
    }

    /// Prints a text, or a document where JSON is wanted.
    func print(_ text: String, json: Tree) throws(CommandError) { try print(isJSON ? json.json() + "\n" : text) }

    func show(_ name: String, _ text: String) throws(CommandError) {
        try print(
            text.hasSuffix("\n") ? text : text + "\n", json: ["schema_version": 1, "command": name, "text": text])
    }

    /// Runs a command that changes nothing. It ends when nobody reads its output.
    /// - Parameter isPaged: on a terminal, its output waits for its end, and goes to a pager if it is long.
    func display(isPaged: Bool, _ command: () -> Int32) -> Int32 {
        let invocation = Invocation.current
        let pager = isPaged && invocation.terminal.kind == .full ? Pager(environment: options.environment) : nil
        guard let pager, let output = invocation.sink as? CommandOutput else {
            let code = Invocation.whileOutputIsRead(command)
            return code == 0 && invocation.terminal.isClosed && !isPaged ? 1 : code
        }
        output.hold()
        defer { output.release(to: pager, on: invocation.terminal) }
        return command()
    }

    func displayBuiltin(isPaged: Bool, _ builtin: () throws(CommandError) -> Void) -> Int32 {
        display(isPaged: isPaged) {
            report { () throws(CommandError) in
                try builtin()
                return 0
            }
        }
    }

    private func printTime(_ time: Duration, _ output: CommandOutput) {
        let tenths = (time / .milliseconds(1) * 10).rounded() / 10
        let isJSON = state.withLockedValue { $0.format == .json }
        try? output.write(isJSON ? "{\"schema_version\": 1, \"time_ms\": \(tenths)}\n" : "Time: \(tenths) ms\n")
    }

    private func invocation(_ output: CommandOutput) -> Invocation {
        var invocation = Invocation.current
        invocation.ownsProcess = false
        invocation.environment = options.environment
        if !isInteractive {
            invocation.terminal.kind = .none
            invocation.errorTerminal.kind = .none
        }
        invocation.defaultFormat = state.withLockedValue { $0.format }
        invocation.defaultTimeout = options.timeout
        invocation.peers.defaultSource = source
        invocation.sink = output
        // The session asks for confirmation before the command runs.
        invocation.ask = nil
        invocation.shouldStop = { output.isStopped }
        invocation.peers.cachedClient = { (source, timeout, choice) throws(CommandError) in
            try self.client(source, timeout: timeout, credentials: choice)
        }
        return invocation
    }
}
