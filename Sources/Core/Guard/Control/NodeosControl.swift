// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import Vocabulary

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
/// A wrong assumption about the feed costs only time. But safety rests on what this type says of a pause: `pausedAt` frees the
/// `SignaturePermit`, and `isKnownPaused` allows a `ChainRead`. Neither may hold before nodeos has confirmed it.
public struct NodeosControl: Sendable {
    public typealias CallID = UInt64

    public enum Signing: Hashable, Sendable {
        case signed, refused, newConnection
    }

    public enum Event: Sendable {
        case tick
        case orders(NodeosOrders)
        /// The signature gate answered a request, or received one on an unexpected connection.
        case signing(Signing)
        /// Read nodeos's head after this moment and report it with this number. If two questions wait, only the later
        /// one counts.
        case confirm(UInt64)
        case beginTrial(ProductionTrial)
        /// nodeos has closed its p2p links: it may have ended.
        case linksLost
        /// nodeos's own block arrived over p2p and was proposed.
        case proposed(BlockID)
        /// The group refused this proposed block, but may accept it later.
        case notCommitted(BlockID)
        /// - wallClock: this machine's time when the response arrived, in milliseconds since 1970.
        case answered(CallID, NodeosAnswer, wallClock: Int64)
        case failed(CallID, NodeosFailure)
        /// The group's block of this height; nil if the log lacks it.
        case loaded(UInt32, FeedBlock?)
    }

    package enum Action: Hashable, Sendable {
        /// Call nodeos. Report the result by the call's deadline, with `answered` or `failed`.
        case call(CallID, NodeosRequest)
        /// Read a block from the group's log. Report it with `loaded` within seconds.
        case load(UInt32)
        /// The result of `confirm`: nodeos's head at some time after that event, or nil.
        case confirmed(UInt64, head: BlockID?)
        /// Propose nodeos's own block, which follows the group's head.
        case propose(FeedBlock)
        case statusChanged(NodeosStatus)
        /// nodeos has confirmed the trial's `resume`.
        case trialResumed
        /// nodeos has paused although it was resumed, and does not lack votes.
        case foundPaused
        /// - isComplete: nodeos has answered every call, and is paused again.
        case trialEnded(isComplete: Bool)
    }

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
    package internal(set) var status = NodeosStatus(condition: .unreachable("not asked yet"))
    /// When `step(.tick)` must be called, if no other event comes before.
    package var nextWake: Instant

    var orders = NodeosOrders()
    var production = Production.unknown
    var trial: ProductionTrial?
    var feed: Feed?
    /// The block that was read from the log last.
    var loaded: FeedBlock?
    /// nodeos's chain has left the group's.
    var isForked = false
    /// The producer of nodeos's head is one of the guarded producers.
    var headIsOurs = false

    // nodeos's latest report. `knownBy` is the call that returned it; results of earlier calls are out of date.
    var info: NodeosInfo?
    var head: BlockID?
    var headAskedAt: Instant
    var headReadAt: Instant
    /// This machine's time when the report arrived, in milliseconds since 1970.
    var wallClock: Int64 = 0
    var knownBy: CallID = 0
    /// Results of calls up to this one do not show nodeos's state after it was paused.
    var pausedBy: CallID = 0
    var unreachable: String?
    /// When the first call since the last response was sent that failed, and whether the port was closed.
    var silentSince: (at: Instant, isDead: Bool)?
    /// The latest signature, until the group's head changes.
    var signedAt: Instant?
    /// nodeos's last own block reached the p2p gate, and did not have to be read over HTTP.
    var sendsBlocksOverP2P = false
    var clock = NodeosClockWatch()

    // The lane of ordered calls.
    var pendingCall: (id: CallID, what: PendingCall, since: Instant)?
    var nextCallDue: Instant
    var callBackoff = NodeosTiming.backoff
    /// When a call of either lane failed last.
    var lastFailure: Instant
    /// A pause was not answered. nodeos may carry it out much later, together with the next one.
    var hasUnansweredPause = false
    var problem: String?
    /// Why blocks cannot be delivered.
    var feedProblem: String?
    var checkDue: Instant
    /// Since when nodeos's head has differed from the group's without progress.
    var stuckSince: Instant?
    /// When the first call was sent that nodeos's main thread has not answered. Since Spring 1.1 another thread answers
    /// `get_info`.
    var hung = HeldSince()
    /// When nodeos last got a signature, for which its main thread asks.
    var mainThreadSeenAt: Instant?
    /// nodeos reports that it is paused although it was told to produce: it waits for finalizers' votes.
    var isWithoutVotes = false
    /// When nodeos last confirmed a `resume`.
    var resumedAt: Instant?
    /// nodeos's own block that was proposed, and when it may be proposed again.
    var proposed: (id: BlockID, again: Instant)?
    /// nodeos's own block that did not fit or could not be read. Until that time, nodeos gets the group's blocks instead.
    var unusable: (id: BlockID, until: Instant)?

    // The lane of `get_info`.
    var infoCall: (id: CallID, sentAt: Instant)?
    var infoDue: Instant
    var infoBackoff = NodeosTiming.backoff
    var stalls = StallDetector()
    var linksLostAt: Instant?
    var confirmCall: (id: CallID, question: UInt64, sentAt: Instant)?
    var confirmWaiting: UInt64?
    var confirmDue: Instant

