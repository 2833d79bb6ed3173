// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Antelope
import Gate
import HTTP
import Keys
import Leadership
import NIOCore
import NIOPosix
import ProducerHA
import Raft

/// The nodeos beside this peer and the gates around it. Passes the group's decisions to them, and their questions to
/// the group. Runs on the node's event loop.
final class NodeosAttachment: NodeosDriverOwner {
    let settings: AttachmentSettings
    let group: any Group
    /// Must be set before `start`.
    weak var observer: (any NodeosObserver)?
    let http: HTTPClient
    let client: NodeosClient
    private let feed: BlockFeedSession
    private let lock: NodeosLock
    let halt: DebugHalt?
    private(set) lazy var driver = NodeosDriver(
        eventLoop: group.eventLoop, client: client, producers: settings.producers, owner: self, now: Clock.now,
        wallClock: Clock.unixMilliseconds)
    private(set) var signatures: SignatureGate?
    private(set) var p2p: P2PGateHandle?
    var signingServer: RemoteServer?

    private var orders = NodeosOrders()
    private var leaseCheck: Scheduled<Void>?
    var drainState = Drain()
    let drainWaiters = Waiters<Void>()
    /// Hand-overs that wait for the next block.
    let nextBlockWaiters = Waiters<Void>()
    var overdue: OverdueBlockWatch
    var lastSigningConnection: UInt64 = 0
    var signingTime = Histogram(bounds: [0.00005, 0.0001, 0.0002, 0.0005, 0.001, 0.002, 0.005, 0.01, 0.05, 0.25])
    var committedIDs = CommittedIDs()
    /// The latest blocks that nodeos reported as its head or as irreversible.
    private(set) var recentBlocks = RecentIDs<BlockID>(limit: PeerReport.mostBlocks)
    var proofs = ProofQueue()
    var proofWaiters = ProofWaiters()
    var publicBlocks = PublicBlockSearch()
    /// When signing failed for the first time since the last success, and for the last time.
    var troubleSeen: (first: Instant, last: Instant)?
    var agreedClock = AgreedClock()
    var votes = VoteWatch()
    var turns = OwnTurns()
    var soleCheck: SoleProducerCheck
    private var unexpectedProducerErrors = OnceAMinute()
    var signedElsewhere = SignedElsewhereWatch()
    var droppedBlocks = DroppedBlockWatch()
    /// What the linked peers last reported of the chain.
    var peerChains: [PeerID: PeerReport.Chain] = [:] {
        didSet { p2p?.setPeerFinalizerKeys(Set(peerChains.values.flatMap(\.finalizerKeys))) }
    }
    var pendingChainReads = 0
    /// When the gate last signed, or else when this process started, in milliseconds since 1970.
    var lastSignedAt = Clock.unixMilliseconds()
    /// Nil unless `nodeos.finalizer` is configured.
    private(set) var finalizerActivation: FinalizerActivation?
    var stampedAhead: BlockID?
    /// The block that the group refused last. It is logged only once, however often it is proposed.
    private var lastRefused: BlockID?

    /// Fails if another process on this machine uses the same nodeos.
    init(_ settings: AttachmentSettings, group: any Group, halt: DebugHalt?) throws {
        self.settings = settings
        self.group = group
        self.halt = halt
        overdue = OverdueBlockWatch(producers: settings.producers)
        lock = try NodeosLock(settings.http)
        http = HTTPClient(eventLoop: group.eventLoop)
        feed = BlockFeedSession(
            eventLoop: group.eventLoop, node: settings.p2pAddress, key: settings.p2pKey,
            wallClock: Clock.unixMilliseconds)
        client = NodeosClient(
            url: settings.http, producerURL: settings.producerHTTP, client: http, feed: feed)
        let signers = settings.signer?.keys.map { [http] in KeySigner($0, client: http) } ?? []
        soleCheck = SoleProducerCheck(ownKeys: Set(signers.flatMap { [$0.publicKey.text, "\($0.publicKey)"] }))
        if settings.signer != nil {
            signatures = SignatureGate(
                eventLoop: group.eventLoop, signers: signers, longestWait: TimeAmount(SigningWait.usualLimit),
                owner: self)
            signatures?.commitWait = CommitWait(longest: SigningWait.usualCommitLimit)
            signatures?.isCommitting = { [unowned self] in isCommitting }
        }
        if let settings = settings.p2p {
            p2p = P2PGateHandle(
                gateLoop: MultiThreadedEventLoopGroup(numberOfThreads: 1).next(), ownerLoop: group.eventLoop,
                settings: settings, key: self.settings.p2pKey, owner: self, logger: group.logger, now: Clock.now,
                wallClock: Clock.unixMilliseconds)
        }
        finalizerActivation = settings.finalizer.map { FinalizerActivation($0, attachment: self) }
    }

