// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

// The decisions about the local nodeos and its gates, without I/O, clock or threads. `NodeosAttachment` carries them out
// beside a real nodeos, and the simulator beside a model.
//
// Read in this order: NodeosGuard, GuardEvents, GuardActions, Signing/SignaturePermit, Signing/SignatureGate,
// P2P/P2PGateRule, P2P/P2PVerdicts, P2P/ProofQueue, Control/NodeosControl.

import Antelope
import DequeModule
import Keys
import Leadership
import Raft
import ReplicatedState

/// All that a peer knows and has decided about its nodeos. Like `Replica` it is a value: an event and the facts of the
/// moment go in, and actions come out. Other modules can read it, but change it only by `step` and `judgeIncoming`.
///
/// Its driver carries out the actions in their order, and sends `tick` at `nextWake`. If an action causes another event,
/// the actions of that event come after those that still wait.
package struct NodeosGuard {
    package struct Settings {
        package var producers: GuardedProducers
        package var signingKeys: [PublicKey]
        /// Nil unless `nodeos.finalizer` is configured.
        package var finalizer: FinalizerActivation.Settings?
        /// `nodeos.p2p.local_listen` is set.
        package var nodeosDialsGate: Bool
        /// From the last `Action.remember`.
        package var outsideNodes: [String] = []
        /// From the last `Action.storeTestMark`.
        package var hasTestMark: Bool = false

        package init(
            producers: GuardedProducers, signingKeys: [PublicKey], finalizer: FinalizerActivation.Settings?,
            nodeosDialsGate: Bool = false
        ) {
            (self.producers, self.signingKeys, self.finalizer) = (producers, signingKeys, finalizer)
            self.nodeosDialsGate = nodeosDialsGate
        }
    }

    /// How often the conditions are checked that no event announces.
    private static let routineInterval = Duration.seconds(1)
    private static let firstRoutine = Duration.milliseconds(200)
    /// How long a peer that stops waits for nodeos to confirm its pause.
    private static let longestStop = Duration.seconds(1)

    private enum Phase: Equatable {
        case running
        case stopping(until: Instant)
        case stopped
    }

    package internal(set) var producers: GuardedProducers

    // nodeos.
    var control: NodeosControl
    /// The first one is being processed.
    var controlEvents: Deque<NodeosControl.Event> = []
    var orders = NodeosOrders()
    var overdue: OverdueBlockWatch
    /// Its p2p node id, which it draws at each start.
    var nodeID: String?
    /// The latest blocks that nodeos reported as its head or as irreversible.
    package internal(set) var recentBlocks = RecentIDs<BlockID>(limit: GuardReport.Nodeos.mostBlocks)

    // Signatures and proposals.
    package internal(set) var signer: SignatureGate
    package internal(set) var drain = Drain()
    /// When the gate last signed, or else when this process started, in milliseconds since 1970.
    var lastSignedAt: Int64
    var signatureCount: UInt64 = 0
    /// nodeos may have the block of that signature as its head, uncommitted, and stamped by a wrong clock.
    var mayHaveLastSignedBlock = false
    /// The height of nodeos's highest block after its first pause, by which it has finished any block that was signed
    /// before. An earlier process may have signed the blocks up to there, with any time stamp.
    var firstHeight: UInt32?
    /// nodeos's head, if it was not proposed because of its time stamp. See `isHeadStampedAhead`.
    var stampedAhead: BlockRef?
    /// The block that the group refused last. It is reported only once, however often it is proposed.
    var lastRefused: BlockID?

    // The p2p gate.
    package internal(set) var linksPastGate: LinksPastGate
    /// Ids of committed blocks by height, as far as the log has them.
    var committedIDs = CommittedIDs()
    var lastSharedBlock: SharedBlock?
    var comparison = BranchComparison()
    var proofs = ProofQueue()
    var deferralEndsAt: Instant?
    package internal(set) var publicBlocks = PublicBlockSearch()

    // The chain.
    var agreedClock = AgreedClock()
    var soleCheck: SoleProducerCheck
    var votes = VoteWatch()
    var announced = RecentMaximum<AnnouncedHead>(over: AnnouncedHead.lifetime)
    /// From the last reports of peers whose links have ended. If it were reported on, two peers could keep it alive.
    var announcedToLostPeers = RecentMaximum<AnnouncedHead>(over: AnnouncedHead.lifetime)
    /// The heads of their nodeos.
    var headsOfLostPeers = RecentMaximum<AnnouncedHead>(over: AnnouncedHead.lifetime)
    package internal(set) var elsewhere = BlocksFromElsewhere()
    package internal(set) var outsideNodes: OutsideNodes
    var risingHead = RisingHead()
    var lastTurnSearch = LastTurnSearch.due
    package internal(set) var turns = OwnTurns()
    package internal(set) var finalizer: FinalizerActivation?

    // Results.
    package internal(set) var record = ProductionRecord()
    package internal(set) var productionTest: ProductionTest
    var stalledSync = StalledSync()
    var blockRun = BlockRun()

    // The group.
    /// What the linked peers reported last.
    package internal(set) var peers: [PeerID: GuardReport] = [:]
    var reported = ReportedState()
    package internal(set) var baseSearch = BaseSearch()
    var survivorSearch = SurvivorSearch()
    var headInquiry = HeadInquiry()

    /// No event announces the end of a lease.
    var leaseEndsAt: Instant?
    /// When `tick` is needed, if no other event comes before. Nil once the guard has stopped.
    package private(set) var nextWake: Instant?
    let startedAt: Instant
    private var routineDue: Instant
    private var phase = Phase.running
    var actions: [Action] = []

    package init(_ settings: Settings, _ facts: Facts) {
        producers = settings.producers
        linksPastGate = LinksPastGate(nodeosDialsGate: settings.nodeosDialsGate)
        control = NodeosControl(producers: producers, at: facts.now)
        overdue = OverdueBlockWatch(producers: producers)
        signer = SignatureGate(keys: settings.signingKeys)
        soleCheck = SoleProducerCheck(ownKeys: Self.spellings(of: settings.signingKeys))
        finalizer = settings.finalizer.map(FinalizerActivation.init)
        outsideNodes = OutsideNodes(known: settings.outsideNodes, at: facts.now)
        productionTest = ProductionTest(isMarked: settings.hasTestMark)
        (startedAt, lastSignedAt) = (facts.now, facts.wallClock)
        routineDue = facts.now + Self.firstRoutine
        nextWake = facts.now
        noteHeadOfState(facts)
    }

    package var status: NodeosStatus { control.status }
    /// False as soon as a resume has been sent.
    package var isKnownPaused: Bool { control.isKnownPaused }
    package var hasStopped: Bool { phase == .stopped }

    /// See `NodeosControl.isHealthy`.
    package func isSteady(at now: Instant) -> Bool { control.isHealthy(at: now) }

    private var earliestTask: Instant? {
        var wake = earlier(min(control.nextWake, routineDue), leaseEndsAt)
        wake = earlier(wake, earlier(signer.nextWake, drain.nextWake))
        wake = earlier(wake, proofs.nextWake)
        wake = earlier(wake, earlier(baseSearch.activation?.deadline, baseSearch.resumesAt))
        wake = earlier(wake, earlier(deferralEndsAt, headInquiry.nextWake))
        switch phase {
        case .running: return wake
        case .stopping(let until): return earlier(wake, until)
        case .stopped: return nil
        }
    }

    package mutating func step(_ event: Event, _ facts: Facts) -> [Action] {
        guard phase != .stopped else { return [] }
        switch event {
        case .tick: runDueTasks(facts)
        case .stop: (phase, finalizer) = (.stopping(until: facts.now + Self.longestStop), nil)
        case .group(let event): handle(event, facts)
        case .nodeos(let event): handle(event, facts)
        case .signing(let event): handle(event, facts)
        case .p2p(let event): handle(event, facts)
        case .request(let request): handle(request, facts)
        }
        endDeferralIfDue(facts)
        if followHeadInquiry(facts) { searchForBase(facts) }
        followOtherSigner(facts)
        followReturnCheck(facts)
        storeTestMarkIfChanged(at: facts.now)
        if case .stopping(let until) = phase, isKnownPaused || !status.isReachable || facts.now >= until {
            endActivation(.refused(.notLeader))
            phase = .stopped
            actions.append(.stopped)
        }
        nextWake = earliestTask
        defer { actions = [] }
        return actions
    }

    mutating func tell(_ notice: Notice) { actions.append(.notice(notice)) }

    private mutating func runDueTasks(_ facts: Facts) {
        let isDue = { [now = facts.now] (time: Instant?) in time.map { $0 <= now } ?? false }
        if isDue(leaseEndsAt) {
            leaseEndsAt = nil
            followGroup(facts)
        }
        if isDue(signer.nextWake) { driveSigner(.tick, facts) }
        if isDue(drain.nextWake) { advanceDrain(facts) }
        if isDue(control.nextWake) { driveControl(.tick, facts) }
        if isDue(proofs.nextWake) { advanceProofs(facts) }
        if isDue(baseSearch.activation?.deadline) { giveUpActivation() }
        if isDue(baseSearch.resumesAt) { searchForBase(facts) }
        watchOwnSlots(facts)
        reportChangeOfStalls(at: facts.now)
        if isDue(routineDue) { runRoutine(facts) }
    }

    private mutating func runRoutine(_ facts: Facts) {
        routineDue = facts.now + Self.routineInterval
        searchForSurvivor(facts)
        probeOutsideNodes(facts)
        judgeRivals(facts)
        agreedClock.update(wall: facts.wallClock, isOff: facts.isClockOff, at: facts.now)
        reviewRecord(facts)
        watchCalm(facts)
        watchSync(facts)
        compareBranch(facts)
        searchForBase(facts)
        readSchedule(at: facts.now)
        widenLogIfAllAgree(facts)
        if let id = findBlockSignedElsewhere(facts) { tell(.signedElsewhere(id)) }
        checkFinalizer(facts)
    }
}
