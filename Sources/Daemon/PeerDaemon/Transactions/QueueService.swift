// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import AMQP
import APITypes
import Antelope
import Configuration
import Gate
import Guard
import Logging
import NIOCore
import Queue
import Raft
import ReplicatedState
import Transactions
import Vocabulary

/// Consumes the message queue while this peer may produce, with one broker session after the other. `QueueFeed`
/// decides what happens to the messages. Runs on the node's event loop.
final class QueueService {
    private struct Session {
        let consumer: AMQPConsumer
        /// The counters at the start of the session.
        let counters: StatusDocument.Queue
        var isOpen = false
        /// This side has closed the session, and the broker has not confirmed that.
        var isClosing = false
        /// Nil until the session is open.
        var check: ConsumerCheck?
        /// Set if the session is closed in order to move to the node that far down the list.
        var distanceOfMove: Int?
    }

    /// Why the queue cannot be consumed, and since when.
    private struct Failure {
        var reason: AMQPCloseReason
        let since: Instant
        /// Since when the same node has been tried.
        var atNodeSince: Instant
        /// The error about a lasting failure has been logged.
        var isReported = false
    }

    private let group: any Group
    private let attachment: NodeosAttachment?
    /// The owner of this service.
    private unowned let transactions: TransactionService
    private let settings: QueueSettings
    private var brokerSettings: AMQPSettings
    private var session: Session?
    private let probe: BrokerProbe
    /// Nil without other regions.
    private let inherited: InheritedRefusals?
    /// The node at which this peer has lost its latest session in this term, without an orderly end.
    private var lostConsumer: (node: HostPort, term: Term)?
    var feed: QueueFeed
    var queue: OrderedQueue { feed.queue }
    /// Set while the queue should be consumed but is not.
    private var failure: Failure?
    private var nextAttempt: Instant?
    private lazy var timer = WakeTimer(on: group.eventLoop) { [weak self] in self?.follow() }
    private var rejections = OnceAMinute()
    private var setAsides = OnceAMinute()
    private var lossWarnings = OnceAMinute()
    private(set) var lostReplies: UInt64 = 0
    /// It grows with each consecutive session that received messages but finished none: by default from half a second to 32 s.
    private var backOff: RetryPause
    /// An operator stopped the consumption here. Another peer that produces may consume the queue.
    private var isHeld: Bool
    private var isStopped = false
    private var stopped: EventLoopPromise<Void>?
    /// From a message's delivery to the commit of its block.
    private(set) var commitTime = Histogram.ofTransactions

    /// The transactions that nodeos received recently. They are held back from other nodes, which could pass them to
    /// the next leader's nodeos in another order than the queue's.
    let given: WithheldTransactions = WithheldTransactions(limit: 32_768)
    private let events = EventQueue<OrderedQueue.Event>()

    init(
        _ settings: QueueSettings, transactions: TransactionService, attachment: NodeosAttachment?,
        beacon: RegionBeacon?
    ) {
        group = transactions.group
        self.attachment = attachment
        self.transactions = transactions
        self.settings = settings
        isHeld = settings.startsStopped
        backOff = RetryPause(first: settings.retryInterval, longest: settings.retryInterval * 64)
        brokerSettings = AMQPSettings(
            settings, connectionName: "prodha \(group.settings.region)/\(group.id)")
        probe = BrokerProbe(brokerSettings, group: group)
        inherited = beacon.map(InheritedRefusals.init)
        feed = QueueFeed(
            mode: settings.ackMode, limit: settings.queueSize, hasSignatureGate: attachment?.signing != nil)
        inherited?.onRelease = { [weak self] in self?.follow() }
    }

    // MARK: - Sessions

    /// Must be called after anything that may have changed whether this peer produces.
    func follow() {
        guard !isStopped else { return }
        let now = Clock.now()
        probe.start()
        inherited?.follow()
        let mayConsume = !isHeld && group.visibleObstacle(with: attachment, at: now) == nil && !transactions.isLoading
        if mayConsume, inherited?.holdsQueue != true, feed.allowsSession { return open(now) }
        // Not consuming is intended now, so it is no failure.
        failure = nil
        close()
    }

