// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

/// The engine that moves the active role from one region to another. Anyone with the switch record can run it.
///
/// It decides from the regions' states and not from the replies to its requests. A lost reply, a second engine on the
/// same switch, or a restart from the logged record therefore makes no difference. It is safe because:
/// - An epoch identifies one state of a region. Every request expects the epoch on which it was decided, so it has no
///   effect after any other change.
/// - The new region is activated only after the old one was seen `activating`, and only at `toExpects`. Raising the new
///   region's epoch (sealing) fences off every activation of this switch, including those in flight.
/// - A rollback leaves the old region active at a new epoch, even if it never stopped. All forward requests are refused
///   from then on.
public struct RegionSwitch: Sendable {
    public let record: SwitchRecord
    /// The old region is unreachable, so only the new one is read and changed.
    public let fromIsLost: Bool
    public internal(set) var goal: Goal
    /// The current step, and when it started. Nil before the first call of `next`.
    public private(set) var step: Step?
    private var since: Int64 = 0
    /// Why the switch is being rolled back.
    public internal(set) var reason: String?
    /// The most recent state of each region.
    public private(set) var from: RegionFacts?
    public private(set) var to: RegionFacts?

    /// The block from which a forced switch continues. If nil, it is the old region's last block if that region is
    /// known to have stopped, and otherwise the new region's head.
    let forcedBase: BlockReference?
    /// The highest epoch known of any region.
    var highest: Epoch
    /// When this engine was started, in milliseconds since 1970.
    let timeOfDay: Int64
    /// Why a region's current state is unknown: it did not answer, or its answer was stale.
    var silence: [Side: String] = [:]
    /// The regions in which the switch was seen open.
    var wasOpen: Set<Side> = []
    /// The result that this engine has sent to the logs.
    var loggedResult: SwitchResult?
    var hasSent = false
    /// The new region has been active, so a rollback is no longer possible.
    var isIrreversible = false
    /// No block of the new region was seen in time.
    var isProofOverdue = false
    /// The peers run this engine. They wait for no block, and leave nothing to an operator that they can close.
    var isUnattended = false
    private var heartbeatAt: Int64?
    private var sent: (request: SwitchRequest, at: Int64)?
    private var refusal: String?
    private var refusedBases = 0
    /// Why the present step's request was not carried out yet.
    private var delay: String?
    /// When the current phase started: going forward, rolling back, or finishing.
    var phaseSince: Int64?
    private var stoppedAt: Int64?
    private var ending: SwitchEnding?

    enum Move {
        case send(SwitchRequest)
        case wait(Step)
        /// The switch cannot begin in this state, which may pass.
        case hesitate(String)
        case turnBack(String)
        case end(SwitchEnding)
    }

    /// Begins a switch, or resumes one that is open in a log.
    /// - Parameter fromIsLost: continues a planned switch as a forced one.
    /// - Parameter known: the highest known epoch of any region.
    public init(
        _ record: SwitchRecord, goal: Goal = .forward, fromIsLost: Bool = false, known: Epoch = .unset,
        forcedBase: BlockReference? = nil, timeOfDay: Int64
    ) {
        self.record = record
        self.goal = goal
        self.fromIsLost = fromIsLost || record.kind == .forced
        self.forcedBase = forcedBase
        self.timeOfDay = timeOfDay
        highest = max(known, record.fromExpects, record.toExpects)
        if goal == .back { reason = "the operator asked for it" }
    }

    /// The engine with which a peer finishes a switch whose command has gone.
    public init(abandoned open: OpenSwitch, known: Epoch, forcedBase: BlockReference?) {
        self.init(open.record, known: known, forcedBase: forcedBase, timeOfDay: open.act.at.unixMilliseconds)
        (isUnattended, isProofOverdue) = (true, true)
        reason = Self.abandonment
    }

    public static let abandonment = "its command has gone"

    /// The requests that keep the peers from finishing the switch themselves. They change nothing, because the switch is open
    /// already. Call this after each `next`, and do not wait for the replies.
    public mutating func heartbeats(at now: Int64) -> [SwitchRequest] {
        let last = heartbeatAt ?? now
        heartbeatAt = last
        guard ending == nil, now - last >= SwitchLimits.heartbeatMS else { return [] }
        heartbeatAt = now
        return [(Side.from, from), (.to, to)].filter { $0.1?.openSwitch?.id == record.id }.map {
            request(.begin, $0.0, .begin(record))
        }
    }

    /// The last block of the old region, once it has stopped: the new region's nodeos must hold it.
    public var lastBlock: BlockReference? {
        guard let from, progress(of: from) == .stopped || progress(of: from) == .handedOver else { return nil }
        return from.head
    }

    /// Starts a rollback. Has no effect once the new region is active.
    public mutating func rollBack(because why: String = "the operator asked for it") {
        if goal == .forward, !isIrreversible { turnBack(why) }
    }

    /// Reports a permanent refusal.
    public mutating func refused(_ request: SwitchRequest, because why: String) {
        refusal = "\(request.region) refused to \(request.step.rawValue): \(why)"
        if let refusal { rollBack(because: refusal) }
    }

    /// Reports a temporary refusal. The request will be retried.
    public mutating func postponed(_ request: SwitchRequest, because why: String) {
        delay = "\(request.region) does not \(request.step.rawValue) yet: \(why)"
    }

    /// Reports a peer's refusal by the name of its error.
    public mutating func refused(_ request: SwitchRequest, with error: String, because why: String) {
        if isFinal(error) { refused(request, because: why) } else { postponed(request, because: why) }
    }

