// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import Operations
import POSIX
import Vocabulary

/// Restarts this machine's nodeos for `setup --start`, `key add` and `reinit`, and judges by the nodeos that runs afterwards.
///
/// The exit code of a start script says nothing: most put nodeos in the background, some start nothing while a pid file
/// exists, some end with a tool that fails, and some put an old `config.ini` back.
struct NodeosRestart {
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
        case waiting(String)
        /// It has failed unless that changes within `NodeosRestart.grace`.
        case doubtful(String)
        case pastTheGates(String)
    }

    enum CommandState { case running, succeeded, failed }

    /// For nodeos to answer, after the command has ended. It may have to read its whole state first.
    static let usualWait = Duration.seconds(300)
    /// For a script's background job or a supervisor to start the process.
    private static let grace = Duration.seconds(15)
    /// A producer that is restarted between two turns must not wait for this command.
    private static let interval = Duration.milliseconds(50)

    var wait = usualWait
    var look: () -> Sighting
    /// Called if the new nodeos is past the gates.
    var stop: () throws(CommandError) -> Void = {}

    /// - Parameter hasBeenSilent: nodeos has not answered at some time since `before`.
    static func verdict(before: Sighting, now: Sighting, hasBeenSilent: Bool, command: CommandState) -> Verdict {
        func unless(_ isPatient: Bool, _ text: String) -> Verdict { isPatient ? .waiting(text) : .doubtful(text) }
        guard now.processes.isDisjoint(with: before.processes) else {
            return unless(command != .failed, "the former nodeos still runs")
        }
        let isHidden = before.processes.isEmpty && before.answers
        guard !now.processes.isEmpty || before.processes.isEmpty && now.answers else {
            return unless(command == .running || isHidden, "no nodeos runs")
        }
        guard !now.processes.isEmpty || hasBeenSilent || command == .succeeded else {
            return unless(command == .running, "the former nodeos still answers")
        }
        if let bypass = now.bypass { return .pastTheGates(bypass) }
        return now.answers ? .restarted : .waiting("nodeos does not answer")
    }

    /// - Parameter commands: the last one starts nodeos, and may even stay. Each other one must succeed.
    func run(_ commands: [ShellCommand]) throws(CommandError) {
        guard let last = commands.last else { return }
        let before = look()
        try MachineShell.run(Array(commands.dropLast()))
        let job = try MachineShell.begin(last)
        var (hasBeenSilent, command) = (!before.answers, CommandState.running)
        var (deadline, doubtEnd) = (ContinuousClock.now + MachineShell.timeout, ContinuousClock.Instant?.none)
        while true {
            if command == .running, let hasSucceeded = job.result() {
                (command, deadline) = (hasSucceeded ? .succeeded : .failed, .now + wait)
            }
            let now = look()
            hasBeenSilent = hasBeenSilent || !now.answers
            let obstacle: String
            switch Self.verdict(before: before, now: now, hasBeenSilent: hasBeenSilent, command: command) {
            case .restarted: return
            case .pastTheGates(let how):
                try stop()
                throw Self.failure(
                    "`\(last)` has started a nodeos that is not behind the gates: \(how). Correct the script or unit")
            case .waiting(let text): (obstacle, doubtEnd) = (text, nil)
            case .doubtful(let text): (obstacle, doubtEnd) = (text, doubtEnd ?? .now + Self.grace)
            }
            guard ContinuousClock.now < min(deadline, doubtEnd ?? deadline), !Invocation.current.isStopped else {
                throw Self.failure(
                    "after `\(last)`\(command == .failed ? ", which has failed" : ""), \(obstacle). See nodeos's log. If "
                        + "nodeos needs another command, give that to --restart")
            }
            Pause.until(.now + Self.interval)
        }
    }

    private static func failure(_ text: String) -> CommandError {
        CommandError(text, name: "command_failed", exitCode: 1)
    }
}

extension NodeosRestart {
    /// - Parameter isGuarded: the group may produce, so a nodeos that has started past the gates is stopped at once.
    init(configFile: String, settings: NodeosSettings, isGuarded: Bool, wait: Duration = usualWait) {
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