    /// The gate has signed since nodeos's head last grew.
    var hasSignedSinceHead = false

    var nextCall: CallID = 1
    var unhealthy = HeldSince()
    var actions: [Action] = []

    package init(producers: GuardedProducers = .all, at now: Instant) {
        self.producers = producers
        nextWake = now
        headAskedAt = now
        headReadAt = now
        nextCallDue = now
        lastFailure = now
        checkDue = now
        infoDue = now
        confirmDue = now
        unhealthy.observe(true, at: now)
    }

    package var isKnownPaused: Bool { production == .paused }
    /// nodeos is paused, and its head was read after that.
    var hasHeadOfPause: Bool { isKnownPaused && knownBy > pausedBy }

    /// False if nodeos has been down, hung, behind or on another chain for so long that another peer should lead.
    package func isHealthy(at now: Instant) -> Bool {
        if let hungSince = hung.start, now - hungSince > NodeosTiming.unhealthyTime { return false }
        if silentSince?.isDead == true { return false }
        return unhealthy.start.map { now - $0 <= NodeosTiming.unhealthyTime } ?? true
    }

    package mutating func step(_ event: Event, at now: Instant) -> [Action] {
        actions = []
        switch event {
        case .tick: break
        case .orders(let new): ordersChanged(new, now)
        case .signing(let signing): sawSigning(signing, now)
        case .confirm(let question): confirmWaiting = question
        case .beginTrial(let new): trial = new
        case .linksLost:
            linksLostAt = now
            infoDue = now
        case .proposed(let id):
            proposed = (id, now + NodeosTiming.stuckTime)
            signedAt = nil
            sendsBlocksOverP2P = true
        case .notCommitted(let id):
            if let proposed, proposed.id == id {
                self.proposed?.again = now + NodeosTiming.proposePause
                signedAt = signedAt ?? now
                // nodeos sends a block only once.
                sendsBlocksOverP2P = false
            }
        case .answered(let id, let answer, let wallClock): answered(id, answer, wallClock, now)
        case .failed(let id, let failure): failed(id, failure, now)
        case .loaded(let height, let block):
            guard let pendingCall, pendingCall.what == .load(height) else { break }
            self.pendingCall = nil
            loadEnded(height, block, now)
        }
        nextWake = now + NodeosTiming.maxBackoff
        endTrialIfOver(now)
        // A `resume` ends the pause. The signature gate has to learn before that where the paused nodeos stood.
        if orders.mayProduce, production == .paused { updateStatus(now) }
        sendInfoCalls(now)
        sendNextCall(now)
        updateStatus(now)
        return actions
    }

    // MARK: - Status

    func isWrongChain(_ info: NodeosInfo) -> Bool { orders.chainID.map { $0 != info.chainID } ?? false }

    /// Spring shows blocks that it has not applied, and can stop applying them for good. Those count only for a moment.
    private var plausibleHead: BlockID? {
        guard let head, let applied = info?.head else { return head }
        return Int64(head.blockNumber) - Int64(applied.blockNumber) > ProducerSchedule.turn ? applied : head
    }

    private func condition(_ now: Instant) -> NodeosStatus.Condition {
        if let unreachable { return .unreachable(unreachable) }
        guard let info, let head = plausibleHead else { return status.condition }
        if let why = info.unsupported { return .unsupported(why) }
        if isWrongChain(info) { return .wrongChain(info.chainID) }
        guard let committed = orders.committed, head != committed else { return .well }
        // Another region produces the chain.
        if orders.isStandby, head.blockNumber >= committed.blockNumber { return .well }
        if production == .resumed, stuckSince != nil, stuckAt.map({ now < $0 }) ?? true { return .well }
        switch head == self.head ? standing : nil {
        case .atGroupHead, .followsChain: return .well
        case .behind where !isForked:
            return .behind(by: max(1, committed.blockNumber - min(head.blockNumber, committed.blockNumber)))
        case .behind, .uncommittedHead, .orphanedHead, nil: break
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
        // A trial is no news for the operator, and no reason to pass this peer over as a successor.
        if trial != nil { new.production = .paused }
        new.head = head
        new.reportedHead = info?.head
        new.headTime = info?.headTime
        new.headProducer = info?.headProducer
        new.irreversible = info?.irreversible
        new.earliestBlock = info?.earliestBlock
        new.isPortClosed = silentSince?.isDead == true
        new.chainID = info?.chainID
        new.version = info?.version
        if let head = plausibleHead, let committed = orders.committed {
            new.distance = Int64(committed.blockNumber) - Int64(head.blockNumber)
        }
        new.clockOffset = clock.offset
        new.isWithoutVotes = isWithoutVotes && production == .resumed
        new.problem = isInStep ? problem : feedProblem ?? problem
        let isSound = new.condition == .well && clock.offset == nil
        if hasHeadOfPause, isInStep, hasAppliedAll { new.pausedAt = orders.committed }
        new.isReadyToProduce = isSound && production == .resumed && orders.mayProduce && !isWithoutVotes
        let isHealthy = isSound && (!orders.mayProduce || production == .resumed || orders.committed == nil)
        unhealthy.observe(!isHealthy, at: silentSince?.at ?? now)
        guard new != status else { return }
        status = new
        actions.append(.statusChanged(new))
    }
}
