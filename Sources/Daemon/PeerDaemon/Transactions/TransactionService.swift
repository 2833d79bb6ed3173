// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Configuration
import Gate
import Guard
import HTTP
import Logging
import NIOCore
import Networking
import Queue
import Raft
import ReplicatedState
import Transactions
import Transport

/// Executes the decisions of `TransactionTracker`: calls to the leader's nodeos, responses and one timer. Runs on the
/// node's event loop.
final class TransactionService {
    typealias Outcome = TransactionTracker.Outcome
    typealias Answer = TransactionTracker.Answer

    let group: any Group
    private let attachment: NodeosAttachment?
    private(set) var tracker = TransactionTracker()
    /// From the client's request to the commit.
    private(set) var commitTime = Histogram.ofTransactions
    private let http: HTTPClient
    let executor: TransactionExecutor
    private var clients: [TransactionTracker.Ticket: (promise: EventLoopPromise<Answer>, origin: ClientOrigin)] = [:]
    /// One block can finish thousands of transactions, and each response copies a trace.
    private let answers: Lane
    private var nextTicket: TransactionTracker.Ticket = 1
    private var leader: TransactionTracker.Leader?

    private let events = EventQueue<TransactionTracker.Event>()
    private var applied = AppliedBlocks(awaitsFinality: false)
    /// Transactions for which the parser had no room.
    private(set) var unparsedCount: UInt64 = 0
    /// A weak reference would slow down each use of this object.
    private lazy var timer: WakeTimer = WakeTimer(on: group.eventLoop) { [unowned self] in handle(.tick) }
    private(set) var isStopped = false
    /// The index is being read from the log.
    var isLoading = false
    /// nil if no message queue is configured.
    private(set) var queue: QueueService?
    /// Counts gaps. After one, blocks that are being read from the log are out of date.
    private(set) var gapCount: UInt64 = 0
    private var overloads = OnceAMinute()
    /// Only on a chain with several producers, and with a nodeos.
    private var follower: ChainFollower?
    /// Nil without a nodeos.
    private(set) lazy var blocks = attachment.map { BlockFetcher($0, http: http) }
    /// The first one is under way. The queue's size bounds them.
    var searches: [(transaction: UnpackedTransaction, done: () -> Void)] = []
    var searchBackOff = SearchBackOff()

    init(_ group: any Group, attachment: NodeosAttachment?, queue settings: QueueSettings?, beacon: RegionBeacon? = nil)
    {
        self.group = group
        self.attachment = attachment
        answers = group.workers.queue.lane(
            Lane.Limits(share: TimeShare(oneIn: 3, burst: .milliseconds(100))))
        http = HTTPClient(
            eventLoop: group.workers.replyLoop, maxIdleConnectionsPerHost: TransactionTracker.Bounds().attempts)
        executor = TransactionExecutor(group, attachment: attachment, http: http)
        queue = settings.map { QueueService($0, transactions: self, attachment: attachment, beacon: beacon) }
    }

    func start() {
        if let attachment, let blocks, group.replica.options.producers != .sole {
            tracker = TransactionTracker(source: .irreversibleBlocks)
            applied = AppliedBlocks(awaitsFinality: true)
            follower = ChainFollower(attachment, blocks: blocks) { [unowned self] in take($0) }
        } else {
            tracker = TransactionTracker(source: group.replica.hasOtherProducers ? .ownBlocks : .wholeLog)
            isLoading = true
            applied.begin(with: group.replica.state).forEach(carryOut)
            loadIndex()
        }
        follow()
    }

    /// Answers all waiting clients.
    func stop() -> EventLoopFuture<Void> {
        handle(.shutDown)
        isStopped = true
        timer.cancel()
        follower?.stop()
        let executor: EventLoopFuture<Void> = executor.stop()
        let queue = queue?.stop() ?? group.eventLoop.makeSucceededVoidFuture()
        return queue.and(executor).and(http.close()).map { _ in }
    }

    // MARK: - Clients

