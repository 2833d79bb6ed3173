// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Checks
import CommandKit
import SwitchEngine
import Vocabulary

/// The clocks, in milliseconds, which tests replace.
struct Timing {
    /// Monotonic.
    var now: () -> Int64
    /// Since 1970.
    var timeOfDay: () -> Int64
    var pause: (_ milliseconds: Int64) -> Void

    static var real: Timing {
        let clock = ContinuousClock()
        let start = clock.now
        return Timing(
            now: { Int64(Milliseconds(clock.now - start).value) }, timeOfDay: { UTCInstant.now.unixMilliseconds },
            pause: { Pause.until(clock.now + .milliseconds($0)) })
    }
}

/// A switch to begin, resume or roll back, with what was known beforehand.
struct SwitchJob {
    var record: SwitchRecord
    var regions: [RegionView]
    var goal = Goal.forward
    /// Leaves the old region out even if `record` is that of a planned switch.
    var fromIsLost = false
    /// The switch was seen in a region's log, so it can be resumed.
    var isSeen = false
    /// When a switch that is resumed began, in milliseconds since 1970. A forced one wins only against earlier ones.
    var begunAt: Int64?
    /// Does not wait for the end of the producer's turn.
    var isNow = false
    /// For a forced switch: the block to continue from, and what is known about the lost region.
    var base: LoggedBlock?
    var givenUp: GivenUpRegion?
    /// The operator has given `--old-region-stopped`.
    var hasSeenStop: Bool = false

    var highestEpoch: Epoch { regions.highestEpoch }

    /// A quorum, or as many as were ready when the operator accepted fewer.
    var neededNodeos: Int {
        guard let new = regions.first(where: { $0.name == record.to }) else { return 1 }
        let replication = StandbyReplication(of: new, following: regions.first { $0.name == record.from })
        return max(1, min(new.quorumOrMajority, replication.caughtUp.count))
    }

    /// Why a forced switch that has not activated its region yet must not be resumed. Its operator has accepted a loss only
    /// for the situation in which it began.
    var objectionToResuming: String? {
        guard record.kind == .forced, goal == .forward, let begunAt,
            let activated = regions.first(where: { $0.name == record.to })?.activatedEpoch,
            activated <= record.toExpects
        else { return nil }
        if let other = regions.first(where: { $0.name != record.to && $0.isActive == true && $0.mayProduce }) {
            return "\(other.label) is active, and its leader answers and has a quorum"
        }
        let isNew = highestEpoch.includesForcedSwitch(after: max(record.fromExpects, record.toExpects))
        let isLater = highestEpoch >= Epoch.unset.forced(at: begunAt)
        return isNew && isLater ? "another switch was forced after this one began" : nil
    }
}

/// Drives one switch to its end: reads both regions, asks the engine what to do, sends the request, and repeats.
final class SwitchRun {

    private let runner: FailoverRunner
    private var job: SwitchJob
    private var engine: RegionSwitch
    private var reader: SwitchReader

    private var finishedSteps: [FailoverReport.FinishedStep] = []
    private var current: (step: Step, region: String, since: Int64)?
    private var stage: SwitchStage?
    /// The last note about the current step, which is not repeated.
    private var lastNote = ""
    /// The operator has been told that the switch waits for the end of this turn.
    private var hasAnnouncedTurn = false
    /// A request was carried out, or may have been.
    private var mayHaveChanged = false
    /// The message with which a peer rejected the token.
    private var denial: String?

    private var record: SwitchRecord { job.record }
    private var now: Int64 { runner.timing.now() }

    init(_ job: SwitchJob, by runner: FailoverRunner) {
        self.job = job
        self.runner = runner
        engine = RegionSwitch(
            job.record, goal: job.goal, fromIsLost: job.fromIsLost, known: job.highestEpoch,
            forcedBase: job.base?.reference, timeOfDay: job.begunAt ?? runner.timing.timeOfDay())
        var groups: [Side: RegionGroup] = [:]
        groups[.to] = job.regions.first { $0.name == job.record.to }.map(runner.group)
        if !engine.fromIsLost { groups[.from] = job.regions.first { $0.name == job.record.from }.map(runner.group) }
        reader = SwitchReader(
            record: job.record, groups: groups, client: runner.client, neededNodeos: job.neededNodeos,
            waitsForTurn: !job.isNow)
        if let base = job.base { reader.blocks[base.reference] = base }
    }

