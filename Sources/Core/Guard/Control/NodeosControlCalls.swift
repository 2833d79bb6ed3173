// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import Vocabulary

// Decides which call `NodeosControl` makes next in each of its two lanes.

extension NodeosControl {
    // MARK: - Calls of get_info

    /// Ends the `get_info` call with this number, and returns when it was sent; nil if there is none.
    mutating func endInfoCall(_ id: CallID, _ answer: NodeosAnswer?, _ now: Instant) -> Instant? {
        if let call = confirmCall, call.id == id {
            confirmCall = nil
            var head: BlockID?
            if case .info(let info) = answer, !isWrongChain(info) { head = headForConfirmation(info) }
            actions.append(.confirmed(call.question, head: head))
            return call.sentAt
        }
        guard let call = infoCall, call.id == id else { return nil }
        infoCall = nil
        stalls.callEnded(sentAt: call.sentAt, at: now)
        infoDue = call.sentAt + infoInterval(now)
        return call.sentAt
    }

    func infoInterval(_ now: Instant) -> Duration {
        if let linksLostAt, now - linksLostAt < NodeosTiming.dyingTime { return NodeosTiming.dyingInterval }
        return NodeosTiming.infoInterval
    }

    mutating func sendInfoCalls(_ now: Instant) {
        if let question = confirmWaiting, confirmCall == nil, isDue(confirmDue, now) {
            confirmWaiting = nil
            confirmDue = now + NodeosTiming.confirmInterval
            confirmCall = (call(.info), question, now)
        }
        if infoCall == nil, isDue(infoDue, now) { infoCall = (call(.info), now) }
        if let infoCall, now < infoCall.sentAt + StallDetector.shortest {
            wake(at: infoCall.sentAt + StallDetector.shortest)
        }
    }

    // MARK: - Ordered calls

    mutating func sendNextCall(_ now: Instant) {
        guard pendingCall == nil, isDue(nextCallDue, now), let next = nextPendingCall(now) else { return }
        switch next {
        case .call(let request):
            if request == .resume, orders.mayProduce { endTrial(isComplete: false) }
            // From now on nodeos may produce.
            if request == .resume, production != .resumed { production = .unknown }
            pendingCall = (call(request), next, now)
        case .load(let height):
            pendingCall = (0, next, now)
            actions.append(.load(height))
        }
    }

    /// A producing nodeos is left alone unless it must stop or is stuck. Otherwise, if this peer may produce, nodeos is
    /// resumed once it has the group's head, or its own block is read to be proposed. In all other cases it is paused
    /// and then receives the blocks that it lacks.
    private mutating func nextPendingCall(_ now: Instant) -> PendingCall? {
        if let info, isWrongChain(info) || info.unsupported != nil { return nil }
        if info == nil, unreachable == nil { return nil }
        if let resume = nextTrialCall() { return resume }
        if production == .resumed {
            guard orders.mayProduce else { return .call(.pause) }
            if let own = fetchOwnBlock(now) { return own }
            guard let stuckAt, isDue(stuckAt, now) else { return checkProduction(now) }
            becomeUnknown()
        }
        if orders.mayProduce, unreachable == nil, clock.offset == nil {
            if isInStep {
                if hasAppliedHead, now - headAskedAt <= NodeosTiming.freshHead { return .call(.resume) }
                refreshInfo(now)
                return nil
            }
            if let head = proposableHead(now) {
                guard let proposed, proposed.id == head else { return .call(.rawBlock(head)) }
                return isDue(proposed.again, now) ? .call(.rawBlock(head)) : nil
            }
        }
        switch production {
        case .unknown, .resumed: return .call(.pause)
        case .settling(let until, _, _):
            if isDue(until, now) { return .call(.isPaused) }
            return trial?.takesBlocks == true ? nextFeedCall(now) : nil
        case .unchecked: return .call(.isPaused)
        case .paused:
            guard unreachable == nil else { return nil }
            guard knownBy > pausedBy else {
                refreshInfo(now)
                return nil
            }
            return nextFeedCall(now) ?? checkProduction(now)
        }
    }

    func proposableHead(_ now: Instant) -> BlockID? {
        ownHead.flatMap { head in unusable.map { $0.id == head && now < $0.until } == true ? nil : head }
    }

    /// Reads a signed block over HTTP if it has not arrived over p2p in time: there may be no link.
    private mutating func fetchOwnBlock(_ now: Instant) -> PendingCall? {
        guard let signedAt else { return nil }
        let due = signedAt + (sendsBlocksOverP2P ? NodeosTiming.ownBlockTimeWithLink : NodeosTiming.ownBlockTime)
        guard isDue(due, now) else { return nil }
        guard let head = proposableHead(now), proposed.map({ $0.id != head || now >= $0.again }) ?? true else {
            if headAskedAt < due || now - headAskedAt >= NodeosTiming.confirmInterval, infoCall == nil {
                infoCall = (call(.info), now)
            }
            wake(at: now + NodeosTiming.confirmInterval)
            return nil
        }
        return .call(.rawBlock(head))
    }

    private mutating func checkProduction(_ now: Instant) -> PendingCall? {
        guard isDue(checkDue, now) else { return nil }
        // Spring stops producing 6 s after its producer's last vote, or after the last `resume`.
        let renews = production == .resumed && orders.lacksOnlyOwnVotes
        if renews, let resumedAt, now - resumedAt >= NodeosTiming.renewResume { return .call(.resume) }
        return .call(.isPaused)
    }

    /// Calls `get_info` now instead of later.
    private mutating func refreshInfo(_ now: Instant) {
        if infoCall == nil, isDue(headAskedAt + NodeosTiming.firstVerifyWait.length, now) {
            infoCall = (call(.info), now)
        }
    }

    private mutating func call(_ request: NodeosRequest) -> CallID {
        defer { nextCall += 1 }
        actions.append(.call(nextCall, request))
        return nextCall
    }

    /// Returns whether `time` has come, and otherwise asks for a tick at that time.
    mutating func isDue(_ time: Instant, _ now: Instant) -> Bool {
        if now < time { wake(at: time) }
        return now >= time
    }

    private mutating func wake(at instant: Instant) { nextWake = min(nextWake, instant) }
}