    /// Whether a refusal is permanent. Those that the next reading of the region resolves are not.
    private mutating func isFinal(_ name: String) -> Bool {
        switch name {
        case _ where ErrorKind.isTemporary(name): return false
        case ErrorKind.noQuorum.name, ErrorKind.epochChanged.name, ErrorKind.switchRunning.name,
            ErrorKind.noSuchSwitch.name, CanProduceReason.leaseExpired.rawValue,
            // The peer's report of the other region may be a second old.
            ErrorKind.otherRegionActive.name:
            return false
        case ErrorKind.baseRefused.name:
            refusedBases += 1
            return refusedBases >= SwitchLimits.baseTries
        default: return true
        }
    }

    /// Returns what to do next. Both regions must have been read after the last request was answered or timed out.
    /// - Parameter now: monotonic time in milliseconds.
    public mutating func next(from readingOfFrom: Reading, to readingOfTo: Reading, at now: Int64) -> Directive {
        if let ending { return .ended(ending) }
        observe(readingOfFrom, of: .from)
        observe(readingOfTo, of: .to)
        if stoppedAt == nil, lastBlock != nil { stoppedAt = now }
        // The loop ends because the switch turns back at most once.
        while true {
            let move = decide()
            let (step, request): (Step, SwitchRequest?)
            switch move {
            case .end(let ending):
                self.ending = ending
                return .ended(ending)
            case .turnBack(let why):
                turnBack(why)
                continue
            case .hesitate: (step, request) = (.look, nil)
            case .wait(let what): (step, request) = (what, nil)
            case .send(let what): (step, request) = (what.step, what)
            }
            if step != self.step { (self.step, since, delay) = (step, now, nil) }
            if let why = timeout(at: now) {
                if isIrreversible, step == .prove {
                    isProofOverdue = true
                } else if case .hesitate(let state) = move {
                    turnBack(state)
                } else if goal == .forward, !isIrreversible {
                    turnBack(why)
                } else {
                    let ending = stuck(why)
                    self.ending = ending
                    return .ended(ending)
                }
                continue
            }
            let isUnderWay = sent.map { $0.request == request && now - $0.at < SwitchLimits.retryMS } ?? false
            guard let request, silence[request.to] == nil, !isUnderWay else {
                return .wait(
                    until: min(now + SwitchLimits.pauseMS, since + step.limitMS(fromIsLost: fromIsLost)), for: step)
            }
            (sent, hasSent) = ((request, now), true)
            if case .end(_, let outcome, _, _) = request.change { loggedResult = outcome }
            return .send(request)
        }
    }

    /// Stores a reading unless it is stale. It is stale if its epoch is below a known one, or if it lacks the switch
    /// that was already seen open at the initial epoch, at which a switch cannot have ended.
    private mutating func observe(_ reading: Reading, of side: Side) {
        guard case .facts(let facts) = reading else {
            if case .silent(let why) = reading { silence[side] = why }
            return
        }
        let known = side == .from ? from : to
        let began = side == .from ? record.fromExpects : record.toExpects
        let isOurs = facts.openSwitch?.id == record.id
        let mayBeEnded = side == .to && facts.activity == .active
        let isStale = facts.epoch == began && wasOpen.contains(side) && !isOurs && !mayBeEnded
        guard facts.epoch >= max(known?.epoch ?? .unset, began), !isStale else {
            silence[side] = "it still reports its earlier state, of epoch \(facts.epoch)"
            return
        }
        silence[side] = nil
        if side == .from { from = facts } else { to = facts }
        highest = max(highest, facts.epoch)
        if isOurs { wasOpen.insert(side) }
    }

    private mutating func turnBack(_ why: String) {
        (goal, reason) = (.back, why)
        (step, phaseSince) = (nil, nil)
    }

    /// Returns a description if the step, the production gap or the phase has exceeded its time limit.
    private mutating func timeout(at now: Int64) -> String? {
        guard let step else { return nil }
        let phase = phaseSince ?? now
        phaseSince = phase
        if now - since >= step.limitMS(fromIsLost: fromIsLost) {
            return "the step \"\(step.rawValue)\" did not end within \(step.limitMS(fromIsLost: fromIsLost) / 1_000) s"
                + trouble
        }
        if goal == .forward, !isIrreversible, let stoppedAt, now - stoppedAt >= SwitchLimits.gapMS {
            return "\(record.to) was not active within \(SwitchLimits.gapMS / 1_000) s after \(record.from) had stopped"
                + trouble
        }
        return now - phase >= SwitchLimits.phaseMS
            ? "it took longer than \(SwitchLimits.phaseMS / 1_000) s" + trouble : nil
    }

    /// Lists unreachable regions and refused requests, as the suffix of a message.
    private var trouble: String {
        let silent = silence.map { side, why in "\(name(of: side)) cannot be asked (\(why))" }.sorted()
        let search =
            from?.looksForSurvivor == true ? "\(record.from) has not ruled out a survivor, see prodha status" : nil
        return (silent + [refusal, delay, search].compactMap { $0 }).map { "; " + $0 }.joined()
    }
}

extension SwitchRecord {
    /// Whether the new region was activated by force since this switch began. Closing the switch in that region's log is then all
    /// that is left to do there, even if it began as a planned one.
    public func wasForcedOn(to activatedEpoch: Epoch) -> Bool { activatedEpoch.isForced && activatedEpoch > toExpects }
}
