// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Configuration
import Glibc
import POSIX
import Vocabulary

/// Restarts this machine's nodeos for `setup --start`, `key add` and `reinit`, and judges by the nodeos that runs afterwards.
///
/// The exit code of a start script says nothing: most put nodeos in the background, some start nothing while a pid file
/// exists, some end with a tool that fails, and some put an old `config.ini` back.
package struct NodeosRestart {
    /// What can be seen of nodeos at one moment.
    struct Sighting {
        /// Those that read the file. A nodeos that has another name or runs elsewhere is not among them.
        var processes: Set<pid_t> = []
        var answers = false
        /// How the file or the command line lets nodeos sign or publish past the gates.
        var bypass: String?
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

    /// The operator's limit for the time after the command's end.
    var wait: Duration?
    var look: () -> Sighting
    /// Called if the new nodeos is past the gates.
    var stop: () throws(CommandError) -> Void = {}

    /// - Parameter hasBeenSilent: nodeos has not answered at some time since `before`.
    static func verdict(before: Sighting, now: Sighting, hasBeenSilent: Bool, command: CommandState) -> Verdict {
        guard now.processes.isDisjoint(with: before.processes) else {
            // One that no longer answers is writing its state.
            if command == .running || !now.answers { return .waiting("the former nodeos still runs") }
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

    /// - Parameter commands: the last one starts nodeos, and may even stay. Each other one must succeed.
    package func run(_ commands: [ShellCommand]) throws(CommandError) {
        guard let last = commands.last else { return }
        let before = look()
        for id in before.processes { try NodeosProcess(id: id).waitUntilStoppable() }
        try MachineShell.run(Array(commands.dropLast()))
        try watch(try MachineShell.begin(last), of: "`\(last)`", before: before)
    }

    /// Waits for the nodeos that an interrupted command has started.
    package func resume() throws(CommandError) { try watch(nil, of: "the earlier start", before: Sighting()) }

    private func watch(_ job: Child?, of cause: String, before: Sighting) throws(CommandError) {
        let waiting = Waiting()
        defer { waiting.end() }
        var (hasBeenSilent, command) = (!before.answers, job == nil ? CommandState.succeeded : .running)
        var (commandEnd, last) = (ContinuousClock.now, (verdict: Verdict.restarted, since: ContinuousClock.now))
        var (started, ends) = (Set<pid_t>(), 0)
        while true {
            if command == .running {
                (command, commandEnd) = (
                    job?.collectIfEnded().map { $0 == .exit(0) ? .succeeded : .failed } ?? .running, .now
                )
            }
            let now = look()
            hasBeenSilent = hasBeenSilent || !now.answers
            if !started.isEmpty, started.isDisjoint(with: now.processes) { ends += 1 }
            started = now.processes.subtracting(before.processes)
            let verdict = Self.verdict(before: before, now: now, hasBeenSilent: hasBeenSilent, command: command)
            if verdict != last.verdict { last = (verdict, .now) }
            var (obstacle, limit): (String, Duration?)
            switch verdict {
            case .restarted: return
            case .pastTheGates(let how):
                waiting.end()
                try stop()
                throw Self.failure(
                    "\(cause) has started a nodeos that is not behind the gates: \(how). Correct the script or unit")
            case .waiting(let text): (obstacle, limit) = (text, nil)
            case .unproven(let text): (obstacle, limit) = (text, wait ?? Self.usualWait)
            case .doubtful(let text): (obstacle, limit) = (text, Self.grace)
            }
            if ends >= Self.mostEnds, command != .running {
                (obstacle, limit) = ("nodeos has ended \(ends) times", .zero)
            }
            let deadlines = [limit.map { last.since + $0 }, wait.map { commandEnd + $0 }].compactMap(\.self)
            let isLate = command != .running && deadlines.contains { .now >= $0 }
            guard !isLate, !Invocation.current.isStopped else {
                throw Self.failure(
                    "after \(cause)\(command == .failed ? ", which has failed" : ""), \(obstacle). See nodeos's log. If "
                        + "nodeos needs another command, give that to --restart")
            }
            waiting.show(obstacle)
            Pause.until(.now + min(Self.interval + (.now - last.since) / 100, .seconds(1)))
        }
    }

    private static func failure(_ text: String) -> CommandError {
        CommandError(text, name: "command_failed", exitCode: 1)
    }
}

extension NodeosRestart {
    /// - Parameter isGuarded: the group may produce, so a nodeos that has started past the gates is stopped at once.
    package init(configFile: String, settings: NodeosSettings, isGuarded: Bool, wait: Duration? = nil) {
        func processes() -> [NodeosProcess] { (try? NodeosProcess.all(reading: configFile)) ?? [] }
        self.init(wait: wait) {
            let found = processes()
            let options = found.flatMap { $0.commandLine?.options ?? [] }.map { ($0.name, $0.value) }
            return Sighting(
                processes: Set(found.map(\.id)),
                answers: settings.http.flatMap { try? RunningNodeos.info(at: $0) } != nil,
                bypass: Self.bypass(
                    of: settings,
                    file: InputFile(name: configFile, text: (try? NodeosConfigFile.text(of: configFile)) ?? ""),
                    arguments: options))
        }
        guard isGuarded else { return }
        stop = { () throws(CommandError) in for process in processes() { try process.stop() } }
    }

    static func bypass(of settings: NodeosSettings, file: InputFile, arguments: [(name: String, value: String)])
        -> String?
    {
        if let gate = settings.signer?.listen, ProviderLines(file.text).url(ofGate: gate) == nil {
            return "\(file.name) has no signature-provider with the gate, \(gate)"
        }
        let option = arguments.first { name, value in
            switch name {
            case "signature-provider":
                guard let gate = settings.signer?.listen else { return false }
                return ProviderLines("\(name) = \(value)").url(ofGate: gate) == nil
                    && NodeosSignatureProvider(value)?.isFinalizer != true
            case "p2p-peer-address", "p2p-listen-endpoint", "p2p-auto-bp-peer":
                let own = [settings.p2p?.node, settings.p2p?.localListen].compactMap { $0?.description }
                return settings.p2p != nil && !own.contains(value)
            default: return false
            }
        }
        return option.map { "its command line has --\($0.name)" }
    }
}