    /// Stops or resumes consumption at this peer. The setting does not survive a restart.
    func hold(_ isHeld: Bool) {
        guard isHeld != self.isHeld else { return }
        self.isHeld = isHeld
        group.logger.notice(
            isHeld
                ? "the queue \(settings.queue) is not consumed here until amqp_trx/start is called"
                : "the queue \(settings.queue) is consumed while this peer produces")
        follow()
    }

    private func open(_ now: Instant) {
        guard session == nil else { return }
        if let nextAttempt, now < nextAttempt { return timer.wake(by: nextAttempt) }
        let consumer = AMQPConsumer(brokerSettings, eventLoop: group.eventLoop, logger: group.logger, handler: received)
        feed.open()
        session = Session(consumer: consumer, counters: queue.counters)
    }

    private func close() {
        feed.close()
        guard session?.isClosing == false else { return }
        session?.isClosing = true
        session?.check?.stop()
        session?.consumer.close()
    }

    private func move(by distance: Int) {
        session?.distanceOfMove = distance
        close()
    }

    /// Returns unfinished messages, so that the next leader gets them at once. Completes when the broker has confirmed
    /// that, or after a second.
    func stop() -> EventLoopFuture<Void> {
        isStopped = true
        timer.cancel()
        probe.stop()
        inherited?.stop()
        guard session != nil else { return group.eventLoop.makeSucceededVoidFuture() }
        let promise = group.eventLoop.makePromise(of: Void.self)
        stopped = promise
        close()
        return promise.futureResult
    }

    /// The event is always the current session's, because a new one is opened only after `.closed`.
    private func received(_ event: AMQPEvent) {
        switch event {
        case .opened:
            session?.isOpen = true
            guard session?.isClosing == false else { return }
            (failure, lostConsumer) = (nil, nil)
            let check = ConsumerCheck(brokerSettings, group: group) { [weak self] in self?.move(by: $0) }
            session?.check = check
            group.logger.notice("consumes the queue \(settings.queue) of \(brokerSettings.address)")
        case .counted: break
        case .delivered(let delivery):
            session?.check?.delivered()
            // The broker's prefetch limit bounds how many wait here.
            let consumer = session?.consumer
            group.workers.parser.inOrder { OrderedQueue.ParsedDelivery(delivery) }.assumeIsolated().whenSuccess {
                if self.session?.consumer === consumer { self.handle(.delivered($0)) }
            }
        case .repliesLost(let queues, let why):
            lostReplies += UInt64(queues.count)
            guard let queue = queues.last, lossWarnings.isDue(Clock.now()) else { return }
            group.logger.warning(
                "lost \(queues.count) replies, the last one to the queue \(printable(queue)): \(why)",
                metadata: ["in_all": "\(lostReplies)"])
        case .closed(let reason): ended(reason)
        }
    }

    /// Backs off after sessions without progress, because each brings its messages nearer to the `DeliveryLimit`.
    private func pause(after session: Session?) -> Duration {
        let counters = queue.counters
        let isStalled =
            counters.delivered > (session?.counters.delivered ?? 0) && counters.done == session?.counters.done
        if isStalled { backOff.extend() } else { backOff.reset() }
        return backOff.length
    }

