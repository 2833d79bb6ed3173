// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Checks
import CommandKit
import HTTP
import NIOCore
import Vocabulary

/// Finds the leader of a group and sends it an act. It blocks the calling thread.
///
/// Each request has an operation id. The group carries it out at most once, and records it in the history. If a reply
/// is lost, the runner looks there before it retries.
public final class ActRunner: Sendable {
    /// How long an act may take before its outcome is reported as unknown.
    public static let patienceMS: Int64 = 12_000
    private static let shortestTimeoutMS: Int64 = 100
    /// The timeout of one request. The leader itself stops waiting for a quorum after five seconds.
    private static let answerMS: Int64 = 6_000
    static let interval = Duration.milliseconds(150)

    let inspector: Inspector
    let clock = ContinuousClock()
    let patienceMS: Int64
    let progress: @Sendable (String) -> Void
    let ask: (@Sendable (String) -> String?)?
    /// The operator has given `--force`, so what the checks before an act find does not stop it.
    let skipsChecks: Bool

    /// - Parameter progress: receives a short description of each wait.
    /// - Parameter ask: asks the operator for confirmation. If nil, acts need none.
    public init(
        _ inspector: Inspector, patienceMS: Int64 = ActRunner.patienceMS,
        progress: @escaping @Sendable (String) -> Void = { _ in }, ask: (@Sendable (String) -> String?)? = nil,
        skipsChecks: Bool = false
    ) {
        self.skipsChecks = skipsChecks
        self.ask = ask
        self.inspector = inspector
        self.patienceMS = patienceMS
        self.progress = progress
    }

    /// The outcome of every act, if this user cannot read the operator's token.
    public func denial(of metadata: RequestMetadata) -> ActOutcome? {
        inspector.refusalOfChanges().map {
            ActOutcome(
                kind: .denied, reason: "unauthorized", message: $0, operation: metadata.operation ?? "", facts: [:])
        }
    }

    /// - Parameter regionName: nil for the region of the configuration file, or of the given peer.
    /// - Parameter isNow: does not wait for the end of the producer's turn.
    /// - Parameter isConfirmed: skips the confirmation question.
    public func carryOut(
        _ act: some Act, region regionName: String?, _ metadata: RequestMetadata, isNow: Bool = false,
        isConfirmed: Bool = false
    ) -> ActOutcome {
        var run = ActRun(
            metadata: metadata, deadline: clock.now + .milliseconds(patienceMS),
            isConfirmed: ask == nil || isConfirmed, isNow: isNow, waits: isNow ? TurnWait.maxWaits : 0)
        var regionName = regionName
        progress("asking the peers who leads")
        // A question to the operator or a turn moves the deadline, so the run keeps it.
        let result = Poll(every: Self.interval, progress: progress).run { () -> Poll.Step<ActOutcome> in
            let view = inspector.clusterView()
            if Invocation.current.isStopped { return .done(run.stopped()) }
            // A rejected token would be rejected again.
            if view.isDenied { return .done(run.giveUp(view)) }
            do throws(CommandError) { regionName = try view.regionName(of: act.namedPeer, given: regionName) } catch {
                return .done(run.outcome(.usage, reason: error.name, "\(error)"))
            }
            if let outcome = attempt(act, at: view, regionName, &run) { return .done(outcome) }
            guard clock.now < run.deadline else { return .done(run.giveUp(view)) }
            return .waiting(
                run.mayBeApplied ? "finding out whether it was done" : "waiting: \(run.obstacle?.text ?? view.synopsis)"
            )
        }
        return result.value ?? run.stopped()
    }

    // MARK: - One attempt

    /// Returns nil if another attempt is needed.
    private func attempt(_ act: some Act, at view: ClusterView, _ regionName: String?, _ run: inout ActRun)
        -> ActOutcome?
    {
        guard let region = view.region(named: regionName) else {
            let error = view.unknown(regionName ?? "")
            return view.verdict == .unreachable && error.exitCode == OutcomeKind.unreachable.exitCode
                ? nil : run.outcome(OutcomeKind(error), reason: error.name, "\(error)")
        }
        run.region = region
        if run.before == nil {
            run.activeRegion = view.activeRegion(seenFrom: region)
            run.remark = view.remark(onActingOn: region, peer: act.namedPeer)
        }
        if let objection = act.objection(to: region, in: view, run) { return objection }
        if run.mayBeApplied, let entry = findInHistory(region, run) { return outcome(of: entry, run) }
        if let settled = act.settled(in: region, run) { return settled }
        let call: OperatorCall
        do { call = try act.call(in: region, run) } catch {
            // This very request may have removed the peer. Without an answer, nobody knows the members.
            return run.mayBeApplied || region.up == 0
                ? nil : run.outcome(.usage, reason: "unknown_peer", error.description)
        }
        if !run.mayBeApplied, !run.hasProducerEnded, let findings = check(act, in: region, of: view) {
            run.obstacle = ("needs_force", findings)
            return act.waitsOutFindings ? nil : run.giveUp(view)
        }
        if !run.isConfirmed, region.up > 0 { return confirm(act, in: region, run: &run) }
        // A request to a leader that did not answer just now would only time out.
        guard let leader = region.leader, leader.isSelfDeclared, let target = region.target(of: leader.id) else {
            run.obstacle = ("no_leader", region.synopsis)
            return nil
        }
        if act.needsBootstrap, region.epoch == .unset {
            run.obstacle = (ErrorKind.busy.name, "the group has not begun yet: \(region.synopsis)")
            return nil
        }
        if let peer = act.peerThatMustNotLead, region.peer(named: peer) == leader.id {
            return act.objectionToHandOver(in: region, run) ?? handOver(region, &run)
        }
        if let failure = act.waitUntilDue(&run, runner: self) { return failure }
        if act.endsLeadership(of: leader.id, in: region), waitForTurn(region, &run) { return nil }
        if run.before == nil { run.before = region }
        return send(call, of: act, to: target, region, &run)
    }

