// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import API
import HTTP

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
    static let pauseMS = 150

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

    /// - Parameter regionName: nil for the region of the configuration file, or of the given peer.
    /// - Parameter isNow: does not wait for the end of the producer's turn.
    /// - Parameter isConfirmed: skips the confirmation question.
    public func carryOut(
        _ act: Act, region regionName: String?, _ metadata: RequestMetadata, isNow: Bool = false,
        isConfirmed: Bool = false
    ) -> ActOutcome {
        var run = Run(
            act: act, metadata: metadata, deadline: clock.now + .milliseconds(patienceMS),
            isConfirmed: ask == nil || isConfirmed, isNow: isNow, waits: isNow ? TurnWait.maxWaits : 0)
        progress("asking the peers who leads")
        while true {
            let view = inspector.clusterView()
            if Invocation.current.isStopped { return run.stopped() }
            // A rejected token would be rejected again.
            if view.isDenied { return run.giveUp(view) }
            if let outcome = attempt(at: view, regionName, &run) { return outcome }
            guard clock.now < run.deadline else { return run.giveUp(view) }
            progress(
                run.mayBeApplied ? "finding out whether it was done" : "waiting: \(run.obstacle?.text ?? view.headline)"
            )
            Pause.until(clock.now + .milliseconds(Self.pauseMS))
        }
    }

    /// The state of an act across its attempts.
    struct Run {
        let act: Act
        let metadata: RequestMetadata
        var deadline: ContinuousClock.Instant
        var isConfirmed: Bool
        let isNow: Bool
        /// How often the end of the producer's turn was waited for.
        var waits: Int
        /// How often a peer that is to be removed has handed over.
        var handOvers = 0
        /// The nodeos that is taken over has ended.
        var hasProducerEnded = false
        /// A reply was lost, or reported an unknown outcome.
        var mayBeApplied = false
        /// Why the last attempt failed.
        var obstacle: (name: String, text: String)?
        var region: RegionView?
        /// The active region when the act was first sent, or the current one before that.
        var activeRegion: String?
        /// The warning that a different region is the active one.
        var remark: String?
        /// The region's state when the act was first sent.
        var before: RegionView?

        func outcome(
            _ kind: OutcomeKind, reason: String? = nil, _ message: String, _ facts: Tree = [:]
        ) -> ActOutcome {
            ActOutcome(
                kind: kind, reason: reason, message: message + (remark.map { ". \($0)" } ?? ""),
                operation: metadata.operation ?? "",
                region: region?.name, activeRegion: activeRegion, facts: facts)
        }

        /// The outcome after ^C. A request that was sent may still take effect.
        func stopped() -> ActOutcome {
            mayBeApplied
                ? outcome(.unknown, reason: "interrupted", "stopped waiting; \(unknownOutcomeText)")
                : outcome(.interrupted, reason: "interrupted", "stopped waiting; nothing was done")
        }

        private var unknownOutcomeText: String {
            "whether it was done is unknown; prodha history shows operation \(metadata.operation ?? "") if it was"
        }

        func giveUp(_ view: ClusterView) -> ActOutcome {
            if mayBeApplied { return outcome(.unknown, reason: "outcome_unknown", unknownOutcomeText) }
            if view.isDenied {
                return outcome(
                    .denied, reason: "unauthorized",
                    "nothing was done: \(view.headline); \(CredentialChoice.hint)")
            }
            if region == nil || region?.verdict == .unreachable {
                return outcome(.unreachable, reason: "unreachable", "nothing was done: \(view.headline)")
            }
            return outcome(
                .refused, reason: obstacle?.name ?? "no_leader", "nothing was done: \(obstacle?.text ?? view.headline)"
            )
        }
    }

    // MARK: - One attempt

    /// Returns nil if another attempt is needed.
    private func attempt(at view: ClusterView, _ regionName: String?, _ run: inout Run) -> ActOutcome? {
        guard let region = view.region(named: regionName) else {
            let error = view.unknown(regionName ?? "")
            return run.outcome(.usage, reason: error.name, "\(error)")
        }
        run.region = region
        if run.before == nil {
            run.activeRegion = view.activeRegion(seenFrom: region)
            run.remark = view.remark(onActingOn: region)
        }
        if run.act == .confirm, let other = view.regions.first(where: { $0.name != region.name && $0.isActive == true })
        {
            run.remark = nil
            return run.outcome(
                .refused, reason: ErrorKind.otherRegionActive.name,
                "nothing was done: \(other.label) says that it is active; stop it first, or switch with prodha failover"
            )
        }
        if run.mayBeApplied, let entry = findInHistory(region, run) { return outcome(of: entry, run) }
        if let settled = settled(region, run) { return settled }
        if let settled = settledActivity(region, run) { return settled }
        var request: Call
        do { request = try call(for: run.act, in: region) } catch {
            // This very request may have removed the peer.
            return run.mayBeApplied ? nil : run.outcome(.usage, reason: "unknown_peer", error.description)
        }
        if !run.mayBeApplied, !run.hasProducerEnded, let findings = check(region, in: view, run) {
            // Peers that have just started are well within seconds.
            run.obstacle = ("needs_force", findings)
            return run.act.isActivation ? nil : run.giveUp(view)
        }
        if !run.isConfirmed, region.up > 0 { return confirm(region, &run) }
        // A request to a leader that did not answer just now would only time out.
        guard let leader = region.leader, leader.isSelfDeclared, let target = region.target(of: leader.id) else {
            run.obstacle = ("no_leader", region.headline)
            return nil
        }
        if let peer = run.act.peerThatMustNotLead, region.peer(named: peer) == leader.id {
            return handOver(region, &run)
        }
        if case .activate(let old?) = run.act {
            if let failure = awaitEnd(of: old, &run) { return failure }
            var change = RegionRequest(expects: region.epoch)
            change.producerEnded = true
            request.change = change
        }
        if waitForTurn(region, leader.id, &run) { return nil }
        if run.before == nil { run.before = region }
        return send(request, to: target, region, &run)
    }

    /// Asks the operator. The answer may take long, so the region is inspected again afterwards.
    private func confirm(_ region: RegionView, _ run: inout Run) -> ActOutcome? {
        let question = run.act.question(region: region.label)
        guard question.isConfirmed(by: ask?((run.remark.map { "\($0)\n" } ?? "") + question.prompt)) else {
            run.remark = nil
            return run.outcome(.refused, reason: "not_confirmed", "nothing was done: it was not confirmed")
        }
        run.isConfirmed = true
        run.deadline = clock.now + .milliseconds(patienceMS)
        return nil
    }

    /// Delays a change of leader until the producer's turn has ended. Returns whether it waited.
    private func waitForTurn(_ region: RegionView, _ leader: Int, _ run: inout Run) -> Bool {
        switch run.act {
        case .transfer: break
        case .maintenance(let peer, isOn: true) where region.peer(named: peer) == leader: break
        case .maintenance, .pause, .resume, .confirm, .addMember, .removeMember, .setMember, .activate, .deactivate:
            return false
        }
        guard !run.mayBeApplied, run.waits < TurnWait.maxWaits, let wait = TurnWait(region) else { return false }
        run.waits += 1
        progress(wait.text)
        Pause.until(clock.now + .milliseconds(wait.milliseconds))
        run.deadline = clock.now + .milliseconds(patienceMS)
        return true
    }

    /// A route below `/v1/prodha/`, and the change to request there.
    private typealias Call = (route: String, change: any DocumentPart)

    /// Fails if the act names a peer or a site that the region does not have.
    private func call(for act: Act, in region: RegionView) throws(CommandError) -> Call {
        func id(_ name: PeerName) throws(CommandError) -> Int {
            if let id = region.peer(named: name) { return id }
            let ids = enumeration(region.peers.compactMap(\.id).map(String.init))
            throw .usage("there is no peer \(printable(name)) in \(region.label); there is \(ids)")
        }
        switch act {
        case .pause: return ("region/pause", RegionRequest())
        case .resume: return ("region/resume", RegionRequest())
        case .activate: return ("region/activate", RegionRequest(expects: region.epoch))
        case .deactivate: return ("region/deactivate", RegionRequest(expects: region.epoch))
        case .setMember(let name, let site, let isWitness):
            return ("member/set", MemberSetRequest(id: try id(name), site: site, witness: isWitness))
        case .confirm: return ("region/confirm", RegionRequest(expects: region.epoch))
        case .transfer(nil, let site?): return ("transfer", TransferRequest(site: try fullName(ofSite: site, region)))
        case .transfer(let name, _): return ("transfer", TransferRequest(to: try name.map(id)))
        case .maintenance(let name, let isOn): return ("maintenance", MaintenanceRequest(peer: try id(name), on: isOn))
        case .addMember(let member, let replaced):
            if let replaced { _ = try id(replaced) }
            return ("member/add", member)
        case .removeMember(let name, let isForced):
            return ("member/remove", MemberRemoveRequest(id: try id(name), force: isForced ? true : nil))
        }
    }

    private func fullName(ofSite site: String, _ region: RegionView) throws(CommandError) -> String {
        guard let known = region.site(named: site) else {
            let hint = region.sites.isEmpty ? "" : "; there is \(enumeration(region.sites.map { printable($0.name) }))"
            throw .usage("there is no site \(printable(site)) in \(region.label)\(hint)")
        }
        if let leader = region.peers.first(where: \.isLeader), let status = leader.status, status.peer.witness == nil {
            throw .usage("\(leader.name) leads and runs a version that knows no sites: give --to, or update it")
        }
        return known.name
    }

    private func send(_ call: Call, to target: PeerTarget, _ region: RegionView, _ run: inout Run) -> ActOutcome? {
        let body = run.metadata.body(requesting: call.change)
        progress("\(target.name) leads: waiting for its answer to \(run.act.name)")
        let sentAt = clock.now
        let longest = run.act.isActivation ? Self.searchMS + Self.answerMS : Self.answerMS
        let rest = min(longest, Int64(Milliseconds(run.deadline - clock.now).value))
        // A request just before the deadline could not be answered in time, and would leave the outcome unknown.
        guard rest >= Self.shortestTimeoutMS else { return nil }
        do {
            let answer = try inspector.wait(
                for: inspector.send(.POST, "/v1/prodha/" + call.route, to: target, body: body, timeoutMS: rest))
            if let failure = failedSearch(answer, took: clock.now - sentAt, run) { return failure }
            return interpret(answer, from: target, region, &run)
        } catch is Inspector.Stopped {
            run.mayBeApplied = true
            return run.stopped()
        } catch let error as HTTPClientError where error.conclusion == .outcomeUnknown {
            run.mayBeApplied = true
        } catch {
            run.obstacle = ("unreachable", "\(target.name) leads, and \(error)")
        }
        return nil
    }

    private func interpret(_ answer: HTTPAnswer, from target: PeerTarget, _ region: RegionView, _ run: inout Run)
        -> ActOutcome?
    {
        let bytes = answer.body.readableBytesView
        guard answer.status == .ok else {
            guard let error = try? ErrorDocument(json: bytes) else {
                return run.outcome(
                    .failed, reason: "http_error", "\(target.name) answered HTTP \(answer.status.code) and no reason")
            }
            switch error.error.name {
            case ErrorKind.outcomeUnknown.name:
                run.mayBeApplied = true
                return nil
            case ErrorKind.notLeader.name, CanProduceReason.termNotApplied.rawValue, ErrorKind.overloaded.name,
                ErrorKind.busy.name:
                // The leader may be busy with an earlier attempt of this same request.
                run.obstacle = (error.error.name, "\(target.name): \(printable(error.message))")
                return nil
            case ErrorKind.unauthorized.name, ErrorKind.forbidden.name:
                return run.outcome(
                    .denied, reason: error.error.name,
                    "\(target.name): \(clause(printable(error.message, limit: 400))); \(CredentialChoice.hint)")
            case ErrorKind.transferFailed.name:
                return run.outcome(.failed, reason: error.error.name, printable(error.message, limit: 400))
            default:
                return run.outcome(.refused, reason: error.error.name, printable(error.message, limit: 400))
            }
        }
        do {
            return try done(bytes, region, run)
        } catch {
            return run.outcome(
                .unknown, reason: "garbage",
                "\(target.name) says that it was done, and nothing that can be read: \(error)")
        }
    }
}
