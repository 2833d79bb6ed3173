// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Configuration
import Glibc
import POSIX
import Vocabulary

/// Stops and starts this machine's nodeos for `setup --start`, `restart`, `key add` and `reinit`, and judges by the nodeos
/// that runs afterwards.
///
/// The exit code of a start script says nothing: most put nodeos in the background, some start nothing while a pid file
/// exists, some end with a tool that fails, and some put an old `config.ini` back.
package struct NodeosRestart {
    /// What can be seen of nodeos at one moment.
    struct Sighting {
        /// Those that read the file. A nodeos that has another name or runs elsewhere is not among them.
        var processes: Set<pid_t> = []
        var answers = false
        /// One of them has a TCP listener. A plain nodeos does not answer at the address of its new file.
        var isListening: Bool = false
        /// How the file or the command line lets nodeos sign or publish past the gates.
        var bypass: String?

        var runs: Bool { answers || !processes.isEmpty }
    }

    enum Verdict: Equatable {
        case restarted
        /// nodeos or the command is at work. A main network's nodeos needs up to an hour to end or to start.
        case waiting(String)
        /// Nothing can be seen at work. It has failed unless that changes within `NodeosRestart.usualWait`.
        case unproven(String)
        /// It has failed unless that changes within `NodeosRestart.grace`.
        case doubtful(String)
        case pastTheGates(String)
    }

    enum CommandState { case running, succeeded, failed }

    private static let usualWait = Duration.seconds(300)
    /// For a script's background job or a supervisor to start the process.
    private static let grace = Duration.seconds(15)
    /// A supervisor that starts a failing nodeos again and again would otherwise be waited for without end.
    private static let mostEnds = 3
    /// A producer that is restarted between two turns must not wait for this command. Each look reads all processes, so a
    /// long wait looks less often.
    private static let interval = Duration.milliseconds(50)

    /// A nodeos that still answers so long after the order to stop its container has not got the signal.
    private static let signalDelay = Duration.seconds(5)

    /// The operator's limit for the time after the command's end.
    var wait: Duration?
    /// The group may produce, so a nodeos that has started past the gates is stopped at once.
    var isGuarded = false
    var look: () -> Sighting
    var processes: () -> [NodeosProcess] = { [] }
    /// Updates the `StartRecord` and closes the backups of the file, before a stop and after a start.
    var record: (_ hasStarted: Bool) throws(CommandError) -> Void = { _ in }

    package var runs: Bool { look().runs }

    /// - Parameter hasBeenSilent: nodeos has not answered at some time since `before`.
    static func verdict(before: Sighting, now: Sighting, hasBeenSilent: Bool, command: CommandState) -> Verdict {
        guard now.processes.isDisjoint(with: before.processes) else {
            // One that no longer answers is writing its state.
            if command == .running || !now.answers && !now.isListening {
                return .waiting("the former nodeos still runs")
            }
            return (command == .failed ? Verdict.doubtful : Verdict.unproven)("the former nodeos still runs")
        }
        let isHidden = before.processes.isEmpty && before.answers
        guard !now.processes.isEmpty || before.processes.isEmpty && now.answers else {
            return (command == .running ? Verdict.waiting : isHidden ? Verdict.unproven : Verdict.doubtful)(
                "no nodeos runs")
        }
        guard !now.processes.isEmpty || hasBeenSilent || command == .succeeded else {
            return (command == .running ? Verdict.waiting : Verdict.doubtful)("the former nodeos still answers")
        }
        if let bypass = now.bypass { return .pastTheGates(bypass) }
        return now.answers ? .restarted : .waiting("nodeos runs, and does not answer yet")
    }

    /// Returns when nodeos is not busy with something that a stop would ruin.
    package func waitUntilStoppable() throws(CommandError) {
        for process in processes() { try process.waitUntilStoppable() }
    }

    /// Returns when nodeos has ended, for work that it must not see.
    package func stop(with commands: NodeosCommands) throws(CommandError) {
        try halt(with: commands)
        if runs { throw .halfway("nodeos still runs; give --stop the command that stops it") }
    }

    /// Stops nodeos, and returns when a new one answers behind the gates.
    /// - Parameter isStopped: `stop` has run. Only a nodeos that has started since, as by a package's script, is stopped.
    package func start(with commands: NodeosCommands, isStopped: Bool = false) throws(CommandError) {
        var before = look()
        if commands.startAlsoStops {
            try waitUntilStoppable()
        } else if !isStopped || before.runs {
            try halt(with: commands)
            before = look()
        }
        try MachineShell.run(Array(commands.start.dropLast()))
        let last = commands.start[commands.start.count - 1]
        try watch(try ShellJob(last), of: "`\(last)`", before: before)
    }

    /// Waits for the nodeos that an interrupted command has started.
    package func resume() throws(CommandError) { try watch(nil, of: "the earlier start", before: Sighting()) }

    /// What the commands leave running gets SIGTERM. A nodeos whose process cannot be seen may still run afterwards.
    private func halt(with commands: NodeosCommands) throws(CommandError) {
        try record(false)
        try waitUntilStoppable()
        var signalAt: ContinuousClock.Instant? = .now + Self.signalDelay
        let contained = processes().filter(\.hasOwnRoot)
        do throws(CommandError) {
            try MachineShell.run(commands.stop) {
                // A shell that is the container's first process passes no signal on, and the engine would wait for days.
                guard !contained.isEmpty, let time = signalAt, .now > time else { return }
                signalAt = nil
                if look().answers { for process in contained where process.isRunning { kill(process.id, SIGTERM) } }
            }
        } catch {
            guard commands.stopsContainer, !runs, !Invocation.current.isStopped else { throw error }
        }
        try signalProcesses()
    }

    private func signalProcesses() throws(CommandError) {
        // The processes that nodeos has forked for EOS VM OC end with it.
        for process in processes() where process.isRunning {
            Invocation.current.narrate("stopping nodeos, process \(process.id)")
            try process.stop()
        }
    }

    private func watch(_ job: ShellJob?, of cause: String, before: Sighting) throws(CommandError) {
        var (hasBeenSilent, command) = (!before.answers, job == nil ? CommandState.succeeded : .running)
        var (commandEnd, last) = (ContinuousClock.now, (verdict: Verdict.restarted, since: ContinuousClock.now))
        var (started, ends, obstacle) = (Set<pid_t>(), 0, "")
        let poll = Poll(every: Self.interval, slowingTo: .seconds(1), progress: job?.waiting.show)
        let outcome = poll.run { () -> Poll.Step<Verdict> in
            let hasSucceeded = job?.hasSucceeded()
            if command == .running {
                (command, commandEnd) = (hasSucceeded.map { $0 ? .succeeded : .failed } ?? .running, .now)
            }
            let now = look()
            hasBeenSilent = hasBeenSilent || !now.answers
            if !started.isEmpty, started.isDisjoint(with: now.processes) { ends += 1 }
            started = now.processes.subtracting(before.processes)
            let verdict = Self.verdict(before: before, now: now, hasBeenSilent: hasBeenSilent, command: command)
            if verdict != last.verdict { last = (verdict, .now) }
            var limit: Duration?
            switch verdict {
            case .restarted, .pastTheGates: return .done(verdict)
            case .waiting(let text): obstacle = text
            case .unproven(let text): (obstacle, limit) = (text, wait ?? Self.usualWait)
            case .doubtful(let text): (obstacle, limit) = (text, Self.grace)
            }
            if ends >= Self.mostEnds, command != .running {
                (obstacle, limit) = ("nodeos has ended \(ends) times", .zero)
            }
            let deadlines = [limit.map { last.since + $0 }, wait.map { commandEnd + $0 }].compactMap(\.self)
            let isLate = command != .running && deadlines.contains { .now >= $0 }
            return isLate ? .done(verdict) : .waiting(obstacle)
        }
        job?.waiting.end()
        switch outcome.value {
        case .restarted?: try record(true)
        case .pastTheGates(let how)?:
            if isGuarded { try signalProcesses() }
            throw .commandFailed(
                "\(cause) has started a nodeos that is not behind the gates: \(how). Correct the script or unit")
        case nil: throw .commandFailed("stopped waiting after \(cause): \(obstacle)")
        default:
            throw .commandFailed(
                "after \(cause)\(command == .failed ? ", which has failed" : "")\(job?.unshownOutput ?? ""), \(obstacle). See "
                    + "nodeos's log. If nodeos needs another command, give that to --restart")
        }
    }
}

