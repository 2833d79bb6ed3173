// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft

/// Brings the local nodeos into the state that the group wants: paused and supplied with the committed blocks, or
/// producing on top of them. Like `RaftCore` it is a value without clock or I/O: events and the time go in, actions
/// come out.
///
/// It has two lanes. One carries calls whose order matters, one at a time. The other carries `get_info`, which may be
/// called at any time. A call that hangs delays only its own lane, until its deadline.
///
/// It relies on measurements of nodeos (Leap 4, Spring 1.2):
/// - If nodeos receives a block while it produces or finishes a block, Leap drops it, and Spring applies it after the
///   next pause. Neither reports this. So blocks are sent only while nodeos is known to be paused, one at a time, and
///   nodeos's id at that height shows whether it accepted the block.
/// - After a pause was confirmed, nodeos may send one more signing request: see `NodeosTiming.settleTime`.
/// - A block beside nodeos's own head becomes visible only when its child has arrived, too.
///
/// None of this is needed for safety, which the signature gate ensures. A wrong assumption here costs time.
public struct NodeosControl: Sendable {
    enum Production: Hashable {
        /// nodeos may be producing.
        case unknown
        /// nodeos confirmed a pause. It is paused if it still says so after `until`. `requests`: signing requests since
        /// the pause.
        case settling(until: Instant, requests: Int, isSlow: Bool)
        /// nodeos was paused, but may have been restarted since.
        case unchecked
        case paused
        case resumed
    }

    enum PendingCall: Hashable {
        case call(NodeosRequest)
        case load(UInt32)
    }

    let producers: GuardedProducers
    private(set) var status = NodeosStatus(condition: .unreachable("not asked yet"))
    /// When `step(.tick)` must be called, if no other event comes before.
    private(set) var nextWake: Instant

    var orders = NodeosOrders()
    var production = Production.unknown
    var feed: Feed?
    /// The block that was read from the log last.
    var loaded: FeedBlock?
    /// nodeos's chain has left the group's.
    var isForked = false
    /// Only with several producers: see `Membership`.
    var membership: Membership?
    /// The producer of nodeos's head is one of the guarded producers.
    var headIsOurs = false

    // nodeos's latest report. `knownBy` is the call that returned it; results of earlier calls are out of date.
    var info: NodeosInfo?
    var head: BlockID?
    var headAskedAt: Instant
    private var knownBy: CallID = 0
    /// Results of calls up to this one do not show nodeos's state after it was paused.
    private var pausedBy: CallID = 0
    private var unreachable: String?
    /// When the first call since the last response was sent that failed, and whether the port was closed.
    private var silentSince: (at: Instant, isDead: Bool)?
    /// When the group's head changed, or nodeos was resumed.
    private var progressAt: Instant
    /// The latest signature, until the group's head changes.
    private var signedAt: Instant?
    private var clock = NodeosClockWatch()

    // The lane of ordered calls.
    private var pendingCall: (id: CallID, what: PendingCall, since: Instant)?
    private var nextCallDue: Instant
    private var failures = 0
    /// When a call of either lane failed last.
    private var lastFailure: Instant
    /// A pause was not answered. nodeos may carry it out much later, together with the next one.
    private var hasUnansweredPause = false
    private var problem: String?
    /// Why blocks cannot be delivered.
    var feedProblem: String?
    private var checkDue: Instant
    /// Since when nodeos's head has differed from the group's without progress.
    private var stuckSince: Instant?
    /// When the first call was sent that nodeos's main thread has not answered. Since Spring 1.1 another thread answers
    /// `get_info`.
    private var hungSince: Instant?
    /// nodeos reports that it is paused although it was told to produce: it waits for finalizers' votes.
    private var isWithoutVotes = false
    /// nodeos's own block that was proposed, and when it may be proposed again; nil: never.
    private var proposed: (id: BlockID, again: Instant?)?

    // The lane of `get_info`.
    private var infoCall: (id: CallID, sentAt: Instant)?
    private var infoDue: Instant
    private var infoFailures = 0
    private var linksLostAt: Instant?
    private var confirmCall: (id: CallID, question: UInt64, sentAt: Instant)?
    private var confirmWaiting: UInt64?
    private var confirmDue: Instant

    private var nextCall: CallID = 1
    private var unwellSince: Instant?
    private var actions: [Action] = []

    init(producers: GuardedProducers = .all, at now: Instant) {
        self.producers = producers
        (nextWake, headAskedAt, nextCallDue, lastFailure) = (now, now, now, now)
        (checkDue, infoDue, confirmDue, progressAt) = (now, now, now, now)
        unwellSince = now
    }

    var isKnownPaused: Bool { production == .paused }

