// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Checks
import CommandKit
import SwitchEngine
import Vocabulary

/// Runs `prodha failover`: checks the regions, shows the plan, asks for confirmation, and starts a `SwitchRun`. It
/// blocks the calling thread.
public final class FailoverRunner {
    static let dryRunText: String = "Dry run: all checks passed. Nothing was changed."

    let client: ClusterClient
    let who: String
    let reason: String?
    /// Shows every step instead of the stages.
    let isVerbose: Bool
    let interruptions: () -> Int
    let progress: (String) -> Void
    private let ask: ((String) -> String?)?
    let willBegin: (_ switchID: String?) -> Void
    /// Tests replace these two.
    var timing = Timing.real
    var limits: RegionGroup.Limits

    /// - Parameter interruptions: how often the operator has pressed ^C since `willBegin` was called.
    /// - Parameter progress: receives the plan and the progress, line by line, not folded.
    /// - Parameter ask: asks the operator a question. Nil without a terminal.
    /// - Parameter willBegin: is called before the first request, with the id of the switch whose result is the command's.
    public init(
        _ client: ClusterClient, who: String, reason: String?, isVerbose: Bool = false,
        interruptions: @escaping () -> Int,
        progress: @escaping (String) -> Void, ask: ((String) -> String?)?,
        willBegin: @escaping (_ switchID: String?) -> Void = { _ in }
    ) {
        self.client = client
        self.who = who
        self.reason = reason
        self.isVerbose = isVerbose
        self.interruptions = interruptions
        self.progress = progress
        self.ask = ask
        self.willBegin = willBegin
        limits = RegionGroup.Limits(timeoutMS: client.timeoutMS)
    }

    func newID() -> String { "failover-\(String(UInt64.random(in: .min ... .max), radix: 36))" }
    func metadata(_ operation: String) -> RequestMetadata { .init(operation: operation, who: who, reason: reason) }
    func group(_ region: RegionView) -> RegionGroup { RegionGroup(region, client, limits) }

    // MARK: - Starting a switch

    public func run(_ request: FailoverRequest) -> FailoverReport {
        if let mistake = request.mistake { return FailoverReport(.usage, mistake) }
        if !request.isDryRun, let refusal = client.refusalOfChanges() {
            return FailoverReport(refusal)
        }
        let view = viewOfDisaster(for: request) ?? client.clusterView()
        if view.isDenied { return FailoverReport(.tokenRefused(view.synopsis)) }
        if view.verdict == .unreachable { return FailoverReport(.refused(.noAnswer, view.synopsis, as: .unreachable)) }
        var request = request
        if let name = request.region, let (group, site) = view.group(withSite: name) {
            request.confirmation = request.confirmation.map { group.site(named: $0)?.name ?? $0 }
            return handOver(to: site, of: group, request)
        }
        func fullName(_ region: String) -> String { view.region(named: region)?.name ?? region }
        request.region = request.region.map(fullName)
        request.confirmation = request.confirmation.map(fullName)
        switch request.purpose {
        case .drill where !request.isDryRun: return begin(request, view).withVerdictOfDrill
        case .planned, .forced, .drill: return begin(request, view)
        case .resume: return resume(request, view, .forward)
        case .rollBack: return resume(request, view, .back)
        }
    }

    /// A switch that has passed its checks.
    private struct Checked {
        var preflight: Preflight
        var to: RegionView
        var job: SwitchJob
        /// That of a dry run.
        var outcome: FailoverReport
    }

    private enum Verdict {
        case passed(Checked)
        case ended(FailoverReport)
    }

