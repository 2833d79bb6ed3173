// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import Vocabulary

// Updates what `NodeosControl` knows about nodeos when an event arrives.

extension NodeosControl {
    mutating func ordersChanged(_ new: NodeosOrders, _ now: Instant) {
        let old = orders
        orders = new
        if new.mayProduce != old.mayProduce {
            (proposed, unusable) = (nil, nil)
            stuckSince = nil
        }
        if old.isAloneAtBase, !new.isAloneAtBase { unusable = nil }
        if new.committed != old.committed {
            signedAt = nil
            committedChanged()
            noteProgress(headChanged: false, now)
        }
    }

    mutating func sawSigning(_ signing: Signing, _ now: Instant) {
        if signing == .newConnection {
            // nodeos may have been restarted.
            doubtPause()
            if production == .resumed {
                checkDue = now
                infoDue = min(infoDue, now)
            }
            return
        }
        if signing == .signed {
            signedAt = signedAt ?? now
            (mainThreadSeenAt, hasSignedSinceHead) = (now, true)
            hung.reset()
        }
        switch production {
        // nodeos continues to produce: somebody resumed it, or it was restarted.
        case .settling(_, requests: 2..., _), .paused, .unchecked: becomeUnknown()
        case .settling(let until, let requests, let isSlow):
            let isLast = !isSlow && requests == 0
            let next = isLast ? min(until, now + NodeosTiming.afterLastRequest) : now + NodeosTiming.settleTime
            production = .settling(until: next, requests: requests + 1, isSlow: isSlow)
        case .unknown, .resumed: break
        }
    }

    mutating func answered(_ id: CallID, _ answer: NodeosAnswer, _ wallClock: Int64, _ now: Instant) {
        if let sentAt = endInfoCall(id, answer, now) {
            if case .info(let info) = answer { infoReceived(info, id, sentAt, wallClock, now) }
            return
        }
        guard let pendingCall, pendingCall.id == id, case .call(let request) = pendingCall.what else { return }
        self.pendingCall = nil
        if request.isForProducerAPI { hung.reset() }
        switch (request, answer) {
        case (.pause, .done):
            let isSlow =
                now - pendingCall.since > NodeosTiming.slowPause || now - lastFailure <= NodeosTiming.settleTime
                || hasUnansweredPause
            hasUnansweredPause = false
            let until = max(now + NodeosTiming.settleTime, trial?.requestDue ?? now)
            production = .settling(until: until, requests: 0, isSlow: isSlow)
        // Its production stays unknown, so a pause follows.
        case (.resume, .done) where trial != nil: actions.append(.trialResumed)
        case (.resume, .done):
            if production != .resumed { stuckSince = nil }
            production = .resumed
            resumedAt = now
            (isWithoutVotes, feedProblem) = (false, nil)
            checkDue = now + NodeosTiming.checkInterval
            noteProgress(headChanged: false, now)
        case (.isPaused, .isPaused(let isPaused)): productionChecked(isPaused, id, pendingCall.since, now)
        case (.rawBlock, .rawBlock(let block)):
            if proposed?.id != block.id, orders.committed != block.id { sendsBlocksOverP2P = false }
            // A block that has just been signed is no old one. It may follow a producer that has left the schedule.
            let needsParent = producers == .all || orders.isAloneAtBase && signedAt == nil
            let fits = needsParent ? block.previous == orders.committed : ownHead == block.id
            guard fits, orders.mayProduce else {
                setAside(block.id, now)
                break
            }
            proposed = (block.id, now + NodeosTiming.stuckTime)
            actions.append(.propose(block))
        case (.push(let block), .done): pushed(block, now)
        case (.blockID(let number), .blockID(let found)):
            blockIDReceived(number, found, id, pendingCall.since, now)
            // The feed decides whether this call counts as a success.
            return
        default:
            return callFailed(request, .garbage("an answer to another question"), sentAt: pendingCall.since, now)
        }
        succeeded()
    }

    mutating func failed(_ id: CallID, _ failure: NodeosFailure, _ now: Instant) {
        lastFailure = now
        // The answer to the trial's `resume` must not be taken for that to a real one.
        if pendingCall?.what != .call(.resume) || pendingCall?.id == id { endTrial(isComplete: false) }
        if let sentAt = endInfoCall(id, nil, now) {
            let pause = infoBackoff.next()
            let isDead = if case .unreachable = failure { true } else { false }
            silentSince = (silentSince?.at ?? sentAt, isDead)
            if isShortStall(failure, now) {
                infoDue = now
                return
            }
            infoDue = now + max(pause, infoInterval(now))
            unreachable = failure.description
            lostContact()
            return
        }
        guard let pendingCall, pendingCall.id == id, case .call(let request) = pendingCall.what else { return }
        self.pendingCall = nil
        callFailed(request, failure, sentAt: pendingCall.since, now)
    }

    /// A producing nodeos that goes on after a stall asks for a signature before it answers a call. Pausing it would
    /// cost the blocks that it can still make. If it stays silent, the overdue block moves leadership.
    private func isShortStall(_ failure: NodeosFailure, _ now: Instant) -> Bool {
        guard case .late = failure, production == .resumed, orders.mayProduce, let silentSince else { return false }
        return now - silentSince.at < NodeosTiming.unhealthyTime
    }