    /// Accepts a client's transaction. Completes by the deadline.
    /// - Parameter over: completes when the client no longer waits.
    func handIn(
        _ call: TransactionCall, _ body: [UInt8], from origin: ClientOrigin, wait: TransactionTracker.Wait,
        by deadline: Instant, over: EventLoopFuture<Void>?
    ) -> EventLoopFuture<Answer> {
        let ticket = nextTicket
        nextTicket += 1
        let parsed = group.workers.parser.transaction(in: body, of: call, from: origin)
        return parsed.assumeIsolated().flatMap { [self] result in
            switch result {
            case .success(let transaction):
                let handIn = TransactionTracker.HandIn(
                    ticket: ticket, call: call, body: body, transaction: transaction, wait: wait, deadline: deadline)
                return track(handIn, from: origin, over: over)
            case .failure(.tooCostly): return group.eventLoop.makeSucceededFuture(.tooCostly)
            case .failure(.full(let jobs, let bytes)):
                unparsedCount += 1
                return group.eventLoop.makeSucceededFuture(.overloaded(waiting: jobs, bytes: bytes))
            }
        }.nonisolated()
    }

    /// Whether this peer knows a committed block with that transaction.
    func isCommitted(_ call: TransactionCall, _ body: [UInt8], from origin: ClientOrigin) -> EventLoopFuture<Bool> {
        group.workers.parser.transaction(in: body, of: call, from: origin).assumeIsolated().map { [self] result in
            guard case .success(let transaction?) = result else { return false }
            return tracker.lookUp(transaction.id).state == .committed
        }.nonisolated()
    }

    private func track(
        _ handIn: TransactionTracker.HandIn, from origin: ClientOrigin, over: EventLoopFuture<Void>?
    ) -> EventLoopFuture<Answer> {
        let ticket = handIn.ticket
        let promise = group.eventLoop.makePromise(of: Answer.self)
        clients[ticket] = (promise, origin)
        handle(.handedIn(handIn))
        over?.assumeIsolated().whenComplete { [self] _ in
            guard clients[ticket] != nil else { return }
            handle(.gone(ticket))
            // Nobody reads this, but a promise must be completed.
            clients.removeValue(forKey: ticket)?.promise.succeed(.overloaded(waiting: 0, bytes: 0))
        }
        return promise.futureResult
    }

    // MARK: - The group

    /// Must be called after anything that may have changed the leader, or nodeos's head.
    func follow() {
        follower?.follow()
        queue?.follow()
        // Copies only these fields, because this runs after each step and the core is large.
        let term = group.replica.raft.hardState.term
        let new = group.replica.raft.leader.map { TransactionTracker.Leader(peer: $0, term: term) }
        guard new != leader else { return }
        leader = new
        handle(.leader(new))
    }

    /// Must be called for the replica's actions in their order.
    func follow(_ action: Action) {
        let actions = applied.follow(action) { [attachment] in
            AppliedBlocks.Facts(
                state: group.replica.state, lastKnown: follower?.lastRead ?? tracker.index.last?.id,
                keepsFinalBlocksAtBase: { attachment?.nodeosGuard.keepsFinalBlocks(upTo: $0, atBase: $1) == true },
                keepsFinalBlocksAfterSnapshot: { attachment?.nodeosGuard.keepsFinalBlocks(afterSnapshotOf: $0) == true }
            )
        }
        actions.forEach(carryOut)
    }

    /// A block came through the p2p gate for the first time. Nobody has verified it yet.
    func arrived(_ block: SignedBlockView) { follower?.offer(block) }

    private func carryOut(_ action: AppliedBlocks.Action) {
        switch action {
        case .parse(let bytes, let job):
            executor.blockWasCommitted()
            guard let parsed = group.workers.parser.block(bytes) else {
                return applied.parserIsFull().forEach(carryOut)
            }
            parsed.assumeIsolated().whenSuccess { [self] block in
                applied.parsed(job, as: block).forEach(carryOut)
            }
        case .pass(let step): take(step)
        case .awaitFinality(let block):
            queue?.ownBlockCommitted(block)
            follower?.add(block)
        case .forget:
            gap(.orphaned)
            follower?.reset()
        }
    }