    private func begin(_ asked: FailoverRequest, _ view: ClusterView) -> FailoverReport {
        let region = asked.region ?? ""
        var checked: Checked
        switch check(asked, view) {
        case .ended(let outcome): return outcome
        case .passed(let passed): checked = passed
        }
        var request = asked
        if request.purpose != .drill { request.purpose = checked.preflight.kind == .forced ? .forced : .planned }
        if request.isDryRun {
            var outcome = checked.outcome
            if request.purpose != .forced, let objection = SwitchRun(checked.job, by: self).objection() {
                (outcome.kind, outcome.cause, outcome.message) = (objection.kind, objection.cause, objection.message)
            }
            return outcome
        }
        for line in checked.outcome.preview(isVerbose: isVerbose) { progress(line) }
        if let objection = confirm(request, region) { return objection }
        // The question may have been open for long. Say another operator restores east's nodeos meanwhile: the switch to its own
        // branch would stop west for a branch that nobody has.
        if request.confirmation != region {
            switch check(asked, viewOfDisaster(for: asked) ?? client.clusterView()) {
            case .ended(let outcome): return outcome
            case .passed(let again) where again.preflight.isSameSwitch(as: checked.preflight): checked = again
            case .passed:
                return FailoverReport(
                    .refused(
                        .planOutdated,
                        "the regions have changed since the plan was shown; see prodha status, and repeat the "
                            + "command for a new plan"), region: region)
            }
        }
        var job = checked.job
        willBegin(request.purpose == .drill ? nil : job.record.id)
        // A region records a drill when a switch of that kind is done, so only the way back has it.
        if request.purpose == .drill { job.record.kind = .planned }
        var ended = request.purpose == .forced ? force(job, to: checked.to, after: checked.preflight) : carryOut(job)
        ended.findings = checked.outcome.findings
        if request.purpose != .forced { ended.plan = checked.outcome.plan }
        return request.purpose == .drill && ended.kind == .done ? switchBack(ended, isNow: request.isNow) : ended
    }

    private func check(_ request: FailoverRequest, _ view: ClusterView) -> Verdict {
        let region = request.region ?? ""
        var (view, preflight) = (view, Preflight(view.regions, for: request))
        let start = timing.now()
        while timing.now() - start < preflight.patienceMS {
            timing.pause(500)
            let next = viewOfDisaster(for: request) ?? client.clusterView()
            if Invocation.current.isStopped { break }
            (view, preflight) = (next, Preflight(next.regions, for: request))
        }
        askChain(&preflight, isDryRun: request.isDryRun)
        guard let to = preflight.to else {
            return .ended(FailoverReport(.usage, cause: .unknownRegion, preflight.refusals.map(\.text).joined()))
        }
        if preflight.isActiveAlready {
            var rest = to.openSwitch.map { "; \($0.text) has not ended: prodha failover --resume ends it" } ?? ""
            let arriving = to.answers.map(\.status).arrivingBlocksText
            if preflight.kind == .forced, view.regions.contains(where: { $0.isActive == nil }), arriving == nil {
                rest += ". To take back a switch that was forced to a silent region: \(Check.ownBranch(of: region))"
            }
            let message: String =
                OutcomeKind.unchanged.withoutEffect("\(region) is active already (epoch \(to.epoch ?? .unset))") + rest
            return .ended(FailoverReport(.unchanged, message, region: region))
        }
        var outcome = FailoverReport(.wouldBegin, Self.dryRunText, region: region)
        outcome.findings = preflight.findings
        outcome.plan = FailoverPlan(preflight, view.regions)
        guard preflight.passes else { return .ended(outcome.refused(by: preflight)) }
        let job = SwitchJob(
            record: preflight.record(id: newID()), regions: view.regions, isNow: request.isNow,
            givenUp: preflight.givenUp)
        return .passed(Checked(preflight: preflight, to: to, job: job, outcome: outcome))
    }

    /// Returns nil if the operator confirms, and otherwise the outcome to report.
    func confirm(_ request: FailoverRequest, _ region: String) -> FailoverReport? {
        if request.confirmation == region { return nil }
        guard let ask else {
            let loss = request.purpose == .forced ? " --accept-loss" : ""
            return FailoverReport(
                .refused(
                    .notConfirmed, "there is nobody to ask here; confirm with " + shell("--confirm \(region)") + loss,
                    as: .usage),
                region: region
            )
        }
        guard request.prompts(to: region).allSatisfy({ $0.isConfirmed(by: ask($0.prompt)) }) else {
            return FailoverReport(.notConfirmed(), region: region)
        }
        return nil
    }

