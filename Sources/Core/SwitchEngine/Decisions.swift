// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

// The decision table of a switch: which move follows from the states of the two regions.

extension RegionSwitch {
    /// How far the switch has taken the old region. `foreign` is a state that this switch cannot have caused.
    enum Progress { case running, stopped, handedOver, restarted, foreign }

    func progress(of region: RegionFacts) -> Progress {
        if region.activatedEpoch > record.fromExpects { return .restarted }
        switch region.activity {
        case .active: return .running
        case .standby where region.epoch == record.fromExpects.next: return .stopped
        case .activating where region.epoch == record.fromExpects.next.next: return .handedOver
        case .standby, .activating, .unknown: return .foreign
        }
    }

    /// Chooses the next move from the regions' states. It changes the goal only once the result is irreversible.
    mutating func decide() -> Move {
        if isResultHidden {
            switch loggedResult {
            case .done?: return .end(.done(witnessed: false, gapMS: nil, summary: "\(record.to) was active"))
            case .rolledBack?: return .end(.rolledBack(why: reason ?? ""))
            default: return overtaken()
            }
        }
        if let to, to.activatedEpoch > record.toExpects, to.activity == .active {
            // This switch was never seen in a log, so a different one activated the region.
            if wasOpen.isEmpty, !isOpen(to) {
                return isBegun ? overtaken() : .end(.refused(why: "\(to.sentence): somebody else has switched"))
            }
            if !isIrreversible {
                goal = .forward
                isIrreversible = true
                phaseSince = nil
            }
            return finish(to)
        }
        if let from, progress(of: from) == .restarted { return finishRollback(from) }
        // The new region has been stopped since, and no request of this switch can activate it again.
        if isUnattended, let to, to.activatedEpoch > record.toExpects { return finish(to) }
        if fromIsLost { return decideForced() }
        if let to, to.activatedEpoch > record.toExpects { return overtaken() }
        guard let from else { return .wait(.look) }
        // A third region has stopped it, not this switch. All that is left is to close the switch.
        if from.isSuperseded {
            reason = "another region has taken over from \(from.name)"
            return finishRollback(from)
        }
        if progress(of: from) == .running, hasOtherSwitch(from) {
            return .end(.refused(why: "another switch runs in \(from.name): \(from.openSwitch?.id ?? "")"))
        }
        return goal == .forward ? goForward(from) : goBack(from)
    }

    private func goForward(_ from: RegionFacts) -> Move {
        guard let to else { return .wait(.look) }
        if to.epoch != record.toExpects {
            return .turnBack("\(to.sentence), not \(record.toExpects): somebody else changed it")
        }
        if to.activity != .standby { return .turnBack("\(to.sentence), not standby") }
        if hasOtherSwitch(to) { return .turnBack("another switch runs in \(to.name): \(to.openSwitch?.id ?? "")") }
        // The new region would refuse such a base, but only after the old one has stopped.
        let wasOvertaken = to.isSuperseded || from.activatedEpoch > to.activatedEpoch
        if let theirs = to.head, let ours = from.head, theirs != ours,
            theirs.blockNum >= max(ours.blockNum, wasOvertaken ? from.chainHeight ?? 0 : 0)
        {
            let remedy = from.isPaused ? shell("prodha resume --region \(from.name)") + ", and " : ""
            return .turnBack(
                "\(to.name) has block \(theirs.blockNum), which \(from.name) lacks: \(remedy)wait until \(from.name) has "
                    + "made a higher one than that")
        }
        switch progress(of: from) {
        case .running:
            if from.epoch != record.fromExpects {
                return .turnBack("\(from.sentence), not \(record.fromExpects): somebody else changed it")
            }
            // Rule "final head": a planned switch does not begin at an unconfirmed region, because the switch and its
            // rollback each confirm the region that they activate. It also leads neither from a region whose last block
            // is provisional, nor to one with a late block. The leaders check this again (`RegionRules`). Say east has
            // the head 50 and the provisional block 51e, which it may have published before it failed. A switch from
            // that head would make west sign a rival.
            if from.isUnconfirmed, !isBegun {
                return .hesitate(
                    "\(from.name) has not heard all other regions since its return; reach them, or see prodha confirm")
            }
            if !to.isHeadFinal, !isBegun {
                return .hesitate(
                    "\(to.name) has just lost its leader, or its last block is provisional; let it reach the other regions, "
                        + "and repeat the command")
            }
            // The wait for the new region's nodeos can end within a turn, so this is asked again before the stop.
            if from.looksForSurvivor || from.isInTurn { return .wait(.catchUp) }
            if !isOpen(from) { return send(.begin, .from, .begin(record)) }
            if !isOpen(to) { return send(.begin, .to, .begin(record)) }
            guard silence[.to] == nil, to.chain.isNear else { return .wait(.catchUp) }
            return deactivate(from, to: .standby, step: .stop)
        case .stopped:
            guard isOpen(from) else { return overtaken() }
            guard silence[.to] == nil, from.isHeadFinal, from.head.map(to.chain.holds) ?? true else {
                return .wait(.hold)
            }
            return deactivate(from, to: .activating, step: .handOver)
        case .handedOver:
            guard from.isHeadFinal else { return .wait(.hold) }
            return send(
                .activate, .to,
                .activate(
                    expects: record.toExpects, epoch: highest.next, base: from.head, force: false,
                    switchID: record.id))
        case .restarted, .foreign: return overtaken()
        }
    }

