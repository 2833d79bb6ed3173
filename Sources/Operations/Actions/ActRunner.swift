// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import API
import HTTP
import NIOCore
import NIOHTTP1
import Vocabulary

// Changing something: the leader of a region's group is found and asked, and what it says is never taken for more than it
// is. Each request has a name, under which a peer carries it out once at most and the history tells what became of it;
// so a request whose answer was lost is neither sent blindly again nor given up.

/// Carries out acts. For commands: everything is waited for on the calling thread.
public final class ActRunner: Sendable {
    /// How long an act may take before it is said to be unknown, in milliseconds.
    public static let patienceMS: Int64 = 12_000
    private static let leastMS: Int64 = 100
    /// How long the leader may take for its answer: it gives up waiting for a quorum after five seconds itself.
    private static let answerMS: Int64 = 6_000
    static let pauseMS = 150

    let inspector: Inspector
    let clock = ContinuousClock()
    let patienceMS: Int64
    let progress: @Sendable (String) -> Void
    private let ask: (@Sendable (String) -> String?)?

    /// - Parameters:
    ///   - progress: is told what is waited for, in a few words.
    ///   - ask: puts a question to a person before anything is changed; nil: nobody is asked.
    public init(
        _ inspector: Inspector, patienceMS: Int64 = ActRunner.patienceMS,
        progress: @escaping @Sendable (String) -> Void = { _ in }, ask: (@Sendable (String) -> String?)? = nil
    ) {
        self.ask = ask
        self.inspector = inspector
        self.patienceMS = patienceMS
        self.progress = progress
    }

    /// - Parameters:
    ///   - regionName: nil for the region of the file, or of the peer that was given.
    ///   - isNow: within a turn of the region's producer too.
    ///   - isConfirmed: nobody has to be asked.
    public func carryOut(
        _ act: Act, region regionName: String?, _ metadata: RequestMetadata, isNow: Bool = false,
        isConfirmed: Bool = false
    ) -> ActOutcome {
        var run = Run(
            act: act, metadata: metadata, deadline: clock.now + .milliseconds(patienceMS),
            isConfirmed: ask == nil || isConfirmed, isNow: isNow, waits: isNow ? TurnWait.most : 0)
        progress("asking the peers who leads")
        while true {
            let view = ClusterView(inspector.inspectAndWait())
            if Invocation.current.isStopped { return run.stopped() }
            // Waiting gives nobody a token.
            if view.isDenied { return run.giveUp(view) }
            if case .end(let outcome) = look(at: view, regionName, &run) { return outcome }
            guard clock.now < run.deadline else { return run.giveUp(view) }
            progress(run.isOut ? "finding out whether it was done" : "waiting: \(run.obstacle?.words ?? view.headline)")
            Pause.until(clock.now + .milliseconds(Self.pauseMS), clock)
        }
    }

    enum Step {
        case end(ActOutcome)
        case again
    }

    /// What is known while an act is under way.
    struct Run {
        let act: Act
        let metadata: RequestMetadata
        var deadline: ContinuousClock.Instant
        /// Nobody has to be asked any more.
        var isConfirmed: Bool
        let isNow: Bool
        /// How often the end of the producer's turn was waited for.
        var waits: Int
        /// How often a peer that is to be removed has handed over.
        var handOvers = 0
        /// It may have been carried out: an answer was lost, or said so.
        var isOut = false
        /// Why it was not done so far, last: a name and words.
        var obstacle: (name: String, words: String)?
        var region: RegionView?
        /// As it was when the act was sent, or is when it was not.
        var activeRegion: String?
        /// That another region than this one is active.
        var remark: String?
        /// Who led when it was sent.
        var before: RegionView?

        func end(_ kind: OutcomeKind, reason: String? = nil, _ message: String, _ facts: Tree = [:]) -> Step {
            .end(outcome(kind, reason: reason, message, facts))
        }

        func outcome(
            _ kind: OutcomeKind, reason: String? = nil, _ message: String, _ facts: Tree = [:]
        ) -> ActOutcome {
            ActOutcome(
                kind: kind, reason: reason, message: message + (remark.map { ". \($0)" } ?? ""),
                operation: metadata.operation ?? "",
                region: region?.name, activeRegion: activeRegion, facts: facts)
        }