    // MARK: - Start and end

    /// Fails if a port is not available.
    func start() -> EventLoopFuture<Void> {
        driver.start()
        follow(Clock.now())
        let started = p2p?.start() ?? group.eventLoop.makeSucceededVoidFuture()
        guard let signer = settings.signer, let signatures else { return started }
        return started.assumeIsolated().flatMap { self.startSigningServer(signer, signatures: signatures) }
            .nonisolated()
    }

    /// Call this when nothing is signed any more. Leaves nodeos paused, if it responds in time.
    func stop() -> EventLoopFuture<Void> {
        leaseCheck?.cancel()
        finalizerActivation = nil
        let loop = group.eventLoop
        return waitUntilPaused(deadline: .now() + .seconds(1)).assumeIsolated().flatMap { [self] in
            driver.stop()
            stopProofs()
            feed.stop()
            return signingServer?.stop() ?? loop.makeSucceededVoidFuture()
        }.flatMap { [self] in p2p?.stop() ?? loop.makeSucceededVoidFuture() }
            .flatMap { [self] in http.close() }.nonisolated()
    }

    private func waitUntilPaused(deadline: NIODeadline) -> EventLoopFuture<Void> {
        guard !driver.isKnownPaused, driver.status.isReachable, NIODeadline.now() < deadline else {
            return group.eventLoop.makeSucceededVoidFuture()
        }
        return group.eventLoop.scheduleTask(in: .milliseconds(10)) {}.futureResult.assumeIsolated()
            .flatMap { self.waitUntilPaused(deadline: deadline) }.nonisolated()
    }

    // MARK: - Decisions of the group

    /// Must be called after anything that may have changed what the group wants.
    func follow(_ now: Instant) {
        let new = reviseOrders(orders)
        if new != orders {
            orders = new
            driver.handle(.orders(new))
        }
        carryOutProofs()
        if orders.mayProduce { readSchedule() }
        checkWhenLeaseEnds(now)
        finalizerActivation?.follow()
    }

    /// Call this once a second.
    func updateAgreedClock(_ now: Instant) {
        agreedClock.update(wall: Clock.unixMilliseconds(), isOff: isClockOff, at: now)
    }

    /// Checks the conditions that no event announces. Call this once a second.
    func runPeriodicTasks(_ now: Instant) {
        readSchedule()
        widenLogIfAllAgree()
        lookForBlocksSignedElsewhere()
        finalizerActivation?.check(now)
        if let unexpectedProducersText, unexpectedProducerErrors.isDue(now) {
            group.announce(.nodeos, unexpectedProducersText, level: .error)
        }
    }

    /// No event announces the end of a lease.
    private func checkWhenLeaseEnds(_ now: Instant) {
        guard leaseCheck == nil, case .held(let rest) = group.replica.raft.lease(at: now) else { return }
        leaseCheck = group.eventLoop.assumeIsolated().scheduleTask(in: .nanoseconds(rest.inNanoseconds + 1_000_000)) {
            [weak self] in
            self?.leaseCheck = nil
            self?.follow(Clock.now())
        }
    }