    /// False if nodeos has been down, hung, behind or on another chain for so long that another peer should lead.
    func isWell(at now: Instant) -> Bool {
        // nodeos should produce all blocks of the chain, but there is no new one, whatever the reason.
        if producers == .all, production == .resumed, orders.mayProduce, now - progressAt > NodeosTiming.idleTime {
            return false
        }
        if let hungSince, now - hungSince > NodeosTiming.unwellTime { return false }
        if silentSince?.isDead == true { return false }
        return unwellSince.map { now - $0 <= NodeosTiming.unwellTime } ?? true
    }

    mutating func step(_ event: Event, at now: Instant) -> [Action] {
        actions = []
        switch event {
        case .tick: break
        case .orders(let new): ordersChanged(new, now)
        case .signing(let signing): sawSigning(signing, now)
        case .confirm(let question): confirmWaiting = question
        case .linksLost:
            linksLostAt = now
            infoDue = now
        case .notCommitted(let id):
            if let proposed, proposed.id == id, proposed.again != nil {
                self.proposed?.again = now + NodeosTiming.proposePause
            }
        case .answered(let id, let answer, let wallClock): answered(id, answer, wallClock, now)
        case .failed(let id, let failure): failed(id, failure, now)
        case .loaded(let height, let block):
            guard let pendingCall, pendingCall.what == .load(height) else { break }
            self.pendingCall = nil
            loadEnded(height, block, now)
        }
        nextWake = now + NodeosTiming.maxBackoff
        sendInfoCalls(now)
        sendNextCall(now)
        updateStatus(now)
        return actions
    }

    // MARK: - Events

    private mutating func ordersChanged(_ new: NodeosOrders, _ now: Instant) {
        let old = orders
        orders = new
        if new.mayProduce != old.mayProduce {
            proposed = nil
            stuckSince = nil
        }
        if new.committed != old.committed {
            signedAt = nil
            progressAt = now
            committedChanged()
            noteProgress(headChanged: false, now)
        }
    }

