// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import DequeModule
import Raft
import ReplicatedState
import Transactions
import Vocabulary

/// The messages of one session with the broker that are not done yet. A value without clock or I/O: events and the time
/// go in, actions come out.
///
/// It relies on these facts:
/// - The session is the queue's only consumer, on a peer that produces, and ends when the peer stops producing.
///   Unacknowledged messages then return to their places in the queue and go to the next session, on whichever peer.
/// - nodeos executes transactions one after the other, into the current block. So messages are given to it one at a
///   time, in the queue's order, and blocks contain them in that order. `OvertakingWatch` covers discarded blocks.
/// - nodeos refuses duplicates. A message that is delivered again after its transaction was committed is recognized by
///   its id. If its block is older than those that this peer knows, as after a switch of regions, it is searched for.
/// - Between its turns nodeos undoes what it executes. So among other producers, messages are given to it only within
///   the group's turn: see `ProducerSchedule.isOpenToQueue`.
///
/// Any irregularity ends the session. The queue then delivers everything again, in order.
public struct OrderedQueue: Sendable {
    /// A message from the broker.
    public struct Delivery: Hashable, Sendable {
        /// Numbers a session's deliveries from 1.
        public var tag: UInt64
        /// Nil: the message was too long.
        public var body: [UInt8]?
        /// The broker has delivered the message before, to any consumer. May be missing after a broker crashed.
        public var isRedelivered: Bool
        /// The header `x-delivery-count` of a quorum queue: how often the message has returned to it.
        public var returns: Int64 = 0
        /// The queue for the reply, and the id that the reply must carry.
        public var replyTo: String?
        public var correlationID: String?
        /// The header `block-uuid-msg`: a queue that wants to be told about the block.
        public var blockQueue: String?

        public init(tag: UInt64, isRedelivered: Bool) {
            self.tag = tag
            self.isRedelivered = isRedelivered
        }
    }

    /// A delivery whose body has been read. Reading may take tens of milliseconds, so it is not part of a step.
    public struct ParsedDelivery: Hashable, Sendable {
        /// Without its body.
        let delivery: Delivery
        let message: Result<QueueMessage, QueueMessage.Malformed>
        /// Identifies the message in `RefusedMessages`, so it must be the same in all versions. The transaction's id would let
        /// a copy with a wrong signature bar the right one. Nil without `replyTo`, because nobody hears of a refusal then.
        let digest: Checksum256?

        public init(_ delivery: Delivery) {
            var delivery = delivery
            let body = delivery.body.take()
            self.delivery = delivery
            message = Result { () throws(QueueMessage.Malformed) in try QueueMessage(body) }
            digest = delivery.replyTo.map { queue in
                let names = [queue, delivery.correlationID ?? ""].map { "\($0.utf8.count):\($0)" }
                return .sha256(Array(names.joined().utf8) + (body ?? []))
            }
        }
    }

    public enum Event: Hashable, Sendable {
        case delivered(ParsedDelivery)
        /// The result of the latest `execute`.
        case outcome(TransactionTracker.Outcome)
        /// The next block of the chain: committed, or among other producers irreversible.
        case committed(CommittedBlock)
        /// Blocks before the next one may be missing.
        case gap
        /// The `search` for this transaction has ended. `Facts.known` has its result.
        case searched(TransactionID)
        /// The result of the latest `record`, which may be an earlier session's. If it is not committed, it never will be
        /// while this peer continues to lead.
        case recorded(isCommitted: Bool)
        /// The facts have changed, because the group has committed a block that is not irreversible yet.
        case tick
    }

