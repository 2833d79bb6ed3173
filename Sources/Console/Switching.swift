// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import API
import NIOConcurrencyHelpers
import Operations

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
            try confirm([ActQuestion(text: "\(verb) \(try openSwitch(request).text)?")], ask)
        }
        var invocation = Self.detachable(.current)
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
    private static func detachable(_ outer: Invocation) -> Invocation {
        let state = NIOLockedValueBox((isDetached: false, hasConcluded: false))
        var invocation = outer
        invocation.detach = { state.withLockedValue { $0.isDetached = true } }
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

    private func note(_ text: String) {
        let (text, invocation) = (printable(text, limit: 2000), Invocation.current)
        if isJSON { return invocation.note(text, isJSON: true) }
        invocation.sink.writeError(folded(text, width: invocation.errorTerminal.width))
    }

    // MARK: - attach

    /// Follows the switch that is open in the logs, or else shows how the last one ended.
    func attach() throws(CommandError) -> Int32 {
        let inspector = try inspector()
        let view = inspector.clusterView()
        if isStopped { return 1 }
        if let open = view.regions.compactMap(\.openSwitch).first { return try follow(open, inspector) }
        let switches = ((try? inspector.histories(region: nil)) ?? []).flatMap(\.entries).filter {
            $0.event == .failover
        }
        guard let last = switches.max(by: { $0.at?.unixMilliseconds ?? 0 < $1.at?.unixMilliseconds ?? 0 }) else {
            throw CommandError("no switch is running, and the history has none", name: "no_such_switch", exitCode: 1)
        }
        try show("attach", "no switch is open; the last one was \(printable(last.about ?? "")): \(last.resultText)")
        return 0
    }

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
        Invocation.current.sink.conclude(Self.continuation)
        return 0
    }
}