extension NodeosRestart {
    /// For a peer that runs.
    package init(_ files: PeerFiles, wait: Duration? = nil) {
        self.init(configFile: files.nodeos.name, settings: files.configuration.nodeos, folder: files.folder)
        (self.wait, isGuarded) = (wait, true)
    }

    /// - Parameter folder: that of the peer's file.
    init(configFile: String, settings: NodeosSettings, folder: String) {
        func processes() -> [NodeosProcess] { (try? NodeosProcess.all(reading: configFile)) ?? [] }
        func look() -> Sighting {
            let found = processes()
            return Sighting(
                processes: Set(found.map(\.id)),
                answers: settings.http.flatMap { try? RunningNodeos.info(at: $0) } != nil,
                isListening: !Set(found.flatMap(\.openFiles)).isDisjoint(with: NodeosProcess.listeners.map(\.socket)),
                bypass: Self.bypass(
                    of: settings,
                    file: InputFile(name: configFile, text: (try? NodeosConfigFile.text(of: configFile)) ?? ""),
                    lines: found.compactMap(\.commandLine)))
        }
        func record(hasStarted: Bool) throws(CommandError) {
            ConfigBackups.restrict(of: configFile)
            guard let process = processes().first else { return }
            try StartRecord.update(in: folder, configFile: configFile) { record in
                if hasStarted, process.isNewer(than: configFile) { record.reading = .init(process, file: configFile) }
            }
        }
        self.init(look: look, processes: processes, record: record)
    }

    static func bypass(of settings: NodeosSettings, file: InputFile, lines: [NodeosCommandLine]) -> String? {
        if let gate = settings.signer?.listen, ProviderLines(file.text).url(ofGate: gate) == nil {
            return "\(file.name) has no signature-provider with the gate, \(gate)"
        }
        return lines.flatMap { $0.bypasses(of: settings) }.first.map { "its command line has --\($0.name)" }
    }
}