    private func ended(_ reason: AMQPCloseReason) {
        let wasOpen = session?.isOpen ?? false
        let pause = pause(after: session)
        let (node, distanceOfMove) = (brokerSettings.address.endpoint, session?.distanceOfMove)
        if session?.consumer.mayBeCounted == true { lostConsumer = (node, group.replica.raft.term) }
        session?.check?.stop()
        feed.close()
        session = nil
        stopped.take()?.succeed()
        let now = Clock.now()
        nextAttempt = now + pause
        if case .singleActive = reason, brokerSettings.isExclusive {
            // Only for the next session, because the queue may change.
            brokerSettings.isExclusive = false
            nextAttempt = nil
            return follow()
        }
        brokerSettings.isExclusive = true
        switch (reason, distanceOfMove) {
        case (_, let distance?):
            changeNode(by: distance, now)
            let text = """
                the broker's cluster no longer counts the consumer at \(node), so this peer moves to \
                \(brokerSettings.address.endpoint); check the links between the broker's nodes
                """
            recordFailure(.lost(text), now)
        case (.asked, _): if wasOpen { group.logger.notice("stopped consuming the queue \(settings.queue)") }
        case (.queueBusy, _):
            // The previous leader's session soon ends. But a node that is cut off can count it for as long as that lasts.
            if let since = failure?.atNodeSince, now - since >= ConsumerWatch.interval { changeNode(by: 1, now) }
            recordFailure(busyWithOwnConsumer ?? reason, now)
        default:
            changeNode(by: 1, now)
            recordFailure(reason, now)
        }
        follow()
    }

    private func changeNode(by distance: Int, _ now: Instant) {
        brokerSettings.failedSessions += distance
        failure?.atNodeSince = now
    }

    /// The broker does not say whose consumer it counts.
    private var busyWithOwnConsumer: AMQPCloseReason? {
        guard let lostConsumer, lostConsumer.term == group.replica.raft.term else { return nil }
        return .queueBusy(
            """
            the broker still counts a consumer of queue \(settings.queue), probably this peer's own lost one at \
            \(lostConsumer.node); it drops that of a silent node after net_ticktime, usually 60 s. If this lasts, start or \
            remove that node
            """)
    }

    /// Logs a problem when it begins, and again if it lasts.
    private func recordFailure(_ reason: AMQPCloseReason, _ now: Instant) {
        var failure = failure ?? Failure(reason: reason, since: now, atNodeSince: now)
        let isNew = self.failure == nil
        let time = now - failure.since
        let isLasting = time >= settings.retryTimeout && !failure.isReported
        failure.reason = reason
        if isLasting { failure.isReported = true }
        self.failure = failure
        if isLasting {
            group.logger.error(
                """
                the queue \(settings.queue) has not been consumed for \(Int(time.inSeconds)) s: \(reason). This peer continues \
                trying; transactions wait in the queue
                """)
        } else if isNew {
            // The session of the previous leader may still be open.
            let isUsual = if case .queueBusy = reason { true } else { false }
            group.logger.log(
                level: isUsual ? .info : .warning, "the queue \(settings.queue) is not consumed: \(reason)")
        } else {
            group.logger.debug("the queue \(settings.queue) is not consumed: \(reason)")
        }
    }

    // MARK: - The queue

    /// Blocks must be passed in the order of the chain.
    func handle(_ event: OrderedQueue.Event) {
        group.eventLoop.preconditionInEventLoop()
        events.process(event) { event in
            let actions = feed.step(event, at: Clock.now(), facts: facts)
            if let session { for action in actions { carryOut(action, session) } }
        }
    }

    /// The group committed a block among other producers, where it counts only when it is irreversible.
    func ownBlockCommitted(_ block: CommittedBlock) {
        feed.sawInLog(block)
        handle(.tick)
    }

    private var facts: OrderedQueue.Facts {
        let service = transactions
        var facts = OrderedQueue.Facts { service.tracker.index[$0] }
        facts.isInNoBlock = { service.tracker.isInNoBlock($0) }
        facts.isPast = { service.tracker.isPast($0) }
        facts.refusal = { [group] in group.replica.state.refusedMessages[$0] }
        facts.inheritedRefusal = { [inherited] in inherited?[$0] }
        facts.lastOwnSlot = group.replica.state.head?.block.slot
        facts.mayExecute = isOwnTurn
        return facts
    }

