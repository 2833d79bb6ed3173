// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Configuration
import FoundationEssentials
import Vocabulary

/// The machine of a peer that the operator has named. `restart`, `reinit` and `snapshot` run there as root, and this shows
/// their plan, output and progress. The work does not depend on this process.
public struct RemoteMachine {
    public enum Consent {
        case dryRun
        case given
        /// Gets the lines of the plan, and throws unless it may be carried out.
        case ask(([String]) throws(CommandError) -> Void)
    }

    /// For a snapshot or a dry run to end, and for a restarted peer to answer again.
    private static let timeout: Duration = .seconds(300)

    private let client: ClusterClient
    private let target: PeerTarget
    private let region: String
    private let id: Int
    private let hasNodeos: Bool
    /// The operator, for the peer's log.
    private let who: String

    /// - Parameter region: the value of `--region`.
    public init(named name: PeerName, in region: String?, _ client: ClusterClient, who: String) throws(CommandError) {
        let view: ClusterView = try client.viewForMachines()
        let peer: PeerView = try view.peer(named: name, in: region)
        guard let member = view.members.first(where: { $0.target == peer.report.target }) else {
            throw Self.silence(of: peer)
        }
        self.init(member, client, who: who)
    }

    init(_ member: ClusterMember, _ client: ClusterClient, who: String) {
        (self.client, target, self.who) = (client, member.target, who)
        (region, id, hasNodeos) = (member.status.peer.region, member.id, member.status.nodeos != nil)
    }

    var label: String { printable("\(region)/\(id)") }

    static func silence(of peer: PeerView) -> CommandError {
        let label: String = printable(peer.report.target.label)
        if peer.report.failure?.isDenial == true { return .tokenRefused("\(label) refuses the token") }
        return .refused(
            .noAnswer,
            "\(label) does not answer, and its machine takes requests only through it; prodha status says how to bring it back",
            as: .unreachable)
    }

    /// If the machine is already doing this action, it follows that run instead.
    public func perform(_ action: RootRequest.Action, _ consent: Consent) throws(CommandError) -> RootAnswer.Result {
        guard hasNodeos || action == .restart || action == .restartPeer else {
            throw .usage("\(label) has no nodeos; name a peer that has one")
        }
        let run: RootRequest = RootRequest(running: action)
        guard let plan = run.with(.plan), let confirmation = run.with(.confirm) else {
            if case .ask(let confirm) = consent {
                try confirm(["Plan: run \(action.command) on the machine of \(label)."])
            }
            return try follow(submit(run))
        }
        switch consent {
        case .dryRun: return try follow(submit(plan, mayJoin: false))
        case .given: return try follow(submit(run))
        case .ask(let confirm):
            let submitted: RootRequest = try submit(plan)
            let result: RootAnswer.Result = try follow(submitted)
            guard submitted == plan, result.outcome == OutcomeKind.wouldBegin.rawValue else { return result }
            try confirm(result.table.split(separator: "\n").map(String.init))
            return try follow(submit(confirmation))
        }
    }

    /// Fails if the peer takes no requests, or not from this caller.
    func state() throws(CommandError) -> MachineDocument {
        let reply: PeerReply = client.reply(repeatingFor: .milliseconds(client.timeoutMS)) {
            client.send(Endpoints.machine, to: target)
        }
        guard reply.error?.error.name != ErrorKind.notFound.name else {
            throw .refused(
                .laterVersion,
                "\(label) runs a version that takes no requests; upgrade it, or run the command on its machine, without a "
                    + "peer's name")
        }
        return try reply.document(of: target)
    }

    // MARK: - Submitting

    /// What to do about the request that root is working on.
    enum Precedence: Equatable {
        case join(RootRequest)
        case wait
        case refuse(RootRequest.Action)

        /// - Parameter line: see `MachineDocument.active`.
        init(of line: String, over request: RootRequest, mayJoin: Bool) {
            guard let active = RootRequest(line: line), active.mode != .plan else {
                self = .wait
                return
            }
            self =
                if mayJoin, active.action == request.action { .join(active) } else if active.action.hasPlan {
                    .refuse(active.action)
                } else { .wait }
        }
    }

    /// Returns the request to follow.
    private func submit(_ request: RootRequest, mayJoin: Bool = true) throws(CommandError) -> RootRequest {
        let body: [UInt8] = RequestMetadata(who: who).body(
            requesting: MachineRequest(request, region: region, peer: id))
        let outcome = try Poll(timeout: Self.timeout).run { () throws(CommandError) -> Poll.Step<RootRequest> in
            if let line = try state().active {
                switch Precedence(of: line, over: request, mayJoin: mayJoin) {
                case .join(let active):
                    Invocation.current.narrate("\(active.action.command) already runs for \(label); following it")
                    return .done(active)
                case .wait: return .waiting("the machine of \(label) is making a snapshot or a plan")
                case .refuse(let action):
                    throw .refused(.otherWork, "\(action.command) runs on the machine of \(label); wait for its end")
                }
            }
            let reply: PeerReply = PeerReply {
                try client.wait(for: client.send(Endpoints.requestOfMachine, to: target, body: body))
            }
            if reply.kind == .postponed { return .waiting(reply.text) }
            // Root's answer shows whether a request has arrived whose reply was lost.
            if reply.kind != .unknown { _ = try reply.success(of: target) }
            return .done(request)
        }
        switch outcome {
        case .done(let submitted): return submitted
        case .timedOut(let obstacle): throw .refused(.otherWork, "\(obstacle); repeat this command later")
        case .interrupted: throw .refused(.interrupted, "stopped waiting", as: .interrupted)
        }
    }

