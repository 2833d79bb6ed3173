// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import API
import Operations
import POSIX

// The console commands `failover` and `attach`. A region switch must survive the session that started it, so a separate
// process runs it and writes a journal, which sessions follow.

extension Session {
    private static let pollInterval = Duration.milliseconds(100)

    /// Shows the plan, asks for the region's name, and begins.
    /// - Parameter words: the command line, with abbreviations expanded.
    func confirmAndSwitch(_ request: FailoverRequest, _ words: [String], _ ask: Ask) throws(CommandError) -> Int32 {
        var words = words
        switch request.purpose {
        case .planned, .forced, .drill:
            guard request.confirmation == nil else {
                throw .usage("--confirm is for scripts: here the region's name is asked for")
            }
            let region = request.region ?? ""
            guard case .command(let rehearsal, _) = try? options.table.parse(words + ["--dry-run"]) else {
                throw .usage("this cannot be rehearsed")
            }
            let code = rehearsal.runInSession()
            if code != 0 || isStopped { return code }
            // The dry run has already reported that there is nothing to do.
            if try inspector().clusterView().region(named: region)?.isActive == true { return code }
            try confirm(request.prompts(to: region), ask)
            words += ["--confirm", region]
        case .resume, .rollBack:
            let verb = request.purpose == .resume ? "Continue" : "Undo"
            try confirm([ActQuestion(text: "\(verb) \(try openSwitch(request).text)?")], ask)
        }
        return try begin(words)
    }

    /// Finds the switch to resume or roll back. Exactly one must match.
    private func openSwitch(_ request: FailoverRequest) throws(CommandError) -> OpenSwitch {
        let open = try inspector().clusterView().regions.compactMap(\.openSwitch).filter {
            request.region == nil || $0.to == request.region
        }
        guard let only = open.first, open.allSatisfy({ $0.id == only.id }) else {
            throw CommandError(
                "nothing was done: "
                    + (open.isEmpty ? "no switch is open" : "several switches are open; give --region"),
                name: "no_such_switch", exitCode: 3)
        }
        return only
    }

    /// Starts the process that carries out the switch, and follows it.
    /// - Parameter words: as on the command line.
    private func begin(_ words: [String]) throws(CommandError) -> Int32 {
        guard let folder = StateFolder.path(options.environment, inner: "switches") else {
            throw CommandError(
                "there is no folder for the switch's record; set XDG_STATE_HOME or HOME", name: "no_state_folder",
                exitCode: 1)
        }
        // Listing the journals also removes old ones.
        _ = SwitchJournal.all(in: folder)
        let stamp = UTCInstant.now.description.filter { $0.isNumber || $0 == "T" }
        let path = "\(folder)/\(stamp)-\(String(UInt32.random(in: 0 ... .max), radix: 36)).jsonl"
        // The plan was shown for these peers, so the switch uses them and no others.
        let peers = path + ".peers"
        do throws(CommandError) {
            try NewFile.write(peers, state.withLockedValue { $0.known }.json())
        } catch {
            throw CommandError("nothing was done: \(error)", name: "cannot_write", exitCode: 74)
        }
        let timeout = "\(Int(options.timeout / .milliseconds(1)))ms"
        var arguments = words + ["--record", path, "--known", peers]
        if Self.value(of: "--timeout", in: words) == nil { arguments += ["--timeout", timeout] }
        if let file = options.credentials.authorityFile { arguments += ["--cacert", file] }
        if let file = options.credentials.certificateFile { arguments += ["--cert", file] }
        if let file = options.credentials.keyFile { arguments += ["--key", file] }
        let child: pid_t
        do {
            child = try SwitchProcess.start(arguments, environment: options.environment)
        } catch {
            unlink(peers)
            throw error
        }
        // If the child is still running, init reaps it after this process has ended.
        defer { waitpid(child, nil, WNOHANG) }
        // The process writes its journal before it does anything else.
        let deadline = ContinuousClock.now + .seconds(10)
        while access(path, R_OK) != 0 {
            if .now > deadline || SwitchProcess.hasEnded(child) {
                unlink(peers)
                throw CommandError(
                    "the process that was to carry it out ended at once; prodha status shows the present state",
                    name: "cannot_start", exitCode: 5)
            }
            Pause.until(.now + .milliseconds(20))
            if isStopped { return stoppedFollowing() }
        }
        return try follow(path, process: child)
    }