    /// A block was committed and applied. Must be called in the order of the log.
    func applied(_ bytes: [UInt8], _ block: BlockRef) {
        halt?.at(.committed)
        noteCommitted(block.id)
        do {
            try p2p?.release(bytes, isFirstSender: group.isLeader)
        } catch {
            group.logger.critical("block \(block.number) was committed but cannot be sent: \(error)")
        }
        if let signatures, let signature = (try? FeedBlock(bytes))?.signature {
            if signatures.gave(signature) { observer?.queue?.overtaking.ownBlockCommitted() }
            signatures.committed(signature)
        }
        // The votes that waited for the block follow it.
        carryOutProofs()
        if let halt {
            let sent = p2p?.commandsReceived() ?? group.eventLoop.makeSucceededVoidFuture()
            sent.whenSuccess { halt.at(.released) }
        }
        resumeDrains()
    }

    /// The region continues at this block, which somebody else may have made.
    func appliedBase(_ bytes: [UInt8], _ block: BlockRef) {
        signedElsewhere.logJumped(to: block.number)
        applied(bytes, block)
    }

    /// The state, whose head is `head`, was restored from a snapshot.
    func restored(_ head: Head?) {
        noteRestored()
        if let head, let signature = (try? FeedBlock(head.bytes))?.signature { signatures?.committed(signature) }
    }

    func loadBlock(_ number: UInt32) -> EventLoopFuture<[UInt8]?> { group.committedBlock(number).map { $0?.bytes } }

    func confirmed(_ question: UInt64, head: BlockID?) {
        signatures?.answered(question, head: head, committed: group.replica.state.head?.block.id)
    }

    // MARK: - Proposals

    /// The driver found nodeos's own block on top of the group's head.
    func proposeOwn(_ block: FeedBlock) {
        if let signature = block.signature { signatures?.sawInBlock(signature) }
        // The block came as JSON. It must be identical to the one that nodeos has.
        guard let whole = try? SignedBlock(checking: block.bytes)
        else { return group.logger.error("nodeos's block \(block.number) cannot be read") }
        guard mayPropose(NodeosHeader(whole.header, signature: block.signature)) else { return follow(now) }
        propose(BlockRef(whole.header), block.bytes)
    }

    func propose(_ block: BlockRef, _ bytes: [UInt8]) {
        if let ahead = secondsAhead(block.slot) {
            if stampedAhead != block.id {
                group.logger.error(
                    """
                    nodeos's block \(block.number) is stamped \(ahead) s ahead of this machine's clock and is not proposed: set \
                    nodeos's clock
                    """)
            }
            stampedAhead = block.id
            return
        }
        group.commit(block, bytes: bytes).assumeIsolated().whenSuccess { [unowned self] answer in
            guard case .refused(let refusal) = answer else { return }
            driver.handle(.notCommitted(block.id))
            guard lastRefused != block.id else { return }
            lastRefused = block.id
            let message = "nodeos's block \(block.number) was not committed: \(refusal)"
            // The id of an uncommitted block is not shown.
            group.events.emit(.nodeos, message, ["block_num": .integer(Int64(block.number)), "block_id": .null])
            group.logger.warning("\(message)")
        }
        halt?.at(.proposed)
    }

    /// This gate made the block's signature, and the group has not committed the block yet.
    func gave(_ bytes: [UInt8]) -> Bool {
        guard let signatures else { return true }
        guard let signature = (try? FeedBlock(bytes))?.signature else { return false }
        return signatures.gave(signature)
    }

    // MARK: - Status

    func statusChanged(_ status: NodeosStatus) {
        noteStatus(status)
        if let head = status.head { recentBlocks.insert(head) }
        if let irreversible = status.irreversible { recentBlocks.insert(irreversible) }
        if status.isPortClosed { signatures?.nodeosMayHaveRestarted() }
        if confirmsPause(status) { signatures?.confirmedPaused() }
        if isIdle(status) { signatures?.confirmWhileIdle() }
        carryOutProofs()
        readSchedule()
        lookForDroppedBlock()
        observer?.nodeosChanged(to: status)
    }

    /// Signing failed recently. A peer that does not lead gets no signing requests, so it cannot notice that the
    /// problem is solved. The failure expires after a while.
    func hasSignerTrouble(_ now: Instant) -> Bool {
        guard let trouble = signatures?.trouble, let seen = troubleSeen else { return false }
        let gracePeriod: Duration = trouble == .wrongKey ? .zero : .seconds(1)
        return seen.last - seen.first >= gracePeriod && now - seen.last < .seconds(30)
    }
}