        /// Nobody waits any more. What was sent may be done all the same.
        func stopped() -> ActOutcome {
            isOut
                ? outcome(.unknown, reason: "interrupted", "stopped waiting; \(doubt)")
                : outcome(.interrupted, reason: "interrupted", "stopped waiting; nothing was done")
        }

        private var doubt: String {
            "whether it was done is unknown; prodha history shows operation \(metadata.operation ?? "") if it was"
        }

        func giveUp(_ view: ClusterView) -> ActOutcome {
            if isOut { return outcome(.unknown, reason: "outcome_unknown", doubt) }
            if view.isDenied {
                return outcome(
                    .denied, reason: "unauthorized",
                    "nothing was done: \(view.headline); \(CredentialChoice.whatIsShown)")
            }
            if region == nil || region?.verdict == .unreachable {
                return outcome(.unreachable, reason: "unreachable", "nothing was done: \(view.headline)")
            }
            return outcome(
                .refused, reason: obstacle?.name ?? "no_leader", "nothing was done: \(obstacle?.words ?? view.headline)"
            )
        }
    }

    // MARK: - One look

    private func look(at view: ClusterView, _ regionName: String?, _ run: inout Run) -> Step {
        guard let region = view.region(named: regionName) else {
            let error = view.unknown(regionName ?? "")
            return run.end(.usage, reason: error.name, "\(error)")
        }
        run.region = region
        if run.before == nil {
            run.activeRegion = view.activeRegion(seenFrom: region)
            run.remark = view.remark(onActingOn: region)
        }
        if run.act == .confirm, let other = view.regions.first(where: { $0.name != region.name && $0.isActive == true })
        {
            run.remark = nil
            return run.end(
                .refused, reason: ErrorKind.otherRegionActive.name,
                "nothing was done: \(other.label) says that it is active; stop it first, or switch with prodha failover"
            )
        }
        if run.isOut, let found = findInHistory(region, run) { return found }
        if let settled = settled(region, run) { return settled }
        let request: Call
        do { request = try call(for: run.act, in: region) } catch {
            // This very request may have removed the peer.
            return run.isOut ? .again : run.end(.usage, reason: "unknown_peer", error.message)
        }
        if !run.isConfirmed, region.up > 0 { return confirm(region, &run) }
        // One that does not answer now would only be waited for.
        guard let leader = region.leader, leader.isSelfDeclared, let target = region.target(of: leader.id) else {
            run.obstacle = ("no_leader", region.headline)
            return .again
        }
        if case .removeMember(let peer, _) = run.act, region.peer(named: peer) == leader.id {
            return handOver(region, &run)
        }
        if waitForTurn(region, leader.id, &run) { return .again }
        if run.before == nil { run.before = region }
        return send(request, to: target, region, &run)
    }

    /// Afterwards the region is looked at again: a question may stand open for long.
    private func confirm(_ region: RegionView, _ run: inout Run) -> Step {
        let question = run.act.question(region: region.label)
        guard question.isConfirmed(by: ask?((run.remark.map { "\($0)\n" } ?? "") + question.prompt)) else {
            run.remark = nil
            return run.end(.refused, reason: "not_confirmed", "nothing was done: it was not confirmed")
        }
        run.isConfirmed = true
        run.deadline = clock.now + .milliseconds(patienceMS)
        return .again
    }

    /// True: that took some time, and the region must be looked at again.
    private func waitForTurn(_ region: RegionView, _ leader: Int, _ run: inout Run) -> Bool {
        switch run.act {
        case .transfer: break
        case .maintenance(let peer, isOn: true) where region.peer(named: peer) == leader: break
        case .maintenance, .pause, .resume, .confirm, .addMember, .removeMember: return false
        }
        guard !run.isOut, run.waits < TurnWait.most, let wait = TurnWait(region) else { return false }
        run.waits += 1
        progress(wait.words)
        Pause.until(clock.now + .milliseconds(wait.milliseconds), clock)
        run.deadline = clock.now + .milliseconds(patienceMS)
        return true
    }