    private var isOwnTurn: Bool {
        guard let attachment, attachment.settings.producers != .all else { return true }
        guard let schedule = attachment.turns.schedule, let last = group.replica.state.head?.block.slot else {
            return false
        }
        return schedule.isOpenToQueue(
            of: attachment.settings.producers.contains, after: last, at: Clock.unixMilliseconds())
    }

    func signatureRefused() {
        guard feed.signatureWasRefused() else { return }
        if let session, !session.isClosing {
            carryOut(.end(why: "nodeos got no signature and has discarded a block"), session)
        }
        transactions.executor.giveUpWaitingForCommit()
    }

    private func carryOut(_ action: OrderedQueue.Action, _ session: Session) {
        switch action {
        case .execute(let message, let id):
            given.insert(id)
            let start = Clock.now()
            let outcome = transactions.executor.execute(message)
            outcome.assumeIsolated().whenSuccess { [weak self] outcome in
                self?.feed.callEnded(for: id, after: Clock.now() - start)
                guard self?.session?.consumer === session.consumer else { return }
                self?.handle(.outcome(outcome))
            }
        case .search(let transaction):
            transactions.search(for: transaction) { [weak self] in
                guard self?.session?.consumer === session.consumer else { return }
                self?.handle(.searched(transaction.id))
            }
        case .publish(let reply): publish(reply, session)
        case .record(let refusals): record(refusals)
        case .notExecuted: break
        case .setAside(let id):
            guard setAsides.isDue(Clock.now()) else { return }
            group.logger.warning(
                "transaction \(id) of the queue \(settings.queue) was slow or failed repeatedly, so this peer no longer executes it"
            )
        case .acknowledge(let tag): session.consumer.acknowledge(tag)
        case .reject(let tag, let why):
            session.consumer.reject(tag)
            guard rejections.isDue(Clock.now()) else { return }
            group.logger.warning("rejected a message of the queue \(settings.queue) that is not a transaction: \(why)")
        case .end(let why):
            group.logger.warning("the queue \(settings.queue) will deliver its messages again: \(why)")
            close()
        case .done(let id, let ending, let time):
            if ending == .committed { commitTime.note(time.inSeconds) }
            group.logger.debug(
                "message \(ending)", metadata: ["id": "\(id)", "after_ms": "\(time.inMilliseconds)"])
        }
    }

    /// Unlike `Group.change`, this has no timer: the entry could still be committed after it. The end of leadership bounds it.
    private func record(_ refusals: RefusedMessages) {
        let service = NIOLoopBound(self, eventLoop: group.eventLoop)
        group.perform {
            $0.change(.refusals(refusals), at: $1) { answer in
                let isCommitted = if case .applied = answer { true } else { false }
                service.value.handle(.recorded(isCommitted: isCommitted))
            }
        }
    }

    private func publish(_ reply: QueueReply, _ session: Session) {
        let isPacked = settings.replyFormat == .packed
        let type = isPacked ? "application/octet-stream" : "application/json"
        do throws(PlainError) {
            try session.consumer.publish(
                to: reply.queue, correlationID: reply.correlationID, contentType: type, body: reply.body,
                convertedBy: { isPacked ? QueueReply.packed($0) : $0 })
        } catch {
            group.logger.warning("cannot send a reply to \(reply.queue): \(error)")
        }
    }

    // MARK: - Status

    var state: StatusDocument.Queue.State {
        switch session {
        case let session? where session.isClosing: .idle
        case let session? where session.isOpen: .consuming
        default: failure != nil ? .failing : session == nil ? .idle : .connecting
        }
    }

    var document: StatusDocument.Queue {
        var document = queue.counters
        document.name = settings.queue
        document.broker = "\(brokerSettings.address)"
        document.brokerProblem = probe.problem
        document.ackMode = settings.ackMode.rawValue
        document.queueSize = settings.queueSize
        document.state = state
        document.waiting = queue.waiting
        if isHeld { document.reason = "it is stopped at this peer: amqp_trx/start starts it" }
        if state == .consuming { document.reason = session?.check?.doubt }
        if state == .failing { document.reason = failure?.reason.description }
        return document
    }
}