    // MARK: - Following

    private func follow(_ request: RootRequest) throws(CommandError) -> RootAnswer.Result {
        let (invocation, waiting): (Invocation, Waiting) = (Invocation.current, Waiting())
        invocation.stopsOnInterrupt()
        defer {
            waiting.end()
            invocation.endsOnInterruptAgain()
        }
        let deadline: ContinuousClock.Instant = .now + .seconds(RootRequest.answerTimeout)
        var (shownLines, hasBegun): (Int, Bool) = (0, false)
        let poll: Poll = Poll(timeout: Self.timeout, progress: waiting.show)
        let outcome = try poll.run { () throws(CommandError) -> Poll.Step<RootAnswer> in
            let isLate: Bool = .now > deadline
            guard let document = try? state() else {
                // The peer may be restarting, or the one that has relayed the calls.
                _ = client.clusterView()
                return .waiting("\(label) does not answer")
            }
            guard let answer = document.answer(to: request) else {
                if hasBegun { throw unknownOutcome("\(label) no longer has root's answer, as after a reboot") }
                guard isLate else { return .advancing("root has not taken the request yet") }
                throw unknownOutcome(
                    "root has not answered the request of \(label). On its machine, see: systemctl status 'prodha-request@*'"
                )
            }
            hasBegun = true
            for line in answer.lines(after: shownLines) where !invocation.printsErrorsAsJSON {
                waiting.end()
                invocation.sink.writeError(folded(line, width: invocation.errorTerminal.width))
            }
            shownLines = answer.droppedLines &+ answer.lines.count
            return answer.running ? .advancing(answer.progress ?? "the machine of \(label) is at work") : .done(answer)
        }
        switch outcome {
        case .done(let answer): return try result(of: answer)
        case .timedOut(let obstacle): throw unknownOutcome("\(obstacle), and its machine may still be at work")
        case .interrupted:
            guard request.mode != .plan else { throw .refused(.interrupted, "stopped waiting", as: .interrupted) }
            throw .halfway(
                "stopped waiting, and \(request.action.command) continues on the machine of \(label); prodha status shows "
                    + "the result")
        }
    }

    private func result(of answer: RootAnswer) throws(CommandError) -> RootAnswer.Result {
        if let result = answer.result { return result }
        throw answer.failure.map(CommandError.init)
            ?? .halfway("the command was killed on the machine of \(label); repeat it, and restart no other machine")
    }

    private func unknownOutcome(_ reason: String) -> CommandError {
        CommandError(.unknown, cause: .outcomeUnknown, "the outcome is unknown: \(reason)")
    }
}

extension ClusterClient {
    /// One round of status requests, for a command that is going to ask root.
    func viewForMachines() throws(CommandError) -> ClusterView {
        try requireOperator()
        let view: ClusterView = clusterView()
        if view.isDenied { throw .tokenRefused(view.synopsis) }
        return view
    }
}

extension RootAnswer.Failure {
    package init(_ error: CommandError) {
        self.init(
            name: error.name, message: Scrubber.withoutKeys(error.description), exitCode: error.exitCode,
            findings: error.findings.map { Tree.list($0.map(\.document)).value })
    }
}

extension CommandError {
    /// The error that the command has ended with on the other machine.
    init(_ failure: RootAnswer.Failure) {
        let findings: [Diagnostic]? = failure.findings.flatMap {
            try? JSONDecoder().decode([Diagnostic].self, from: JSONEncoder().encode($0))
        }
        self.init(
            printable(failure.message, limit: .max), cause: .reported(printable(failure.name)),
            exitCode: (1...255).contains(failure.exitCode) ? failure.exitCode : OutcomeKind.failed.exitCode,
            findings: findings)
    }
}

extension RootAnswer.Result {
    /// What the command would have printed on its own machine. Only a restart fits its result to the terminal: that of a
    /// restore has a command to paste, and that of a snapshot is a table.
    public func text(of action: RootRequest.Action, as format: OutputFormat) -> String {
        let isFolded: Bool = [.restart, .restartPeer, .restartNodeos].contains(action)
        let width: Int = Invocation.current.terminal.width
        return format.text(
            table: isFolded ? table.split(separator: "\n").map { folded(String($0), width: width) }.joined() : table,
            document: Tree(encoding: document), tsv: tsv)
    }
}
