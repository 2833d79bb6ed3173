// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

extension RegionSwitch {
    /// How far the old region is, from its state alone.
    enum Place { case running, stopped, handedOver, restarted, foreign }

    func place(of region: RegionFacts) -> Place {
        if region.activatedEpoch > record.fromExpects { return .restarted }
        switch region.standing {
        case .active: return .running
        case .standby where region.epoch == Self.after(record.fromExpects): return .stopped
        case .activating where region.epoch == Self.after(Self.after(record.fromExpects)): return .handedOver
        case .standby, .activating, .unknown: return .foreign
        }
    }

    /// What the regions' states ask for. Changes nothing but what can no longer change: that there is no way back.
    mutating func decide() -> Move {
        if isHistory {
            switch said {
            case .done?: return .end(.done(witnessed: false, gapMS: nil, words: "\(record.to) was active"))
            case .rolledBack?: return .end(.rolledBack(why: reason ?? ""))
            default: return overtaken()
            }
        }
        if let to, to.activatedEpoch > record.toExpects, to.standing == .active {
            // By another switch than this one, which stands in no log.
            if wasOpen.isEmpty, !isOpen(to) {
                return isBegun ? overtaken() : .end(.refused(why: "\(to.sentence): somebody else has switched"))
            }
            if !isOver {
                goal = .forward
                isOver = true
                phaseSince = nil
            }
            return settle(to)
        }
        if let from, place(of: from) == .restarted { return settleBack(from) }
        if fromIsLost { return decideAlone() }
        if let to, to.activatedEpoch > record.toExpects { return overtaken() }
        guard let from else { return .wait(.look) }
        if place(of: from) == .running, isTaken(from) {
            return .end(.refused(why: "another switch runs in \(from.name): \(from.openSwitch?.id ?? "")"))
        }
        return goal == .forward ? goForward(from) : goBack(from)
    }

    private func goForward(_ from: RegionFacts) -> Move {
        guard let to else { return .wait(.look) }
        if to.epoch != record.toExpects {
            return .turnBack("\(to.sentence), not \(record.toExpects): somebody else changed it")
        }
        if to.standing != .standby { return .turnBack("\(to.sentence), not standby") }
        if isTaken(to) { return .turnBack("another switch runs in \(to.name): \(to.openSwitch?.id ?? "")") }
        if let theirs = to.head?.blockNum, let ours = from.head?.blockNum, theirs > ours {
            return .turnBack("\(to.name) has block \(theirs), and \(from.name) has \(ours) only")
        }
        switch place(of: from) {
        case .running:
            if from.epoch != record.fromExpects {
                return .turnBack("\(from.sentence), not \(record.fromExpects): somebody else changed it")
            }
            if !isOpen(from) { return send(.begin, .from, .begin(record)) }
            if !isOpen(to) { return send(.begin, .to, .begin(record)) }
            guard silence[.to] == nil, to.chain.isNear else { return .wait(.catchUp) }
            return deactivate(from, to: .standby, step: .stop)
        case .stopped:
            guard isOpen(from) else { return overtaken() }
            guard silence[.to] == nil, from.head.map(to.chain.holds) ?? true else { return .wait(.hold) }
            return deactivate(from, to: .activating, step: .handOver)
        case .handedOver:
            return send(
                .activate, .to,
                .activate(
                    expects: record.toExpects, epoch: Self.after(highest), base: from.head, force: false,
                    switchID: record.id))
        case .restarted, .foreign: return overtaken()
        }
    }

    private func goBack(_ from: RegionFacts) -> Move {
        switch place(of: from) {
        // Not begun; and what is on its way to begin it is refused at another epoch.
        case .running where !isBegun || !isOpen(from) && from.epoch > record.fromExpects:
            return .end(.refused(why: reason ?? ""))
        case .running:
            // Every change names the switch, so that a late one does nothing to the next; so it is begun to be closed.
            return isOpen(from) ? restart(from) : send(.begin, .from, .begin(record))
        case .stopped, .handedOver:
            if !isOpen(from) { return overtaken() }
            if place(of: from) == .stopped { return restart(from) }
            guard let to else { return .wait(.seal) }
            if to.epoch > record.toExpects { return restart(from) }
            return to.standing == .active || isTaken(to) ? overtaken() : seal(to)
        case .restarted, .foreign:
            return overtaken()
        }
    }

    /// The old region is active again, or was since: no request of the way forward to it can be carried out.
    private mutating func settleBack(_ from: RegionFacts) -> Move {
        goal = .back
        guard let to else { return .wait(.closeBack) }
        // What is on its way to the new region is refused from now on, too.
        if isBegun, to.epoch == record.toExpects, to.standing != .active, !isTaken(to) { return seal(to) }
        let why = reason ?? "it was rolled back from elsewhere"
        for (side, region) in [(Side.from, from), (.to, to)] where isOpen(region) { return end(.closeBack, side, why) }
        return .end(isBegun ? .rolledBack(why: why) : .refused(why: "\(from.sentence), and was activated since"))
    }