    /// What the peer knows about the chain at the time of an event.
    public struct Facts {
        /// Looks up a transaction in the committed blocks.
        public var known: (TransactionID) -> CommittedTransaction?
        /// Whether it is proved that no block so far contains this transaction.
        public var isInNoBlock: (UnpackedTransaction) -> Bool = { _ in false }
        /// Whether a committed block is later than this expiration.
        public var isPast: (UInt32) -> Bool = { _ in false }
        /// Looks up a message's digest in the committed `RefusedMessages`.
        public var refusal: (Checksum256) -> UInt64? = { _ in nil }
        /// Likewise in those of the other regions, which this peer has only in memory.
        public var inheritedRefusal: (Checksum256) -> UInt64? = { _ in nil }
        /// What nodeos executes now goes into a block of the group.
        public var mayExecute = true
        /// See `CostlyAttempts`.
        var isTooCostly: (TransactionID) -> Bool = { _ in false }
        /// The slot of the group's last block.
        public var lastOwnSlot: BlockTimestamp?

        public init(known: @escaping (TransactionID) -> CommittedTransaction?) { self.known = known }
    }

    public enum Action: Hashable, Sendable {
        /// Give the transaction to this peer's nodeos with `send_transaction`.
        case execute(QueueMessage, id: TransactionID)
        /// Read the blocks before the known ones, back to the transaction's block or its reference block.
        case search(UnpackedTransaction)
        case publish(QueueReply)
        /// Propose these additions to the group's log, and report `recorded`.
        case record(RefusedMessages)
        case acknowledge(UInt64)
        /// nodeos did not keep the transaction that it was given last.
        case notExecuted(TransactionID)
        /// The transaction has used up its `CostlyAttempts`, and later ones go on without it.
        case setAside(TransactionID)
        /// Drop the message instead of returning it to the queue.
        case reject(UInt64, why: String)
        /// End the session for this reason. Later events are ignored.
        case end(why: String)
        /// A message is done. For the log and the metrics.
        case done(TransactionID, Ending, after: Duration)
    }

    public enum Ending: Hashable, Sendable { case committed, failed, unknown }

    enum Phase: Hashable {
        case queued
        case sending
        /// In nodeos's current block, or in one that is being committed. `blocks`: how many blocks were committed since
        /// without it.
        case executed(NodeosReply?, blocks: Int)
        /// nodeos reports a duplicate.
        case duplicate(blocks: Int)
        /// nodeos has reported a duplicate again, and earlier blocks are being read.
        case sought(NodeosReply)
        /// nodeos refused it. That counts only if the earlier messages stay where nodeos executed them.
        case refused(NodeosReply)
        /// nodeos refused it or, with nil, no longer gets it. Another attempt may bring it into a block until it expires.
        case doubtful(NodeosReply?)
    }

    struct Item {
        /// Kept without its body.
        let delivery: Delivery
        let digest: Checksum256?
        /// Nil once nodeos will not get it again.
        var message: QueueMessage?
        let since: Instant
        let transaction: UnpackedTransaction
        /// It is proved that no block so far contains it. The proof outlasts the eviction of old blocks from the index.
        var isInNoBlock = false
        /// A nodeos may hold the transaction from another attempt, or a block may contain it.
        var mayBeElsewhere: Bool
        /// The latest slot whose block should contain it. Nil until nodeos has it.
        var slot: BlockTimestamp?
        var phase = Phase.queued
        var isAcknowledged = false
        /// nodeos reported a duplicate once, but none of the following blocks contained it.
        var wasDuplicate = false
        /// It was given to nodeos again after an inconclusive error.
        var wasRetried = false
        /// See `NodeosReply.attemptsIfTooSlow`.
        var tooSlowAttempts: Int = 0
        /// The block was committed before nodeos's response arrived.
        var place: CommittedTransaction?
        /// The id as nodeos computes it, because nodeos makes the block.
        var id: TransactionID
    }

    /// Blocks that may be committed without a transaction that nodeos has executed: the one that was being signed, the
    /// one in progress, and one more whose production was delayed.
    static let maxBlocksLate = 4

    /// Messages that need no call to nodeos can pile up behind one that does. Further ones wait for the next event, because a
    /// step keeps the node's loop.
    static let mostInOneStep = 1000

