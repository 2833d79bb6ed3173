// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Guard
import Queue
import Raft
import ReplicatedState
import Simulation
import Transactions
import Vocabulary

// A sole producer's message queue: a model of the broker, what carries out the actions of `QueueFeed`, and the checker.

/// One queue with one consumer at a time.
final class Broker {
    static let prefetch = 64

    /// In the queue's order.
    var published: [Transaction] = []
    /// The messages that are not acknowledged. The first `delivered` of them are with the consumer.
    var messages: [(transaction: Transaction, wasDelivered: Bool)] = []
    var delivered = 0
    /// This session's acknowledgements. The last ones can be lost with it.
    var acknowledged: [Transaction] = []
    weak var consumer: Peer?
}

extension ChainPlan {
    /// The queue's order costs slots that a plain producer keeps, so its messages come only while no turn is compared.
    var hasQueue: Bool { isSole && signerTrouble?.kind == .erratic }
}

extension Peer {
    struct Consumer {
        var feed = QueueFeed(mode: .inBlock, limit: Broker.prefetch, hasSignatureGate: true)
        /// Counts the sessions that have ended.
        var session = 0
    }

    func followWithQueue() {
        guard let broker = run.broker, isAlive else { return }
        guard consumer?.feed.allowsSession == true, nodeosGuard.visibleObstacle(facts) == nil else {
            return endSession()
        }
        guard broker.consumer == nil else { return }
        note { "consumes the queue" }
        broker.consumer = self
        consumer?.feed.open()
        fetchMessages()
    }

    func endSession() {
        guard let broker = run.broker, broker.consumer === self else { return }
        note { "returns \(broker.delivered) messages to the queue" }
        run.checkers.count("messages returned to the queue", broker.delivered)
        consumer?.feed.close()
        consumer?.session += 1
        let lost = broker.acknowledged.suffix(run.chain.random.pick([0, 2, 16]))
        run.checkers.count("acknowledgements lost", lost.count)
        broker.messages += lost.map { ($0, true) }
        broker.messages.sort { $0.transaction.number < $1.transaction.number }
        (broker.consumer, broker.delivered, broker.acknowledged) = (nil, 0, [])
    }

    func signatureWasRefused() {
        guard consumer?.feed.signatureWasRefused() == true else { return }
        endSession()
        endWaitForCommit(sawCommit: false)
    }

    fileprivate func fetchMessages() {
        guard let broker = run.broker else { return }
        while broker.delivered < min(broker.messages.count, Broker.prefetch) {
            let (transaction, wasDelivered) = broker.messages[broker.delivered]
            broker.messages[broker.delivered].wasDelivered = true
            broker.delivered += 1
            var delivery = OrderedQueue.Delivery(tag: UInt64(transaction.number), isRedelivered: wasDelivered)
            // A `packed_transaction_v0` without signatures, compression or context-free data.
            delivery.body = [0, 0, 0, 0] + .counted(transaction.packed)
            delivery.replyTo = "replies"
            after(milliseconds(1)) { [session = consumer?.session] peer in
                if peer.consumer?.session == session { peer.feedQueue(.delivered(.init(delivery))) }
            }
        }
    }

    func feedQueue(_ event: OrderedQueue.Event) {
        guard let broker = run.broker, let session = consumer?.session else { return }
        var facts = OrderedQueue.Facts { self.transactions.tracker.index[$0] }
        facts.isInNoBlock = { self.transactions.tracker.isInNoBlock($0) }
        facts.isPast = { self.transactions.tracker.isPast($0) }
        facts.lastOwnSlot = machine.replica.state.head?.block.slot
        facts.refusal = { self.machine.replica.state.refusedMessages[$0] }
        let now = now
        for action in consumer?.feed.step(event, at: now, facts: facts) ?? [] {
            switch action {
            case .execute(_, let id):
                guard let transaction = broker.published.last(where: { $0.id == id }) else { continue }
                note { "gives nodeos message \(transaction.number)" }
                execute(transaction) { [self] outcome in
                    let time = self.now - now
                    consumer?.feed.callEnded(for: id, after: time)
                    after(0) { if $0.consumer?.session == session { $0.feedQueue(.outcome(outcome)) } }
                }
            case .acknowledge(let tag), .reject(let tag, _):
                broker.acknowledged += broker.published.filter { $0.number == tag }
                broker.messages.removeAll { $0.transaction.number == tag }
                broker.delivered -= 1
                fetchMessages()
            case .search(let transaction):
                after(0) { if $0.consumer?.session == session { $0.feedQueue(.searched(transaction.id)) } }
            case .end: endSession()
            case .record(let refusals):
                after(0) { peer in
                    peer.run.group.propose(.refusals(refusals), on: peer.host) { [weak peer] answer in
                        let isCommitted = if case .applied = answer { true } else { false }
                        peer?.after(0) { $0.feedQueue(.recorded(isCommitted: isCommitted)) }
                    }
                }
            case .done(let id, .failed, _):
                guard let transaction = broker.published.last(where: { $0.id == id }) else { continue }
                run.checkers.count("messages refused")
                run.audience.hear(.inNoBlock, about: transaction)
            case .publish, .notExecuted, .setAside, .done: break
            }
        }
    }
}

extension GuardedRun {
    /// The transactions outlive the run. Some are marginal: nodeos may refuse one attempt, and accept the next.
    func publishMessages(until end: Time) {
        guard let broker, timeline.time < end else { return }
        timeline.after(chain.random.milliseconds(0...400)) { [self] in publishMessages(until: end) }
        let transaction = chain.makeTransaction(
            expiration: UInt32(plan.duration.unixMilliseconds / 1000 + 60), isMarginal: chain.random.chance(1, in: 4),
            reference: chain.first)
        transaction.isQueued = true
        broker.published.append(transaction)
        broker.messages.append((transaction, false))
        broker.consumer?.fetchMessages()
    }

    /// Call this at the end of the run.
    func checkQueue() {
        guard let broker else { return }
        let committed = chain.committedBlocks.flatMap(\.transactions).filter { $0.isQueued && !$0.isMarginal }
        let valid = broker.published.filter { !$0.isMarginal }
        // A marginal one may be kept until it expires.
        let waiting = broker.messages.count { !$0.transaction.isMarginal }
        checkers.count("messages committed", committed.count)
        for (found, due) in zip(committed, valid) {
            checkers.check(found === due, "the queue's order", "message \(found.number) has overtaken \(due.number)")
        }
        checkers.check(
            committed.count == valid.count && waiting == 0, "the queue is emptied",
            "of \(valid.count) messages, \(committed.count) are committed, and \(waiting) wait"
        )
    }
}