    /// Shows the progress in a journal until the switch has ended, and returns its exit code.
    private func follow(_ path: String, process: pid_t? = nil) throws(CommandError) -> Int32 {
        let reader = try SwitchJournal.Reader(path)
        while true {
            let isAlive = process.map { !SwitchProcess.hasEnded($0) } ?? reader.isAlive
            for line in reader.next() {
                if let text = line.says { note(text) }
                guard let document = line.ended, let text = line.words, let code = line.exitCode else { continue }
                guard isJSON || code == 0 else { throw CommandError(text, name: "failed", exitCode: code) }
                try print(isJSON ? document + "\n" : folded(text, width: Invocation.current.terminal.width))
                return code
            }
            if isStopped { return stoppedFollowing() }
            if !isAlive {
                throw CommandError(
                    "its process ended without a result; failover --resume continues the switch, history shows what was "
                        + "done", name: "outcome_unknown", exitCode: 5)
            }
            Pause.until(.now + Self.pollInterval)
        }
    }

    private func note(_ text: String) {
        let (text, invocation) = (printable(text, limit: 2000), Invocation.current)
        if isJSON { return invocation.note(text, isJSON: true) }
        invocation.sink.writeError(folded(text, width: invocation.errorTerminal.width))
    }

    private func stoppedFollowing() -> Int32 {
        Invocation.current.sink.conclude(
            "the switch continues: attach follows it, failover --rollback undoes it while that is possible\n")
        return 0
    }

    // MARK: - attach

    /// Follows the running switch of this machine, else the one that is open in the logs; else shows the last one of
    /// this machine.
    func attach() throws(CommandError) -> Int32 {
        let journals = StateFolder.path(options.environment, inner: "switches").map { SwitchJournal.all(in: $0) } ?? []
        let running = journals.first { (try? SwitchJournal.Reader($0))?.isAlive == true }
        if let running { return try follow(running) }
        let inspector = try inspector()
        let view = inspector.clusterView()
        if isStopped { return 1 }
        if let open = view.regions.compactMap(\.openSwitch).first { return try follow(open, inspector) }
        if let last = journals.first { return try follow(last) }
        throw CommandError("no switch is running; history shows earlier ones", name: "no_such_switch", exitCode: 1)
    }

    /// Follows a switch that runs on another machine, by polling the regions.
    private func follow(_ open: OpenSwitch, _ inspector: Inspector) throws(CommandError) -> Int32 {
        note("\(open.text) is open; from the logs:")
        var last = ""
        while !isStopped {
            let view = inspector.clusterView()
            if isStopped { break }
            let states = view.regions.map { region in
                let epoch = region.epoch.map { " (epoch \($0))" } ?? ""
                return "\(region.label) "
                    + (region.isActive == nil ? "does not answer" : "is \(region.standingText)\(epoch)")
            }.joined(separator: ", ")
            if states != last { note(states) }
            last = states
            let isOpen = view.regions.contains { $0.openSwitch?.id == open.id }
            if !isOpen, view.regions.contains(where: { $0.up > 0 }) {
                let entries = ((try? inspector.histories(region: nil)) ?? []).flatMap(\.entries)
                let result = entries.last {
                    $0.event == .failover && $0.act?.operation.hasPrefix(open.id) == true && $0.result != .open
                }
                try show(
                    "attach",
                    "\(open.text) has ended" + (result.map { ": \($0.resultText)" } ?? "; history shows how"))
                return 0
            }
            Pause.until(.now + .milliseconds(500))
        }
        return stoppedFollowing()
    }
}

/// The process that carries out a switch. It has a POSIX session of its own, so neither ^C nor the end of the terminal
/// reaches it.
enum SwitchProcess {
    /// - Parameter words: without `prodha`.
    static func start(_ words: [String], environment: [String: String]) throws(CommandError) -> pid_t {
        do {
            return try spawn(
                ["prodha"] + words, program: "/proc/self/exe", environment: environment, isolation: .session,
                output: .file("/dev/null", flags: O_WRONLY))
        } catch {
            throw CommandError(
                "nothing was done: its process cannot be started: \(error)", name: "cannot_start", exitCode: 1)
        }
    }

    /// Does not reap the process.
    static func hasEnded(_ process: pid_t) -> Bool {
        var information = siginfo_t()
        let result = waitid(P_PID, id_t(process), &information, WEXITED | WNOHANG | WNOWAIT)
        return result != 0 || information._sifields._sigchld.si_pid == process
    }
}