    /// What the checks before an act have found; nil if nothing, or if the operator has consented.
    private func check(_ act: some Act, in region: RegionView, of view: ClusterView) -> String? {
        guard !skipsChecks, region.leaderStatus != nil else { return nil }
        let findings = act.findings(in: region, of: view)
        return findings.isEmpty ? nil : "\(findings.joined(separator: "; ")). To continue all the same, give --force"
    }

    /// The leader cannot be removed or become a witness, so another peer takes over first.
    private func handOver(_ region: RegionView, _ run: inout ActRun) -> ActOutcome? {
        guard run.handOvers < TurnWait.maxWaits else {
            return run.outcome(
                .refused, reason: ErrorKind.memberRefused.name,
                "leadership returned to the peer that is to be removed: keep it from leading, with prodha maintenance on ID"
            )
        }
        run.handOvers += 1
        var outcome = carryOut(
            TransferAct(), region: region.name, run.metadata.with(suffix: "transfer-\(run.handOvers)"),
            isNow: run.isNow, isConfirmed: true)
        guard outcome.kind.exitCode == 0 else {
            outcome.message = "the peer leads and could not hand over, so nothing changed: \(outcome.message)"
            return outcome
        }
        run.deadline = clock.now + .milliseconds(patienceMS)
        return nil
    }

    /// Asks the operator. The answer may take long, so the region is inspected again afterwards.
    private func confirm(_ act: some Act, in region: RegionView, run: inout ActRun) -> ActOutcome? {
        let question = act.question(region: region.label)
        guard question.isConfirmed(by: ask?((run.remark.map { [$0].printedLines } ?? "") + question.prompt)) else {
            run.remark = nil
            return run.outcome(.refused, reason: "not_confirmed", "nothing was done: it was not confirmed")
        }
        run.isConfirmed = true
        run.deadline = clock.now + .milliseconds(patienceMS)
        return nil
    }

    /// Delays a change of leader until the producer's turn has ended. Returns whether it waited.
    private func waitForTurn(_ region: RegionView, _ run: inout ActRun) -> Bool {
        guard !run.mayBeApplied, run.waits < TurnWait.maxWaits, let wait = TurnWait(region) else { return false }
        run.waits += 1
        progress(wait.text)
        Pause.until(clock.now + .milliseconds(wait.milliseconds))
        run.deadline = clock.now + .milliseconds(patienceMS)
        return true
    }

    private func send(
        _ call: OperatorCall, of act: some Act, to target: PeerTarget, _ region: RegionView, _ run: inout ActRun
    ) -> ActOutcome? {
        let body = call.body(with: run.metadata)
        progress("\(target.name) leads: waiting for its answer to \(act.name)")
        let sentAt = clock.now
        let longest = Self.answerMS + act.extraAnswerMS
        let rest = min(longest, Int64(Milliseconds(run.deadline - clock.now).value))
        // A request just before the deadline could not be answered in time, and would leave the outcome unknown.
        guard rest >= Self.shortestTimeoutMS else { return nil }
        let reply = PeerReply {
            try inspector.wait(for: inspector.send(call.endpoint, to: target, body: body, timeoutMS: rest))
        }
        if let error = reply.error, let failure = act.finalFailure(error, after: clock.now - sentAt, run) {
            return failure
        }
        // The other region's report and the epoch change by themselves once the old producer has ended.
        let isTakeOverStep =
            run.hasProducerEnded
            && [ErrorKind.otherRegionSilent.name, ErrorKind.epochChanged.name].contains(reply.name)
        switch isTakeOverStep ? .postponed : reply.kind {
        case .done: return outcome(of: reply, to: act, from: target, region, run)
        case .unknown:
            run.mayBeApplied = true
            return Invocation.current.isStopped ? run.stopped() : nil
        case .notSent:
            run.obstacle = ("unreachable", "\(target.name) leads, and \(reply.text)")
            return nil
        case .postponed:
            // The leader may be busy with an earlier attempt of this same request.
            let obstacle = "\(target.name): \(reply.text)"
            // A take-over can wait for minutes, and a script's log has no progress line.
            if run.hasProducerEnded, run.toldObstacles.insert(obstacle.filter { !$0.isNumber }).inserted {
                Invocation.current.announce("Still waiting: \(obstacle)")
            }
            run.obstacle = (reply.name, obstacle)
            return nil
        case .denied:
            return run.outcome(
                .denied, reason: reply.name, "\(target.name): \(clause(reply.text)); \(CredentialChoice.hint)")
        case .failed:
            let text = reply.error == nil ? "\(target.name) answered \(reply.text) and no reason" : reply.text
            return run.outcome(.failed, reason: reply.name, text)
        case .refused: return run.outcome(.refused, reason: reply.name, reply.text)
        }
    }

    private func outcome<Sent: Act>(
        of reply: PeerReply, to act: Sent, from target: PeerTarget, _ region: RegionView, _ run: ActRun
    ) -> ActOutcome {
        let bytes = (reply.answer?.body ?? ByteBuffer()).readableBytesView
        do {
            return act.outcome(of: try Sent.Answer(json: bytes), in: region, run, runner: self)
        } catch {
            return run.outcome(
                .unknown, reason: "garbage",
                "\(target.name) says that it was done, and nothing that can be read: \(error)")
        }
    }
}

extension Act {
    fileprivate func call(in region: RegionView, _ run: ActRun) throws(CommandError) -> OperatorCall {
        var change = try change(in: region)
        amend(&change, run)
        return OperatorCall(endpoint, change)
    }
}