    func run() -> FailoverReport {
        var outcome = drive()
        finishStep()
        outcome.operation = record.id
        outcome.region = record.to
        outcome.steps = finishedSteps
        outcome.proof = reader.proof
        return outcome
    }

    /// Why the engine would not even begin; nil if it would. This sends nothing. The regions' reports show more than their
    /// statuses, from which `Preflight` judges.
    func objection() -> FailoverReport? {
        while true {
            let (from, to) = reader.read(for: engine)
            switch engine.next(from: from, to: to, at: now) {
            case .ended(let ending): return outcome(of: ending)
            case .wait(_, for: .look): runner.timing.pause(SwitchLimits.pauseMS)
            case .wait, .send: return nil
            }
        }
    }

    private func drive() -> FailoverReport {
        while true {
            // The first ^C rolls back. After the second, the regions are read once more, and nothing is sent.
            let interruptions = runner.interruptions()
            if interruptions == 1 { engine.rollBack(because: "the operator interrupted it") }
            let (from, to) = reader.read(for: engine)
            for current in reader.latest.values where current.isDenied { denial = current.trouble }
            for case .facts(let facts) in [from, to] where facts.openSwitch?.id == record.id { job.isSeen = true }
            if case .facts(let facts) = to, facts.activity != .active, engine.step == .activate,
                let problem = reader.latest[.to]?.leaseHolder?.status.nodeos?.problem
            {
                note("the leader of \(record.to): \(printable(problem, limit: 400))")
            }
            let directive = engine.next(from: from, to: to, at: now)
            sendHeartbeats()
            switch directive {
            case .ended(let ending): return outcome(of: ending)
            case _ where interruptions > 1: return interrupted
            case .wait(let until, let step):
                enter(step, region: "")
                if step == .catchUp { announceTurn() }
                runner.timing.pause(max(1, min(until - now, SwitchLimits.pauseMS)))
            case .send(let request):
                enter(request.step, region: request.region)
                send(request)
                if let denial, !mayHaveChanged { return denied(denial) }
            }
        }
    }

    // MARK: - Requests

    private func sendHeartbeats() {
        for request in engine.heartbeats(at: now) {
            guard let leader = reader.latest[request.to]?.leaseHolder?.target else { continue }
            let call = OperatorCall(request.call(packedBase: nil, givenUp: nil))
            reader.groups[request.to]?.post(call, runner.metadata(request.operation), to: leader)
        }
    }

    private func send(_ request: SwitchRequest) {
        guard let group = reader.groups[request.to], let leader = reader.latest[request.to]?.leaseHolder else { return }
        let packedBase = request.base.flatMap { reader.blocks[$0]?.bytes }
        if let base = request.base, packedBase == nil {
            return note("no peer of \(record.from) gives block \(base.blockNum), which is to be the base")
        }
        let call = request.call(packedBase: packedBase, givenUp: job.givenUp, hasSeenStop: job.hasSeenStop)
        let (reply, why) = group.send(OperatorCall(call), runner.metadata(request.operation), to: leader.target)
        if [.done, .unknown, .failed].contains(reply.kind) { mayHaveChanged = true }
        switch reply.kind {
        case .done: break
        case .unknown, .notSent: note(why)
        case .denied:
            denial = why
            engine.refused(request, because: why)
        case .postponed, .refused, .failed:
            note(why)
            engine.refused(request, with: reply.cause.name ?? "", because: why)
        }
    }

    // MARK: - Progress

    private func enter(_ step: Step, region: String) {
        guard current?.step != step else { return }
        let stage = SwitchStage(step, towards: engine.goal)
        defer { self.stage = stage }
        finishStep()
        current = (step, region, now)
        lastNote = ""
        let isLost = engine.fromIsLost
        if runner.isVerbose {
            report(
                step,
                "\(step.action(record, fromIsLost: isLost)) (within \(span(Double(step.limitMS(fromIsLost: isLost)))))")
        } else if stage != self.stage {
            runner.progress("\(timeOfDay.prefix(8))Z \(stage.progress(record, fromIsLost: isLost))")
        }
    }

    private func announceTurn() {
        let wait = job.isNow ? nil : TurnWait(reader.latest[.from]?.leaseHolder?.status)
        if let wait, !hasAnnouncedTurn { note(wait.text) }
        hasAnnouncedTurn = wait != nil
    }

    private func finishStep() {
        guard let current else { return }
        let took = now - current.since
        finishedSteps.append(.init(step: current.step.rawValue, region: current.region, tookMS: took))
        if runner.isVerbose { report(current.step, "took \(span(Double(took)))") }
    }