    /// The new region is active.
    private func settle(_ to: RegionFacts) -> Move {
        if !fromIsLost {
            guard let from else { return .wait(.standDown) }
            switch from.standing {
            // It stops by itself once it hears of the new region, or the new one does.
            case .active: return .wait(.standDown)
            case .activating where isOpen(from):
                return deactivate(from, to: .standby, step: .standDown)
            case .activating, .unknown: return overtaken()
            // As it stood before it handed over; or it never did, and must not now.
            case .standby where place(of: from) == .stopped && isOpen(from):
                return send(.standDown, .from, .seal(expects: from.epoch, switchID: record.id))
            case .standby: break
            }
        }
        let isWitnessed = to.witnessed.map { $0.blockNum > to.base?.blockNum ?? 0 } ?? false
        if isOpen(to), !isWitnessed, !isUnproved, !to.isPaused { return .wait(.prove) }
        let words = isWitnessed ? "\(to.name) produces" : "\(to.name) is active; that it produces was not seen"
        if !fromIsLost, let from, isOpen(from) { return end(.close, .from, words, gapMS: to.gapMS) }
        if isOpen(to) { return end(.close, .to, words, gapMS: to.gapMS) }
        return .end(.done(witnessed: isWitnessed, gapMS: to.gapMS, words: words))
    }

    /// The old region cannot be reached.
    private func decideAlone() -> Move {
        guard let to else { return .wait(.look) }
        // It was active, and is no longer: only the logs are left to be told.
        if to.activatedEpoch > record.toExpects, goal == .forward { return overtaken() }
        // A region that is active must not be stopped by the seal; and what activates it again does no harm.
        let isSealed = to.epoch > record.toExpects || to.standing == .active
        switch goal {
        case .forward:
            if to.standing == .active { return .turnBack("\(to.sentence) already") }
            if isSealed { return .turnBack("\(to.sentence), not \(record.toExpects): somebody else changed it") }
            if isTaken(to) { return .turnBack("another switch runs in \(to.name): \(to.openSwitch?.id ?? "")") }
            if !isOpen(to) { return send(.begin, .to, .begin(record)) }
            return send(
                .activate, .to,
                .activate(
                    expects: record.toExpects, epoch: Limits.forcedEpoch(above: highest),
                    base: forcedBase ?? lastBlock, force: true, switchID: record.id))
        case .back:
            if !isBegun || isTaken(to) { return .end(.refused(why: reason ?? "")) }
            if !isSealed { return seal(to) }
            let why = reason ?? ""
            if isOpen(to) { return end(.closeBack, .to, why) }
            if record.kind == .forced { return .end(.rolledBack(why: why)) }
            return .end(
                .halfway(
                    why: why, stands: "\(to.sentence) and sealed; \(record.from) was not asked",
                    todo: "once it can be asked: failover --rollback"))
        }
    }

    private func deactivate(_ from: RegionFacts, to activity: RegionActivity, step: Step) -> Move {
        send(
            step, .from, .deactivate(activity, expects: from.epoch, epoch: Self.after(from.epoch), switchID: record.id))
    }

    private func restart(_ from: RegionFacts) -> Move {
        send(
            .restart, .from,
            .activate(
                expects: from.epoch, epoch: Self.after(highest), base: nil, force: false, switchID: record.id))
    }

    private func seal(_ to: RegionFacts) -> Move {
        isOpen(to)
            ? send(.seal, .to, .seal(expects: to.epoch, switchID: record.id)) : send(.begin, .to, .begin(record))
    }

    private func end(_ step: Step, _ side: Side, _ words: String, gapMS: Int64? = nil) -> Move {
        send(step, side, .end(id: record.id, step == .close ? .done : .rolledBack, words: words, gapMS: gapMS))
    }

    private func send(_ step: Step, _ side: Side, _ change: SwitchRequest.Change) -> Move {
        .send(
            SwitchRequest(
                step: step, to: side, region: name(of: side), operation: "\(record.id)/\(step.rawValue)",
                change: change))
    }

    private func overtaken() -> Move {
        .end(
            .overtaken(
                stands: stands,
                todo:
                    "see the history of both; if none is active: failover --region R --accept-loss activates the right "
                    + "one, R; then failover --rollback closes what is still open"))
    }

    func stuck(_ why: String) -> Ending {
        if !isBegun { return .refused(why: why) }
        let todo =
            if fromIsLost { "once \(record.to) can be asked: failover --resume or --rollback" } else {
                "once both can be asked: failover --resume or --rollback, from anywhere"
            }
        return .halfway(why: why, stands: stands, todo: todo)
    }

    /// What is known of both regions.
    var stands: String {
        [(Side.from, from), (.to, to)].map { side, region in
            guard let region else { return "\(name(of: side)) is not known" }
            return region.sentence + (silence[side] == nil ? "" : " as far as is known")
        }
        .joined(separator: ", ")
    }

    func name(of side: Side) -> String { side == .from ? record.from : record.to }

    /// Something of this switch may be in a log, or on its way there.
    private var isBegun: Bool { !wasOpen.isEmpty || hasSent }

    /// It is ended, and both regions were activated since it began: how it ended is not to be seen in them.
    private var isHistory: Bool {
        guard !fromIsLost, let from, let to, !isOpen(from), !isOpen(to) else { return false }
        return place(of: from) == .restarted && to.activatedEpoch > record.toExpects
    }

    private func isOpen(_ region: RegionFacts) -> Bool { region.openSwitch?.id == record.id }

    /// Another switch runs there.
    private func isTaken(_ region: RegionFacts) -> Bool { region.openSwitch != nil && !isOpen(region) }

    /// Stays the same at the top, where the region refuses it.
    static func after(_ epoch: UInt64) -> UInt64 { epoch == .max ? epoch : epoch + 1 }
}
