// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Checks
import CommandKit
import NIOConcurrencyHelpers
import Operations
import Vocabulary

// The console commands `failover` and `attach`.

extension Session {
    private static let continuation =
        "the switch continues: attach follows it, failover --rollback undoes it while that is possible\n"

    /// The command shows its plan and asks its questions, as in a shell.
    func confirmAndSwitch(_ request: FailoverRequest, _ command: any SessionCommand, _ ask: @escaping Ask)
        throws(CommandError) -> Int32
    {
        switch request.purpose {
        case .planned, .forced, .drill:
            guard request.confirmation == nil else {
                throw .usage("--confirm is for scripts: here the region's name is asked for")
            }
        case .resume, .rollBack:
            let verb = request.purpose == .resume ? "Continue" : "Undo"
            try confirm([ConfirmationPrompt(text: "\(verb) \(try openSwitch(request).text)?")], ask)
        }
        var invocation = Self.detachable(.current, folder: StateFolder.path(options.environment))
        invocation.ask = { [self] question in
            let answer = ask(question)
            let code = report { () throws(CommandError) in
                try requirePermission()
                return 0
            }
            return code == 0 ? answer : nil
        }
        return Invocation.$current.withValue(invocation, operation: command.runInSession)
    }

    /// Each line has a thread of its own, so a switch that has begun can run on while the operator types the next one.
    private static func detachable(_ outer: Invocation, folder: String?) -> Invocation {
        let state = NIOLockedValueBox((isDetached: false, hasConcluded: false))
        var invocation = outer
        let record = NIOLockedValueBox<LastSwitch.Writer?>(nil)
        invocation.detach = { id in
            state.withLockedValue { $0.isDetached = true }
            let writer = folder.flatMap { LastSwitch.Writer(folder: $0, id: id) }
            record.withLockedValue { $0 = writer }
        }
        invocation.peers.keepOutcome = { outcome in record.withLockedValue { $0?.end(with: outcome) } }
        invocation.shouldStop = {
            guard state.withLockedValue({ $0.isDetached }) else { return outer.isStopped }
            if outer.isStopped, !state.withLockedValue({ exchange(&$0.hasConcluded, with: true) }) {
                outer.sink.conclude(continuation)
            }
            return false
        }
        return invocation
    }

    /// Finds the switch to resume or roll back. Exactly one must match.
    private func openSwitch(_ request: FailoverRequest) throws(CommandError) -> OpenSwitch {
        let open = try client().clusterView().regions.compactMap(\.openSwitch).filter {
            request.region == nil || $0.to == request.region
        }
        guard let only = open.first, open.allSatisfy({ $0.id == only.id }) else {
            throw .refused(
                .peerError(.noSuchSwitch),
                open.isEmpty ? "no switch is open" : "several switches are open; give --region")
        }
        return only
    }

    private func note(_ text: String) {
        let (text, invocation) = (printable(text, limit: 2000), Invocation.current)
        if isJSON { return invocation.note(text, isJSON: true) }
        invocation.sink.writeError(folded(text, width: invocation.errorTerminal.width))
    }

    // MARK: - attach

    private var lastSwitch: LastSwitch? { StateFolder.path(options.environment).flatMap { LastSwitch(folder: $0) } }

    /// Follows the running switch of this user's consoles, else the one that is open in the logs. Otherwise it repeats the outcome
    /// and the exit code of those consoles' last one.
    func attach() throws(CommandError) -> Int32 {
        let client = try client()
        if lastSwitch == .running {
            guard showStates(client, until: { _ in lastSwitch != .running }) else { return 0 }
            return try showLastSwitch(client)
        }
        let view = client.clusterView()
        if isStopped { return 1 }
        guard let open = view.regions.compactMap(\.openSwitch).first else { return try showLastSwitch(client) }
        note("\(open.text) is open; from the logs:")
        let hasEnded = showStates(client) { view in
            view.regions.contains { $0.up > 0 } && !view.regions.contains { $0.openSwitch?.id == open.id }
        }
        guard hasEnded else { return 0 }
        if lastSwitch == .abandoned(id: open.id) { return try showLastSwitch(client) }
        let result = ending(of: open.id, client).map { ": \($0.resultText)" }
        try show("attach", "\(open.text) has ended" + (result ?? "; history shows how"))
        return 0
    }

    private func showLastSwitch(_ client: ClusterClient) throws(CommandError) -> Int32 {
        let outcome: LastSwitch.Outcome
        switch lastSwitch {
        case nil:
            throw CommandError(
                .failed, cause: .peerError(.noSuchSwitch), "no switch is running; history shows earlier ones")
        case .running?: return try attach()
        case .ended(let recorded)?: outcome = recorded
        case .abandoned(let id)?:
            guard let id, let entry = ending(of: id, client) else {
                throw CommandError(
                    .unknown, cause: .outcomeUnknown,
                    "the session of the last switch ended without a result; history shows what was done")
            }
            outcome = .init(FailoverReport(ofSwitch: id, endedAs: entry))
        }
        guard isJSON || outcome.exitCode == 0 else {
            throw CommandError(outcome.message, cause: .reported("failed"), exitCode: outcome.exitCode)
        }
        try print(isJSON ? outcome.document + "\n" : folded(outcome.message, width: Invocation.current.terminal.width))
        return outcome.exitCode
    }

    private func ending(of id: String, _ client: ClusterClient) -> HistoryEntry? {
        ((try? client.histories(region: nil)) ?? []).flatMap(\.entries).last {
            $0.event == .failover && $0.act?.operation.hasPrefix(id) == true && $0.result != .open
        }
    }

    /// Shows each change of the regions' states.
    /// - Returns: false after ^C.
    private func showStates(_ client: ClusterClient, until hasEnded: (ClusterView) -> Bool) -> Bool {
        var last = ""
        let outcome = Poll(every: .milliseconds(500), progress: { _ in }).run { () -> Poll.Step<Void> in
            let view = client.clusterView()
            if isStopped { return .waiting(last) }
            let states = view.regions.map { region in
                let epoch = region.epoch.map { " (epoch \($0))" } ?? ""
                return "\(region.label) "
                    + (region.isActive == nil ? "does not answer" : "is \(region.standingText)\(epoch)")
            }.joined(separator: ", ")
            if states != last { note(states) }
            last = states
            return .unless(hasEnded(view) ? nil : states)
        }
        if outcome.value == nil { Invocation.current.sink.conclude(Self.continuation) }
        return outcome.value != nil
    }
}