    /// Limit for nodeos's responses that are kept until the commit, in bytes.
    static let maxReplyBytes = 64 << 20

    public let mode: AckMode
    /// The most messages that are acknowledged but not done, so that a long queue is not loaded into memory completely.
    public let limit: Int
    /// The number of such messages.
    private var earlyAcknowledgements = 0
    /// Only the counters are set. The node adds the other members for the status.
    public internal(set) var counters: StatusDocument.Queue
    public private(set) var isOver = false
    var items: QueueItems = QueueItems()
    /// The message that is at nodeos.
    private var sendingTag: UInt64?
    /// The messages that the mode permits acknowledging before they are done.
    private var acknowledgeable: Deque<UInt64> = []
    var unrecorded = UnrecordedRefusals()
    /// The messages that were doubtful when the session ended.
    private(set) var leftInDoubt: [TransactionID] = []
    private var replyBytes = 0
    var doubtfulCount = 0
    /// The message after which this step has retried all refusals.
    var retriedAfterTag: UInt64?
    private var lastBlock: BlockID?
    /// See `DeliveryLimit.executionDelay`.
    private var executesFrom: Instant?
    var actions: [Action] = []
    /// Queues that were told about this block, so that each is told once.
    private var notified: (block: BlockID, queues: Set<String>)?

    public init(mode: AckMode, limit: Int, counters: StatusDocument.Queue = .init()) {
        self.mode = mode
        self.limit = limit
        self.counters = counters
    }

    public var waiting: Int { items.count + unrecorded.all.count }

    public mutating func step(_ event: Event, at now: Instant, facts: Facts) -> [Action] {
        if case .recorded(let isCommitted) = event { recordEnded(isCommitted, now) }
        guard !isOver else { return [] }
        switch event {
        case .delivered(let delivery): accept(delivery, now)
        case .outcome(let outcome): executionEnded(outcome, now, facts)
        case .committed(let block):
            unrecorded.allowEntry()
            committed(block, now, facts)
        case .recorded: break
        case .searched(let id): searchEnded(for: id, now, facts)
        case .gap: end(why: "blocks are missing here")
        case .tick: unrecorded.allowEntry()
        }
        sendNext(now, facts)
        settleRefusals(now, facts)
        if let entry = unrecorded.propose(limit: limit) { actions.append(.record(entry)) }
        acknowledgeEarly()
        defer { (actions, retriedAfterTag) = ([], nil) }
        return actions
    }

    /// The session has ended. The broker puts unacknowledged messages back into the queue.
    public mutating func close() {
        guard !isOver else { return }
        isOver = true
        counters.requeued += UInt64((unrecorded.endSession() + Array(items.all)).count { !$0.isAcknowledged })
        leftInDoubt = items.all.filter(\.isDoubtful).map(\.id)
        items = QueueItems()
    }

    // MARK: - Messages

    private mutating func accept(_ parsed: ParsedDelivery, _ now: Instant) {
        let delivery = parsed.delivery
        counters.delivered += 1
        if delivery.isRedelivered { counters.redelivered += 1 }
        do {
            let message = try parsed.message.get()
            let id = message.transaction.id
            items.append(
                Item(
                    delivery: delivery, digest: parsed.digest, message: message, since: now,
                    transaction: message.transaction, mayBeElsewhere: delivery.isRedelivered, id: id))
            if mode == .received { acknowledgeable.append(delivery.tag) }
            guard delivery.isNearDeliveryLimit else { return }
            reply(to: delivery, QueueReply.unknown(id, refusal: nil))
            executesFrom = now + DeliveryLimit.executionDelay
        } catch {
            counters.rejected += 1
            actions.append(.reject(delivery.tag, why: "\(error)"))
        }
    }

    private mutating func acknowledgeEarly() {
        while earlyAcknowledgements < limit, let tag: UInt64 = acknowledgeable.popFirst() {
            guard let index: Int = items.index(of: tag), !items[index].isAcknowledged else { continue }
            earlyAcknowledgements += 1
            items[index].isAcknowledged = true
            actions.append(.acknowledge(tag))
        }
    }