    private var timeOfDay: Substring { UTCInstant.now.description.dropFirst(11) }

    private func report(_ step: Step, _ text: String) { runner.progress("\(timeOfDay) \(step.rawValue): \(text)") }

    private func note(_ text: String) {
        if text != lastNote { runner.progress("  \(text)") }
        lastNote = text
    }

    // MARK: - Outcome

    private func outcome(of ending: SwitchEnding) -> FailoverReport {
        switch ending {
        case .done(let isWitnessed, let gapMS, let text):
            let gap = gapMS.map { "; the gap is \(tenths(Double($0)))" } ?? ""
            let evidence = reader.proof?.text ?? text + (isWitnessed ? gap : ": see prodha status")
            let late = runner.interruptions() > 0 ? "it was too late to roll back: " : ""
            var outcome = FailoverReport(.done, "\(late)\(record.to) is active now; \(evidence)")
            outcome.isWitnessed = isWitnessed
            return outcome
        case .rolledBack(let why):
            return FailoverReport(.rolledBack, paragraph(["rolled back: \(why)", afterRollback]))
        case .refused(let why) where denial != nil:
            return FailoverReport(.refused(.unauthorized, why, as: .denied))
        case .refused(let why): return FailoverReport(.refused(.regionsObject, why))
        case .halfway(let why, let states, let remedy) where job.isSeen:
            return FailoverReport(.halfway, paragraph(["halfway: \(why)", states, remedy + lostRegionAdvice]))
        case .halfway(let why, _, let remedy):
            return FailoverReport(
                .unknown, cause: .outcomeUnknown,
                paragraph(["unknown whether it has begun: \(why)", remedy + lostRegionAdvice]))
        case .overtaken(let states, let remedy):
            return FailoverReport(
                .failed, cause: .overtaken,
                "somebody else changed the regions, so this switch cannot continue: \(states); \(remedy)")
        }
    }

    private func denied(_ why: String) -> FailoverReport {
        var outcome = FailoverReport.tokenRefused(why)
        if job.isSeen {
            outcome.message +=
                "; the switch is open as before: continue with it, or undo it, with a token that they take"
        }
        return outcome
    }

    private var interrupted: FailoverReport {
        let remedy = SwitchEnding.waysOn
        if job.isSeen {
            return FailoverReport(
                .halfway, cause: .interrupted,
                "left halfway, as you asked: \(states); \(remedy). \(SwitchEnding.endsByItself)")
        }
        return mayHaveChanged
            ? FailoverReport(.unknown, cause: .interrupted, "interrupted; unknown whether it has begun: \(remedy)")
            : FailoverReport(.refused(.interrupted, "it was interrupted"))
    }

    /// Advice for a region that seems lost. Empty while any of its peers answers, or the other region hears it.
    private var lostRegionAdvice: String {
        for (side, other) in [(Side.from, Side.to), (.to, .from)] {
            let (lost, remaining) = side == .from ? (record.from, record.to) : (record.to, record.from)
            let isSilent = reader.latest[side]?.isSilent ?? job.regions.first { $0.name == lost }?.isSilent
            guard !lost.isEmpty, isSilent == true, reader.latest[other]?.hears(lost) != true else { continue }
            return "; if \(lost) is lost for good: "
                + shell("prodha failover --region \(remaining) --force --accept-loss")
        }
        return ""
    }

    /// Describes the observed state, because someone may have stopped or paused the old region after the rollback.
    private var afterRollback: String {
        guard !engine.fromIsLost else {
            let old = record.from.isEmpty ? "" : "; whether \(record.from) is active is not known"
            let new = engine.to.map { "; \($0.name) is \($0.activity)" } ?? ""
            return "Nothing was activated by it\(new)\(old)"
        }
        guard let from = engine.from else { return "How \(record.from) stands is not known" }
        switch (from.activity, from.isPaused) {
        case (.active, false): return "\(from.name) is active, as before"
        case (.active, true):
            return "\(from.name) is active, and paused: " + shell("prodha resume --region \(from.name)")
        default:
            return "\(from.name) was active again, and is \(from.activity) now: somebody stopped it since"
        }
    }

    private var states: String {
        let states = [engine.from, engine.to].compactMap { $0 }.map { "\($0.name) is \($0.activity)" }
        return states.isEmpty ? "how the regions stand is not known" : enumeration(states)
    }
}
