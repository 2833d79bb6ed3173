// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import HTTP
import NIOCore
import Vocabulary

/// One try of a command, with one view of the cluster. Its functions are the steps of which commands consist. A step throws
/// `Retry` if the command must look again, and a `CommandError` if the command ends.
struct Attempt {
    struct Retry: Error {}

    private static let shortestTimeoutMS: Int64 = 100
    /// The timeout of one request. The leader itself stops waiting for a quorum after five seconds.
    private static let answerMS: Int64 = 6_000

    let run: OperationRun
    let view: ClusterView
    let region: RegionView

    private var runner: OperationRunner { run.runner }

    /// The leader's list. Nil without a leader.
    var members: MembersDocument? { region.leaderStatus.map { MembersDocument($0) } }

    /// The command reports this obstacle if it lasts until the deadline.
    func retry(after obstacle: CommandError) -> Retry {
        run.obstacle = obstacle
        return Retry()
    }

    /// Looks for a request whose answer was lost. One peer's record proves that it was committed, so the request is not sent
    /// again, even while that record has no result.
    func resultInHistory() throws -> CommandResult? {
        guard run.mayBeApplied else { return nil }
        for peer in region.respondents {
            let entries: [HistoryEntry] = runner.client.history(of: peer)?.entries ?? []
            guard let entry = entries.last(where: { $0.act?.operation == run.request.metadata.operation }) else {
                continue
            }
            let facts: Tree = ["index": entry.index, "epoch": entry.epoch]
            let ending: String = entry.outcome.map { "; \(printable($0))" } ?? ""
            let evidence: String = "its answer was lost, and the history has it as entry \(entry.index)\(ending)"
            return switch entry.result {
            case .done: run.done("it was done: \(evidence)", facts)
            case .failed: run.result(.failed, cause: .peerError(.transferFailed), "it failed: \(evidence)", facts)
            default: throw Retry()
            }
        }
        return nil
    }

    // MARK: - Before the request

    /// Resolves a name that the operator has given.
    func lookUp<Value>(_ find: () throws -> Value) throws -> Value {
        do { return try find() } catch {
            // This very request may have removed the peer. Without an answer, nobody knows the members.
            if run.mayBeApplied || region.up == 0 { throw Retry() }
            throw CommandError(.usage, cause: .unknownPeer, "\(error)")
        }
    }

    func id(of peer: PeerName) throws -> Int { try lookUp { try region.id(ofPeer: peer) } }

    /// Refuses the change because of these risks, unless the operator has given `--force`.
    /// - Parameter waitsForThem: the risks may pass by themselves.
    func requireNo(_ risks: [String], waitsForThem: Bool = false) throws {
        guard !runner.skipsChecks, !run.mayBeApplied, region.leaderStatus != nil, !risks.isEmpty else { return }
        let refusal: CommandError = .refused(
            .needsForce, "\(risks.joined(separator: "; ")). To continue all the same, give --force")
        if waitsForThem { throw retry(after: refusal) }
        throw refusal
    }

    /// Asks the operator, once for each command. The answer may take long, so the region is inspected again afterwards.
    func confirm(_ question: ConfirmationPrompt) throws {
        guard let ask = runner.ask, !run.request.isConfirmed, region.up > 0 else { return }
        guard question.isConfirmed(by: ask((run.remark.map { [$0].printedLines } ?? "") + question.prompt)) else {
            run.remark = nil
            throw CommandError.notConfirmed()
        }
        run.noteConfirmation()
        throw Retry()
    }

    /// A request to a leader that did not answer just now would only time out.
    func leader() throws -> (id: Int, target: PeerTarget) {
        guard let leader = region.leader, leader.isSelfDeclared, let target = region.target(of: leader.id) else {
            throw retry(after: .refused(.noLeader, region.synopsis))
        }
        return (leader.id, target)
    }

    /// Delays a change of the leader until the producer's turn has ended.
    func waitForEndOfTurn() throws {
        _ = try leader()
        guard !run.request.isNow, !run.mayBeApplied, run.turnWaits < TurnWait.maxWaits, let wait = TurnWait(region)
        else { return }
        run.turnWaits += 1
        runner.progress(wait.text)
        Pause.until(.now + .milliseconds(wait.milliseconds))
        run.restartTimeout()
        throw Retry()
    }

    /// The leader cannot be removed or become a witness, so another peer takes over first.
    func handOver() throws -> Never {
        guard run.handOvers < TurnWait.maxWaits else {
            throw CommandError(
                .refused, cause: .peerError(.memberRefused),
                "leadership returned to the peer that is to be removed: keep it from leading, with prodha maintenance on ID"
            )
        }
        run.handOvers += 1
        let result: CommandResult = runner.transfer(run.request.step("transfer-\(run.handOvers)", in: region.name))
        guard result.kind.isSuccess else {
            run.remark = nil
            throw CommandError(
                result.kind, cause: result.cause,
                "the peer leads, and stays as it is, because it could not hand over: \(result.message)")
        }
        run.restartTimeout()
        throw Retry()
    }

    // MARK: - The request

    /// Requests the change from the leader, and returns its answer.
    func send<Change, Answer: Document>(_ endpoint: OperatorEndpoint<Change, Answer>, _ change: Change) throws -> Answer
    {
        try answer(in: post(endpoint, change))
    }

    /// - Parameter extraMS: how much longer than usual the leader may take for its answer.
    func post<Change, Answer>(_ endpoint: OperatorEndpoint<Change, Answer>, _ change: Change, extraMS: Int64 = 0) throws
        -> PeerReply
    {
        let target: PeerTarget = try leader().target
        if run.before == nil { run.before = region }
        runner.progress("\(target.name) leads: waiting for its answer")
        let timeoutMS: Int64 = min(Self.answerMS + extraMS, Int64(Milliseconds(run.deadline - .now).value))
        // A request just before the deadline could not be answered in time, and would leave the outcome unknown.
        guard timeoutMS >= Self.shortestTimeoutMS else { throw Retry() }
        let body: [UInt8] = run.request.metadata.body(requesting: change)
        return PeerReply {
            try runner.client.wait(
                for: runner.client.send(endpoint, to: target, body: body, timeoutMS: timeoutMS))
        }
    }

    func answer<Answer: Document>(in reply: PeerReply) throws -> Answer {
        let name: String = try leader().target.name
        switch reply.kind {
        case .done:
            do { return try Answer(json: (reply.answer?.body ?? ByteBuffer()).readableBytesView) } catch {
                throw CommandError(
                    .unknown, cause: .unreadableAnswer,
                    "\(name) says that it was done, and nothing that can be read: \(error)")
            }
        case .unknown:
            run.mayBeApplied = true
            if Invocation.current.isStopped { throw run.interruption }
            throw Retry()
        case .notSent: throw retry(after: .refused(.leaderUnreachable, "\(name) leads, and \(reply.text)"))
        // The leader may be busy with an earlier attempt of this same request.
        case .postponed: throw retry(after: .refused(reply.cause, "\(name): \(reply.text)"))
        case .denied: throw reply.denial(by: name)
        case .failed:
            let text: String = reply.error == nil ? "\(name) answered \(reply.text) and no reason" : reply.text
            throw CommandError(.failed, cause: reply.cause, text)
        case .refused: throw CommandError(.refused, cause: reply.cause, reply.text)
        }
    }
}