    private mutating func end(why: String) {
        actions.append(.end(why: why))
        close()
    }

    // MARK: - nodeos

    private mutating func sendNext(_ now: Instant, _ facts: Facts) {
        guard !isOver, sendingTag == nil else { return }
        guard !unrecorded.awaitsEarlierSession else { return }
        for _ in 0..<Self.mostInOneStep {
            guard let index: Int = items.reachNext(), let message: QueueMessage = items[index].message else { return }
            if let place = facts.known(items[index].id) {
                commit(index, place, now)
                continue
            }
            if repeatRefusal(index, now, facts) { continue }
            if facts.isTooCostly(items[index].id) {
                actions.append(.setAside(items[index].id))
                doubt(index, nil, now)
                continue
            }
            guard facts.mayExecute, now >= executesFrom ?? now else { return }
            items[index].phase = .sending
            sendingTag = items[index].delivery.tag
            return actions.append(.execute(message, id: items[index].id))
        }
    }

    private mutating func executionEnded(_ outcome: TransactionTracker.Outcome, _ now: Instant, _ facts: Facts) {
        guard let index: Int = sendingTag.take().flatMap(items.index(of:)) else { return }
        switch outcome {
        case .notTaken(let why), .unknown(let why): return end(why: why)
        case .answered(let reply): answered(index, reply, now, facts)
        }
    }

    private mutating func answered(_ index: Int, _ reply: NodeosReply, _ now: Instant, _ facts: Facts) {
        // One block may be on its way to the commit, and nodeos works on the next.
        let latestSlot = facts.lastOwnSlot.map { BlockTimestamp(slot: $0.slot &+ 2) }
        let verdict = NodeosVerdict(reply)
        switch verdict {
        case .executed(let id):
            items[index].id = id
            items[index].message = nil
            items[index].slot = reply.slot ?? latestSlot
            if mode == .executed { acknowledgeable.append(items[index].delivery.tag) }
            keep(reply, for: index)
            if let place = items[index].place ?? facts.known(id) { commit(index, place, now) }
        case .duplicate:
            if let place = items[index].place ?? facts.known(items[index].id) { return commit(index, place, now) }
            // It is in a block that this peer does not know, or nodeos has another idea of what a duplicate is.
            if items[index].wasDuplicate { return search(index, reply) }
            if mode == .executed { acknowledgeable.append(items[index].delivery.tag) }
            items[index].phase = .duplicate(blocks: 0)
            items[index].slot = latestSlot
            items[index].mayBeElsewhere = true
        case .expired, .refused, .inconclusive:
            if let place = items[index].place { return commit(index, place, now) }
            if verdict == .inconclusive { inconclusive(index, reply) } else { refused(index, reply, now, facts) }
        case .unclear: end(why: "nodeos's answer does not show whether it has the transaction: HTTP \(reply.status)")
        }
    }

    private mutating func search(_ index: Int, _ duplicate: NodeosReply) {
        items[index].phase = .sought(duplicate)
        actions.append(.search(items[index].transaction))
    }

    private mutating func searchEnded(for id: TransactionID, _ now: Instant, _ facts: Facts) {
        for index in 0..<items.reachedCount where items[index].transaction.id == id {
            guard case .sought(let duplicate) = items[index].phase else { continue }
            if let place = facts.known(items[index].id) { return commit(index, place, now) }
            return giveUp(index, duplicate, now)
        }
    }

    /// If there is no room for the trace, the reply contains only what the block says.
    private mutating func keep(_ reply: NodeosReply, for index: Int) {
        let fits = replyBytes + reply.body.count <= Self.maxReplyBytes
        items[index].phase = .executed(fits ? reply : nil, blocks: 0)
        if fits { replyBytes += reply.body.count }
    }

    // MARK: - Blocks