    /// The act names a peer or a site that the region does not have.
    private struct UnknownName: Error { var message: String }

    /// A route below `/v1/prodha/`, and the change to request there.
    private typealias Call = (route: String, change: any DocumentPart)

    private func call(for act: Act, in region: RegionView) throws(UnknownName) -> Call {
        func id(_ name: PeerName) throws(UnknownName) -> Int {
            if let id = region.peer(named: name) { return id }
            let ids = enumeration(region.peers.compactMap(\.id).map(String.init))
            throw UnknownName(message: "there is no peer \(printable(name.text)) in \(region.label); there is \(ids)")
        }
        switch act {
        case .pause: return ("region/pause", RegionRequest())
        case .resume: return ("region/resume", RegionRequest())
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

    private func fullName(ofSite site: String, _ region: RegionView) throws(UnknownName) -> String {
        guard let known = region.site(named: site) else {
            let hint = region.sites.isEmpty ? "" : "; there is \(enumeration(region.sites.map { printable($0.name) }))"
            throw UnknownName(message: "there is no site \(printable(site)) in \(region.label)\(hint)")
        }
        if let leader = region.peers.first(where: \.isLeader), let status = leader.status, status.peer.witness == nil {
            throw UnknownName(
                message: "\(leader.name) leads and runs a version that knows no sites: give --to, or update it")
        }
        return known.name
    }

    private func send(_ call: Call, to target: PeerTarget, _ region: RegionView, _ run: inout Run) -> Step {
        let body = run.metadata.body(requesting: call.change)
        progress("\(target.name) leads: waiting for its answer to \(run.act.name)")
        let rest = min(Self.answerMS, Int64(Milliseconds(run.deadline - clock.now).value))
        // What is sent in the last moment has no time for an answer, and would leave the outcome unknown.
        guard rest >= Self.leastMS else { return .again }
        do {
            let answer = try inspector.wait(
                for: inspector.send(.POST, "/v1/prodha/" + call.route, to: target, body: body, timeoutMS: rest))
            return take(answer, from: target, region, &run)
        } catch is Inspector.Stopped {
            run.isOut = true
            return .end(run.stopped())
        } catch let error as HTTPClientError {
            switch error.conclusion {
            case .nothingWasSent:
                run.obstacle = ("unreachable", "\(target.name) leads, and \(error)")
            case .outcomeUnknown:
                run.isOut = true
            }
            return .again
        } catch {
            run.obstacle = ("unreachable", "\(error)")
            return .again
        }
    }

    private func take(_ answer: HTTPAnswer, from target: PeerTarget, _ region: RegionView, _ run: inout Run) -> Step {
        let bytes = answer.body.readableBytesView
        guard answer.status == .ok else {
            guard let error = try? ErrorDocument(json: bytes) else {
                return run.end(
                    .failed, reason: "http_error", "\(target.name) answered HTTP \(answer.status.code) and no reason")
            }
            switch error.error.name {
            case ErrorKind.outcomeUnknown.name:
                run.isOut = true
                return .again
            case ErrorKind.notLeader.name, CanProduceReason.termNotApplied.rawValue, ErrorKind.overloaded.name,
                ErrorKind.busy.name:
                // Busy: this request itself may be what is under way.
                run.obstacle = (error.error.name, "\(target.name): \(printable(error.message))")
                return .again
            case ErrorKind.unauthorized.name, ErrorKind.forbidden.name:
                return run.end(
                    .denied, reason: error.error.name,
                    "\(target.name): \(printable(error.message, limit: 400)); \(CredentialChoice.whatIsShown)")
            case ErrorKind.transferFailed.name:
                return run.end(.failed, reason: error.error.name, printable(error.message, limit: 400))
            default:
                return run.end(.refused, reason: error.error.name, printable(error.message, limit: 400))
            }
        }
        do {
            return .end(try done(bytes, region, run))
        } catch {
            return run.end(
                .unknown, reason: "garbage",
                "\(target.name) says that it was done, and nothing that can be read: \(error)")
        }
    }
}