    private mutating func sawSigning(_ signing: Signing, _ now: Instant) {
        if signing == .newConnection {
            // nodeos may have been restarted.
            doubtPause()
            if production == .resumed {
                checkDue = now
                infoDue = min(infoDue, now)
            }
            return
        }
        if signing == .signed { signedAt = signedAt ?? now }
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

    private mutating func answered(_ id: CallID, _ answer: NodeosAnswer, _ wallClock: Int64, _ now: Instant) {
        if let sentAt = endInfoCall(id, answer, now) {
            if case .info(let info) = answer { infoReceived(info, id, sentAt, wallClock, now) }
            return
        }
        guard let pendingCall, pendingCall.id == id, case .call(let request) = pendingCall.what else { return }
        self.pendingCall = nil
        if request.isForProducerAPI { hungSince = nil }
        switch (request, answer) {
        case (.pause, .done):
            let isSlow =
                now - pendingCall.since > NodeosTiming.slowPause || now - lastFailure <= NodeosTiming.settleTime
                || hasUnansweredPause
            hasUnansweredPause = false
            production = .settling(until: now + NodeosTiming.settleTime, requests: 0, isSlow: isSlow)
        case (.resume, .done):
            production = .resumed
            progressAt = now
            checkDue = now + NodeosTiming.checkInterval
            stuckSince = nil
            noteProgress(headChanged: false, now)
        case (.isPaused, .isPaused(let isPaused)): productionChecked(isPaused, id, pendingCall.since, now)
        case (.rawBlock, .rawBlock(let block)):
            let fits = producers == .all ? block.previous == orders.committed : ownHead == block.id
            guard fits, orders.mayProduce else {
                proposed = (block.id, nil)
                break
            }
            proposed = (block.id, now + NodeosTiming.stuckTime)
            actions.append(.propose(block))
        case (.push(let block), .done): pushed(block, now)
        case (.blockID(let number), .blockID(let found)):
            membershipReceived(number, found, now)
            blockIDReceived(number, found, id, pendingCall.since, now)
            // The feed decides whether this call counts as a success.
            return
        default:
            return callFailed(request, .garbage("an answer to another question"), sentAt: pendingCall.since, now)
        }
        succeeded()
    }

    private mutating func failed(_ id: CallID, _ failure: NodeosFailure, _ now: Instant) {
        lastFailure = now
        if let sentAt = endInfoCall(id, nil, now) {
            infoFailures += 1
            let isDead = if case .unreachable = failure { true } else { false }
            silentSince = (silentSince?.at ?? sentAt, isDead)
            infoDue = now + max(NodeosTiming.backoff(infoFailures), infoInterval(now))
            unreachable = failure.description + restartHint(failure)
            lostContact()
            return
        }
        guard let pendingCall, pendingCall.id == id, case .call(let request) = pendingCall.what else { return }
        self.pendingCall = nil
        callFailed(request, failure, sentAt: pendingCall.since, now)
    }

    /// A nodeos that was killed refuses to start again, and only its log says why.
    private func restartHint(_ failure: NodeosFailure) -> String {
        guard case .unreachable = failure, info != nil else { return "" }
        return """
            . It ran before: if it does not start and its log says "database dirty flag set", it was killed; start it \
            once with --replay-blockchain, or from a snapshot
            """
    }

    private mutating func callFailed(
        _ request: NodeosRequest, _ failure: NodeosFailure, sentAt: Instant, _ now: Instant
    ) {
        problem = "\(request.name): \(failure)"
        var isLate = false
        if request.isForProducerAPI, case .late = failure {
            isLate = true
            hungSince = hungSince ?? sentAt
            problem = "its main thread does not answer (\(request.name)): it hangs, or is writing a snapshot"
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
            case .refused, .garbage: proposed = (id, nil)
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
        case .info, .previous: break
        }
    }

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
        case (.resumed, true), (.settling, false), (.unchecked, false), (.paused, false): becomeUnknown()
        case (.paused, true), (.resumed, false), (.unknown, _): break
        }
    }

    private mutating func infoReceived(
        _ new: NodeosInfo, _ id: CallID, _ sentAt: Instant, _ wallClock: Int64, _ now: Instant
    ) {
        infoFailures = 0
        silentSince = nil
        if unreachable != nil {
            clock.reset()
            unreachable = nil
            (failures, nextCallDue) = (0, now)
        }
        guard id > knownBy else { return }
        let isNewBlock =
            production == .resumed && info.map { $0.head.blockNumber < new.head.blockNumber } ?? false
            && (producers == .all || isOurs(new))
        clock.observe(head: new.headTime, isNewBlock: isNewBlock, wallClock: wallClock, at: now)
        knownBy = id
        headAskedAt = sentAt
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
        (self.head, knownBy, headAskedAt) = (position, id, sentAt)
        headIsOurs = true
        noteProgress(headChanged: true, now)
    }

    /// While nodeos produces, its head is the group's or soon will be. With several producers it continues anyway.
    mutating func noteProgress(headChanged: Bool, _ now: Instant) {
        if isInStep {
            stuckSince = nil
        } else if headChanged && producers == .all || stuckSince == nil {
            stuckSince = now
        }
    }

    private mutating func lostContact() {
        switch production {
        case .paused: production = .unchecked
        case .resumed: production = .unknown
        case .unknown, .settling, .unchecked: break
        }
    }

    private mutating func becomeUnknown() {
        production = .unknown
        feed = nil
    }

    mutating func retryLater(_ now: Instant) {
        failures += 1
        nextCallDue = now + NodeosTiming.backoff(failures)
    }

    mutating func succeeded() {
        failures = 0
        problem = nil
    }

    /// Requires nodeos to confirm again that it is paused.
    mutating func doubtPause() { if production == .paused { production = .unchecked } }

    // MARK: - Calls of get_info

    /// Ends the `get_info` call with this number, and returns when it was sent; nil if there is none.
    private mutating func endInfoCall(_ id: CallID, _ answer: NodeosAnswer?, _ now: Instant) -> Instant? {
        if let call = confirmCall, call.id == id {
            confirmCall = nil
            var head: BlockID?
            if case .info(let info) = answer, !isWrongChain(info) { head = headForConfirmation(info) }
            actions.append(.confirmed(call.question, head: head))
            return call.sentAt
        }
        guard let call = infoCall, call.id == id else { return nil }
        infoCall = nil
        infoDue = call.sentAt + infoInterval(now)
        return call.sentAt
    }

    private func infoInterval(_ now: Instant) -> Duration {
        if let linksLostAt, now - linksLostAt < NodeosTiming.dyingTime { return NodeosTiming.dyingInterval }
        return NodeosTiming.infoInterval
    }

    private mutating func sendInfoCalls(_ now: Instant) {
        if let question = confirmWaiting, confirmCall == nil, isDue(confirmDue, now) {
            confirmWaiting = nil
            confirmDue = now + NodeosTiming.confirmInterval
            confirmCall = (call(.info), question, now)
        }
        if infoCall == nil, isDue(infoDue, now) { infoCall = (call(.info), now) }
    }

    // MARK: - Ordered calls

    private mutating func sendNextCall(_ now: Instant) {
        guard pendingCall == nil, isDue(nextCallDue, now), let next = nextPendingCall(now) else { return }
        switch next {
        case .call(let request):
            // From now on nodeos may produce.
            if request == .resume { production = .unknown }
            pendingCall = (call(request), next, now)
        case .load(let height):
            pendingCall = (0, next, now)
            actions.append(.load(height))
        }
    }

    private mutating func nextPendingCall(_ now: Instant) -> PendingCall? {
        if let info, isWrongChain(info) || info.unsupported != nil { return nil }
        if info == nil, unreachable == nil { return nil }
        if unreachable == nil, let question = membershipRequest() { return .call(question) }
        if production == .resumed {
            guard orders.mayProduce else { return .call(.pause) }
            if let own = fetchOwnBlock(now) { return own }
            guard let stuckSince, isDue(stuckSince + NodeosTiming.stuckTime, now) else { return checkProduction(now) }
            becomeUnknown()
        }
        if orders.mayProduce, unreachable == nil, clock.offset == nil {
            if isInStep, !orders.lacksVotes {
                if now - headAskedAt <= NodeosTiming.freshHead { return .call(.resume) }
                refreshInfo(now)
                return nil
            }
            if let head = ownHead {
                guard let proposed, proposed.id == head else { return .call(.rawBlock(head)) }
                if let again = proposed.again {
                    return isDue(again, now) ? .call(.rawBlock(head)) : nil
                }
            }
        }
        switch production {
        case .unknown, .resumed: return .call(.pause)
        case .settling(let until, _, _):
            return isDue(until, now) ? .call(.isPaused) : nil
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

    /// Reads a signed block over HTTP if it has not arrived over p2p in time: there may be no link.
    private mutating func fetchOwnBlock(_ now: Instant) -> PendingCall? {
        guard let signedAt else { return nil }
        let due = signedAt + NodeosTiming.ownBlockTime
        guard isDue(due, now) else { return nil }
        guard let head = ownHead, proposed.map({ $0.id != head || $0.again.map { now >= $0 } ?? false }) ?? true
        else {
            if headAskedAt < due || now - headAskedAt >= NodeosTiming.confirmInterval, infoCall == nil {
                infoCall = (call(.info), now)
            }
            wake(at: now + NodeosTiming.confirmInterval)
            return nil
        }
        return .call(.rawBlock(head))
    }

    private mutating func checkProduction(_ now: Instant) -> PendingCall? {
        isDue(checkDue, now) ? .call(.isPaused) : nil
    }

    /// Calls `get_info` now instead of later.
    private mutating func refreshInfo(_ now: Instant) {
        if infoCall == nil, isDue(headAskedAt + NodeosTiming.firstVerifyWait, now) { infoCall = (call(.info), now) }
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

    // MARK: - Status

    private func isWrongChain(_ info: NodeosInfo) -> Bool { orders.chainID.map { $0 != info.chainID } ?? false }

    private func condition(_ now: Instant) -> NodeosStatus.Condition {
        if let unreachable { return .unreachable(unreachable) }
        guard let info, let head else { return status.condition }
        if let why = info.unsupported { return .unsupported(why) }
        if isWrongChain(info) { return .wrongChain(info.chainID) }
        guard let committed = orders.committed, head != committed else { return .well }
        // Another region produces the chain.
        if orders.isStandby, head.blockNumber >= committed.blockNumber { return .well }
        if production == .resumed, let stuckSince, now - stuckSince < NodeosTiming.stuckTime { return .well }
        if case .only = producers {
            if isInStep { return .well }
            // Keep the last status until the new one is known.
            if !headIsOurs, head.blockNumber >= committed.blockNumber, membership?.committed != committed {
                return status.condition
            }
        }
        if isForked || head.blockNumber >= committed.blockNumber { return .diverged(head) }
        return .behind(by: committed.blockNumber - head.blockNumber)
    }

    private mutating func updateStatus(_ now: Instant) {
        var new = NodeosStatus(condition: condition(now))
        switch production {
        case .unknown: new.production = .unknown
        case .settling, .unchecked: new.production = .pausing
        case .paused: new.production = .paused
        case .resumed: new.production = .resumed
        }
        new.head = head
        new.headTime = info?.headTime
        new.irreversible = info?.irreversible
        new.chainID = info?.chainID
        if let head, let committed = orders.committed {
            new.distance = Int64(committed.blockNumber) - Int64(head.blockNumber)
        }
        new.clockOffset = clock.offset
        new.isWithoutVotes = isWithoutVotes && production == .resumed || orders.lacksVotes && production == .paused
        if case .only = producers, isInStep, membership?.answer == .dropped, let committed = orders.committed {
            problem = "the chain has gone on without the group's block \(committed.blockNumber), \(committed.hex)"
        }
        new.problem = isInStep ? problem : feedProblem ?? problem
        let isSound = new.condition == .well && clock.offset == nil
        if production == .paused, knownBy > pausedBy, isInStep { new.pausedAt = orders.committed }
        new.isReadyToProduce = isSound && production == .resumed && orders.mayProduce && !isWithoutVotes
        let isWell = isSound && (!orders.mayProduce || production == .resumed || orders.committed == nil)
        unwellSince = isWell ? nil : unwellSince ?? silentSince?.at ?? now
        guard new != status else { return }
        status = new
        actions.append(.statusChanged(new))
    }
}