    private func take(_ step: IrreversibleBlocks.Step) {
        guard case .block(let block) = step else { return gap() }
        handle(.committed(block))
        queue?.handle(.committed(block))
    }

    private func gap(_ event: TransactionTracker.Event = .gap) {
        gapCount += 1
        handle(event)
        queue?.handle(.gap)
    }

    func loaded() {
        isLoading = false
        queue?.follow()
    }

    /// Adds a block that is older than all known ones. Returns false if there is no room for it.
    func prepend(_ block: CommittedBlock) -> Bool {
        guard let first = tracker.index.first, block.reference.number < first.number else { return true }
        return tracker.load(block)
    }

    // MARK: - The tracker

    private func handle(_ event: TransactionTracker.Event) {
        group.eventLoop.preconditionInEventLoop()
        guard !isStopped else {
            if case .handedIn(let handIn) = event {
                clients.removeValue(forKey: handIn.ticket)?.promise.succeed(.overloaded(waiting: 0, bytes: 0))
            }
            return
        }
        let isDone = events.process(event) { event in
            for action in tracker.step(event, at: Clock.now()) { carryOut(action) }
        }
        if isDone { timer.wake(by: tracker.nextWake) }
    }

    private func carryOut(_ action: TransactionTracker.Action) {
        switch action {
        case .send(let attempt, let peer, let call, let body):
            let outcome = peer == group.id ? executor.execute(call, body) : forward(call, body, to: peer)
            outcome.assumeIsolated().whenSuccess { [self] outcome in handle(.outcome(attempt, outcome)) }
        case .answer(let ticket, let answer):
            if case .overloaded(let waiting, let bytes) = answer { warnOfOverload(waiting, bytes) }
            guard let origin = clients[ticket]?.origin else { return }
            // A client that has gone meanwhile costs nothing, so the connections bound this lane's work.
            let service = NIOLoopBound(self, eventLoop: group.eventLoop)
            answers.add(
                from: Sender(origin),
                run: { service.value.clients.removeValue(forKey: ticket)?.promise.succeed(answer) })
        case .ended(let id, let ending, let time):
            if ending == .committed { commitTime.note(time.inSeconds) }
            group.logger.debug(
                "transaction \(ending)",
                metadata: ["id": "\(id.map { "\($0)" } ?? "not known")", "after_ms": "\(time.inMilliseconds)"])
        case .resent(let count, let leader):
            group.logger.notice("sent \(count) waiting transactions to the new leader, peer \(leader.peer)")
        }
    }

    private func warnOfOverload(_ waiting: Int, _ bytes: Int) {
        // The limit for one transaction's bodies and clients says nothing about the commits.
        let isCrowded = clients.count > tracker.bounds.waiting / 2 || waiting > tracker.bounds.waiting / 2
        guard isCrowded || bytes > tracker.bounds.bytes / 2, overloads.isDue(Clock.now()) else { return }
        group.logger.warning(
            "refused transactions: \(waiting) with \(bytes) bytes are waiting already; check that blocks are committed")
    }

    /// Gives a transaction to the leader, for its nodeos.
    private func forward(_ call: TransactionCall, _ body: [UInt8], to peer: PeerID) -> EventLoopFuture<Outcome> {
        let loop = group.eventLoop
        guard let links = group.links else { return loop.makeSucceededFuture(.notTaken("this peer has no links yet")) }
        return links.call(
            PeerCall.transaction(call: call.code, body: body).encoded(), to: peer, timeout: TransactionTracker.peerTime
        )
        .hop(to: group.workers.replyLoop)
        .map { [blockTimes = executor.blockTimes] in
            Outcome(encoded: $0, readSlot: blockTimes.slot)
                ?? .unknown("peer \(peer) gave an answer that this one cannot read")
        }
        .recover { error in
            if case CallError.notDelivered = error { return .notTaken("peer \(peer): \(error)") }
            return .unknown("peer \(peer): \(error)")
        }.hop(to: loop)
    }
}