    private func goBack(_ from: RegionFacts) -> Move {
        switch progress(of: from) {
        // The switch has not begun, or the epoch has changed so that a delayed `begin` will be refused.
        case .running where !isBegun || !isOpen(from) && from.epoch > record.fromExpects:
            return .end(.refused(why: reason ?? ""))
        case .running:
            // Every change must name an open switch, so that a delayed one cannot affect the next switch. A rollback
            // therefore opens the switch first.
            return isOpen(from) ? restart(from) : send(.begin, .from, .begin(record))
        case .stopped, .handedOver:
            if !isOpen(from) { return overtaken() }
            if progress(of: from) == .stopped { return restart(from) }
            guard let to else { return .wait(.seal) }
            // A survivor skips an epoch, because its log may lack the activation.
            if to.epoch > record.toExpects.next { return overtaken() }
            if to.epoch > record.toExpects { return restart(from) }
            return to.activity == .active || hasOtherSwitch(to) ? overtaken() : seal(to)
        case .restarted, .foreign:
            return overtaken()
        }
    }

    /// Finishes a rollback. The old region has been reactivated or superseded, so it refuses all remaining forward
    /// requests.
    private mutating func finishRollback(_ from: RegionFacts) -> Move {
        goal = .back
        guard let to else { return .wait(.closeBack) }
        // Make the new region refuse delayed requests, too.
        if isBegun, to.epoch == record.toExpects, to.activity != .active, !hasOtherSwitch(to) { return seal(to) }
        if from.activity == .activating, isOpen(from) { return deactivate(from, to: .standby, step: .standDown) }
        let why = reason ?? "it was rolled back from elsewhere"
        for (side, region) in [(Side.from, from), (.to, to)] where isOpen(region) { return end(.closeBack, side, why) }
        if from.isSuperseded {
            return .end(
                .overtaken(
                    states: "\(states); \(why)", remedy: "nothing is left open; prodha status shows the active region"))
        }
        return .end(isBegun ? .rolledBack(why: why) : .refused(why: "\(from.sentence), and was activated since"))
    }

    /// Finishes the switch once the new region is active.
    private func finish(_ to: RegionFacts) -> Move {
        if !fromIsLost {
            guard let from else { return .wait(.standDown) }
            switch from.activity {
            // One of the two regions stops by itself as soon as it hears from the other.
            case .active: return .wait(.standDown)
            case .activating where isOpen(from):
                return deactivate(from, to: .standby, step: .standDown)
            // A forced switch back has closed this one there, and has then failed because the new region was active. The epoch
            // still names the hand-over, so a late copy of this request can affect no other switch.
            case .activating where progress(of: from) == .handedOver && from.openSwitch == nil:
                return send(
                    .standDown, .from, .deactivate(.standby, expects: from.epoch, epoch: from.epoch.next, switchID: nil)
                )
            case .activating, .unknown: return overtaken()
            // Either the reading predates the handover, or the handover never happened and must be fenced off.
            case .standby where progress(of: from) == .stopped && isOpen(from):
                return send(.standDown, .from, .seal(expects: from.epoch, switchID: record.id))
            case .standby: break
            }
        }
        let isWitnessed = to.witnessed.map { $0.blockNum > to.base?.blockNum ?? 0 } ?? false
        if isOpen(to), !isWitnessed, !isProofOverdue, !to.isPaused, !to.awaitsTurn { return .wait(.prove) }
        let summary =
            if isUnattended { "\(Self.abandonment), and the peers have finished it" } else if isWitnessed {
                "\(to.name) produces"
            } else if to.awaitsTurn {
                "\(to.name) may produce, and waits for its producer's turn"
            } else { "no block of \(to.name) was seen" }
        if !fromIsLost, let from, isOpen(from) { return end(.close, .from, summary, gapMS: to.gapMS) }
        if isOpen(to) { return end(.close, .to, summary, gapMS: to.gapMS) }
        return .end(.done(witnessed: isWitnessed, gapMS: to.gapMS, summary: summary))
    }