    // MARK: - Resuming or rolling back

    private func resume(_ request: FailoverRequest, _ view: ClusterView, _ goal: Goal)
        -> FailoverReport
    {
        let open = view.regions.compactMap(\.openSwitch).filter {
            request.region == nil || $0.to == request.region
        }
        guard let document = open.first else { return nothingOpen(request, view, goal) }
        let record = document.record
        guard SwitchKind.known.contains(record.kind) else {
            return FailoverReport(
                .failed, cause: .laterVersion, "\(document.text) was begun by a later version; use a tool of that one")
        }
        if let unknown = [record.from, record.to].first(where: { name in
            !name.isEmpty && !view.regions.contains { $0.name == name }
        }) {
            return FailoverReport(
                .usage, cause: .unknownRegion,
                "\(document.text) concerns \(printable(unknown)), which is not known here; give --config with a file "
                    + "that lists it")
        }
        var job = SwitchJob(
            record: record, regions: view.regions, goal: goal, isSeen: true, begunAt: document.act.at.unixMilliseconds,
            isNow: request.isNow)
        if let epoch = view.region(named: record.to)?.activatedEpoch, record.wasForcedOn(to: epoch) {
            job.fromIsLost = view.region(named: record.from)?.hasLiveLeader != true
        }
        if let why = job.objectionToResuming {
            return FailoverReport(
                .refused(.planOutdated, "\(why); close the open switch with " + shell("prodha failover --rollback")),
                region: record.to)
        }
        willBegin(goal == .forward ? record.id : nil)
        progress("\(document.text): \(goal == .forward ? "continuing with it" : "undoing it")")
        return carryOut(job)
    }

    private func nothingOpen(_ request: FailoverRequest, _ view: ClusterView, _ goal: Goal)
        -> FailoverReport
    {
        let states = view.regions.map { region in
            guard region.isActive != nil else { return "how \(region.label) stands is not known" }
            return "\(region.label) is \(region.standingText)"
                + (region.epoch.map { " (epoch \($0))" } ?? "")
        }
        let silent = view.regions.filter { $0.leaderStatus == nil }.map(\.label)
        let text = "no switch is open; \(states.joined(separator: ", "))"
        if !silent.isEmpty {
            return FailoverReport(
                .unknown, cause: .outcomeUnknown,
                "no switch is open in the logs that can be read, and the leader of \(enumeration(silent)) does not answer; "
                    + states.joined(separator: ", "), region: request.region)
        }
        let isActive = request.region.map { name in
            view.regions.first { $0.name == name }?.isActive == true
        }
        let isAsWanted = isActive.map { $0 == (goal == .forward) } ?? true
        return isAsWanted
            ? FailoverReport(.unchanged, OutcomeKind.unchanged.withoutEffect(text), region: request.region)
            : FailoverReport(.refused(.peerError(.noSuchSwitch), text), region: request.region)
    }

    func carryOut(_ job: SwitchJob) -> FailoverReport { SwitchRun(job, by: self).run() }
}

extension FailoverReport {
    fileprivate func refused(by preflight: Preflight) -> FailoverReport {
        var outcome = self
        let refusals = preflight.refusals
        outcome.findings = preflight.findings
        outcome.kind = refusals.contains { $0.check == .denied } ? .denied : .refused
        outcome.cause = refusals.first.map { .reported($0.check.name) }
        outcome.message = outcome.kind.withoutEffect(
            refusals.map { "\($0.text) (to make it pass: \($0.remedy))" }.joined(separator: "; "))
        if preflight.needsConsent { outcome.message += ". To switch all the same, give --accept-faults" }
        if preflight.mayHaveStoppedSince, refusals.contains(where: { $0.check == .blocksArrive }) {
            outcome.message += ". Only if you have seen that region stop since its last turn, give --old-region-stopped"
        }
        return outcome
    }
}