    private mutating func committed(_ block: CommittedBlock, _ now: Instant, _ facts: Facts) {
        guard block.isWhole else { return end(why: "block \(block.reference.number) cannot be read") }
        let places = Dictionary(block.transactions.map { ($0.receipt.id, $0) }) { first, _ in first }
        let isLinked = block.previous == lastBlock
        lastBlock = block.reference.id
        // Those further back get their proof when they come nearer, and `sendNext` finds their blocks in the index.
        let unseen: Int = max(0, items.count - items.reachedCount - Self.mostInOneStep)
        var index = 0
        while index < items.count - unseen {
            let count = items.count
            if let place = places[items[index].id] {
                // nodeos's response with the trace will follow.
                if items[index].phase == .sending { items[index].place = place } else { commit(index, place, now) }
            } else {
                let wasInNoBlock = isLinked && items[index].isInNoBlock
                items[index].isInNoBlock = wasInNoBlock || facts.isInNoBlock(items[index].transaction)
                isMissing(index, from: block.reference, now, facts)
            }
            if items.count == count { index += 1 }
        }
    }

    private mutating func isMissing(_ index: Int, from block: CommittedBlock.Reference, _ now: Instant, _ facts: Facts)
    {
        // Irreversible blocks lag behind the one that nodeos works on.
        let isDue = items[index].slot.map { block.slot.slot >= $0.slot } ?? true
        switch items[index].phase {
        case .executed(let reply, let blocks) where isDue:
            guard blocks + 1 < Self.maxBlocksLate else {
                let id = items[index].id
                return end(why: "transaction \(id) was executed, and none of \(Self.maxBlocksLate) blocks has it")
            }
            items[index].phase = .executed(reply, blocks: blocks + 1)
        case .duplicate(let blocks) where isDue:
            items[index].phase = .duplicate(blocks: blocks + 1)
            items[index].wasDuplicate = blocks + 1 >= Self.maxBlocksLate
            if items[index].wasDuplicate { items.queueAgain(index) }
        case .doubtful(let refusal): endDoubt(index, refusal, at: block, now, facts)
        case .queued where !facts.mayExecute && block.isAfter(items[index].transaction.expiration):
            expire(index, because: "before this producer's turn", now, facts)
        case .queued, .sending, .executed, .duplicate, .sought, .refused: break
        }
    }

    mutating func commit(_ index: Int, _ place: CommittedTransaction, _ now: Instant) {
        counters.committed += 1
        if let slot = items[index].slot, place.block.slot.slot > slot.slot { retryRefusals(after: index) }
        var reply: NodeosReply?
        if case .executed(let answer, _) = items[index].phase { reply = answer }
        if let queue = items[index].delivery.blockQueue {
            if notified?.block != place.block.id { notified = (place.block.id, []) }
            if notified?.queues.insert(queue).inserted == true {
                actions.append(
                    .publish(QueueReply(queue: queue, correlationID: nil, body: QueueReply.block(place.block))))
            }
        }
        finish(items.remove(at: index), .committed, QueueReply.committed(place, reply), now)
    }

    /// The reply is sent first: if this peer fails in between, it is sent twice instead of never.
    mutating func finish(_ item: Item, _ ending: Ending, _ body: @autoclosure () -> [UInt8], _ now: Instant) {
        reply(to: item.delivery, body())
        if item.isAcknowledged { earlyAcknowledgements -= 1 } else { actions.append(.acknowledge(item.delivery.tag)) }
        if case .executed(let reply?, _) = item.phase { replyBytes -= reply.body.count }
        if item.isDoubtful { doubtfulCount -= 1 }
        actions.append(.done(item.id, ending, after: now - item.since))
    }

    private mutating func reply(to delivery: Delivery, _ body: @autoclosure () -> [UInt8]) {
        guard let queue = delivery.replyTo else { return }
        actions.append(.publish(QueueReply(queue: queue, correlationID: delivery.correlationID, body: body())))
    }
}