    /// Chooses the next move when the old region is unreachable.
    private func decideForced() -> Move {
        guard let to else { return .wait(.look) }
        // The new region was activated, and has been stopped since.
        if to.activatedEpoch > record.toExpects, goal == .forward { return overtaken() }
        // Sealing would stop an active region, and a delayed activation cannot harm one.
        let isSealed = to.epoch > record.toExpects || to.activity == .active
        switch goal {
        case .forward:
            if to.activity == .active { return .turnBack("\(to.sentence) already") }
            if isSealed { return .turnBack("\(to.sentence), not \(record.toExpects): somebody else changed it") }
            if hasOtherSwitch(to) { return .turnBack("another switch runs in \(to.name): \(to.openSwitch?.id ?? "")") }
            if !isOpen(to) { return send(.begin, .to, .begin(record)) }
            return send(
                .activate, .to,
                .activate(
                    expects: record.toExpects, epoch: highest.forced(at: timeOfDay),
                    base: forcedBase ?? lastBlock, force: true, switchID: record.id))
        case .back:
            if !isBegun || hasOtherSwitch(to) { return .end(.refused(why: reason ?? "")) }
            if !isSealed { return seal(to) }
            let why = reason ?? ""
            if isOpen(to) { return end(.closeBack, .to, why) }
            if record.kind == .forced { return .end(.rolledBack(why: why)) }
            return .end(
                .halfway(
                    why: why, states: "\(to.sentence) and sealed; \(record.from) was not asked",
                    remedy: "once it can be asked: prodha failover --rollback"))
        }
    }

    private func deactivate(_ from: RegionFacts, to activity: RegionActivity, step: Step) -> Move {
        send(
            step, .from, .deactivate(activity, expects: from.epoch, epoch: from.epoch.next, switchID: record.id))
    }

    private func restart(_ from: RegionFacts) -> Move {
        send(
            .restart, .from,
            .activate(
                expects: from.epoch, epoch: highest.next, base: nil, force: false, switchID: record.id))
    }

    private func seal(_ to: RegionFacts) -> Move {
        isOpen(to)
            ? send(.seal, .to, .seal(expects: to.epoch, switchID: record.id)) : send(.begin, .to, .begin(record))
    }

    private func end(_ step: Step, _ side: Side, _ summary: String, gapMS: Int64? = nil) -> Move {
        send(step, side, .end(id: record.id, step == .close ? .done : .rolledBack, summary: summary, gapMS: gapMS))
    }

    private func send(_ step: Step, _ side: Side, _ change: SwitchRequest.Change) -> Move {
        .send(request(step, side, change))
    }

    func request(_ step: Step, _ side: Side, _ change: SwitchRequest.Change) -> SwitchRequest {
        SwitchRequest(
            step: step, to: side, region: name(of: side), operation: "\(record.id)/\(step.rawValue)", change: change)
    }

    private func overtaken() -> Move {
        .end(
            .overtaken(
                states: states,
                remedy:
                    "see the history of both; if none is active, activate the right one, R: prodha failover --region R "
                    + "--accept-loss; then close what is still open: prodha failover --rollback"))
    }

    func stuck(_ why: String) -> SwitchEnding {
        if !isBegun { return .refused(why: why) }
        let remedy = "once \(fromIsLost ? record.to : "both") can be asked, \(SwitchEnding.waysOn)"
        return .halfway(why: why, states: states, remedy: remedy)
    }

    /// Describes the last known state of both regions.
    var states: String {
        [(Side.from, from), (.to, to)].map { side, region in
            guard let region else { return "\(name(of: side)) is not known" }
            return region.sentence + (silence[side] == nil ? "" : " as far as is known")
        }
        .joined(separator: ", ")
    }

    func name(of side: Side) -> String { side == .from ? record.from : record.to }

    /// True if a request of this switch may be in a log or in flight.
    private var isBegun: Bool { !wasOpen.isEmpty || hasSent }

    /// True if the switch is closed and both regions were activated since it began, so their states hide its result.
    private var isResultHidden: Bool {
        guard !fromIsLost, let from, let to, !isOpen(from), !isOpen(to) else { return false }
        return progress(of: from) == .restarted && to.activatedEpoch > record.toExpects
    }

    private func isOpen(_ region: RegionFacts) -> Bool { region.openSwitch?.id == record.id }

    /// True if a different switch is open in the region.
    private func hasOtherSwitch(_ region: RegionFacts) -> Bool { region.openSwitch != nil && !isOpen(region) }
}