    private mutating func callFailed(
        _ request: NodeosRequest, _ failure: NodeosFailure, sentAt: Instant, _ now: Instant
    ) {
        problem = "\(request.name): \(failure)"
        var isLate = false
        if request.isForProducerAPI, case .late = failure {
            isLate = true
            // With a backlog, nodeos makes the blocks of a whole turn before it serves a call.
            let isMakingBlocks = mainThreadSeenAt.map { $0 > sentAt } ?? false
            if isMakingBlocks {
                problem = nil
            } else {
                hung.observe(true, at: sentAt)
                problem = "its main thread does not answer (\(request.name)): it hangs, or is writing a snapshot"
            }
        }
        retryLater(now)
        switch request {
        case .pause:
            hasUnansweredPause = true
            becomeUnknown()
        case .resume: becomeUnknown()
        case .isPaused:
            switch production {
            case .settling: becomeUnknown()
            // It is busy with blocks and stays paused: the call used the same connection.
            case .paused where isLate: break
            case .paused: production = .unchecked
            case .unknown, .unchecked, .resumed: break
            }
        case .rawBlock(let id):
            switch failure {
            case .refused, .garbage: setAside(id, now)
            case .unreachable, .late, .noAnswer: break
            }
        case .push(let block):
            switch failure {
            // The block may have arrived.
            case .late, .noAnswer: pushed(block, now)
            case .unreachable, .refused, .garbage: feed = nil
            }
            lostContact()
        case .blockID:
            feed = nil
            lostContact()
        case .info, .header, .headerAt: break
        }
    }

    private mutating func setAside(_ id: BlockID, _ now: Instant) {
        (proposed, unusable) = (nil, (id, now + NodeosTiming.unusableTime))
    }

    /// Handles the response to `isPaused`, which was sent at `since`.
    private mutating func productionChecked(_ isPaused: Bool, _ id: CallID, _ since: Instant, _ now: Instant) {
        checkDue = now + NodeosTiming.checkInterval
        isWithoutVotes = production == .resumed && isPaused && orders.lacksVotes
        switch (production, isPaused) {
        case (.resumed, true) where isWithoutVotes: break
        case (.settling(let until, _, _), true) where now < until: break
        case (.settling, true) where now - since > NodeosTiming.slowPause:
            // nodeos was stalled. Its remaining signing requests are still to come.
            production = .settling(until: now + NodeosTiming.settleTime, requests: 0, isSlow: true)
        case (.settling, true), (.unchecked, true):
            production = .paused
            feed = nil
            // It may have made one more block since the last report.
            pausedBy = id
            infoDue = now
        case (.resumed, true):
            actions.append(.foundPaused)
            becomeUnknown()
        case (.settling, false), (.unchecked, false), (.paused, false): becomeUnknown()
        case (.paused, true), (.resumed, false), (.unknown, _): break
        }
    }

    /// Handles the response to `get_info`, unless a later call has already been answered.
    mutating func infoReceived(
        _ new: NodeosInfo, _ id: CallID, _ sentAt: Instant, _ wallClock: Int64, _ now: Instant
    ) {
        infoBackoff.reset()
        silentSince = nil
        if unreachable != nil {
            clock.reset()
            unreachable = nil
            (callBackoff, nextCallDue) = (NodeosTiming.backoff, now)
        }
        guard id > knownBy else { return }
        let isGuarded = producers == .all || isOurs(new)
        let hasGrown = info.map { $0.head.blockNumber < new.head.blockNumber } ?? false
        // Another producer's time stamp says nothing about this nodeos's clock. Nor does that of a block which it has only
        // fetched: after a forced switch, a resumed nodeos may still catch up on the other region's blocks of 19 s ago.
        let mayHaveMadeHead = production == .resumed && hasSignedSinceHead
        if hasGrown { hasSignedSinceHead = false }
        clock.observe(
            head: isGuarded ? new.headTime : nil, isNewBlock: mayHaveMadeHead && hasGrown && isGuarded,
            wallClock: wallClock, at: now)
        self.wallClock = wallClock
        knownBy = id
        (headAskedAt, headReadAt) = (sentAt, now)
        info = new
        let changed = head != new.head
        head = new.head
        headIsOurs = isOurs(new)
        if changed { headChangedByItself() }
        noteProgress(headChanged: changed, now)
    }

    /// nodeos has the group's block `position` in its chain.
    mutating func foundInChain(_ position: BlockID, by id: CallID, _ sentAt: Instant, _ now: Instant) {
        isForked = false
        feedProblem = nil
        guard id > knownBy, let head, position.blockNumber >= head.blockNumber else { return }
        (self.head, knownBy, headAskedAt, headReadAt) = (position, id, sentAt, now)
        headIsOurs = true
        noteProgress(headChanged: true, now)
    }

    /// While nodeos produces, its head is the group's or soon will be. Blocks of other producers are no progress.
    mutating func noteProgress(headChanged: Bool, _ now: Instant) {
        if isInStep {
            stuckSince = nil
        } else if headChanged && (producers == .all || headIsOurs) || stuckSince == nil {
            stuckSince = now
        }
    }

    /// When a producing nodeos counts as stuck. Nil while it is in step, or has not reported its head since it left step.
    var stuckAt: Instant? { stuckSince.flatMap { headReadAt >= $0 ? $0 + NodeosTiming.stuckTime : nil } }

    /// A call failed, so nodeos may have been restarted and its production state is in doubt.
    private mutating func lostContact() {
        doubtPause()
        if production == .resumed { production = .unknown }
    }

    mutating func becomeUnknown() {
        production = .unknown
        feed = nil
    }

    mutating func retryLater(_ now: Instant) { nextCallDue = now + callBackoff.next() }

    mutating func succeeded() {
        callBackoff.reset()
        problem = nil
    }

    /// Requires nodeos to confirm again that it is paused.
    mutating func doubtPause() { if production == .paused { production = .unchecked } }
}
