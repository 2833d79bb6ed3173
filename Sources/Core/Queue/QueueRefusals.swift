// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import DequeModule
import Raft
import Transactions

/// Decides when a refusal is final. A client that is told so may sign a new transaction, so the refused one must never
/// reach a block. That needs four things:
///
/// 1. The earlier messages are in the blocks into which nodeos executed them. Otherwise nodeos undid one, and may have
///    refused this one only for that reason.
/// 2. No nodeos holds the transaction from an earlier delivery, or it has expired and is in no block of its life.
/// 3. No later leader executes it.
/// 4. No block has it already, as in the tracker's rule "proved refusal". A client may publish a committed transaction again.
///
/// An acknowledgement cannot ensure the third, because AMQP never confirms one. Say peer 1 refuses message 7, which needs an
/// account that message 8 creates, and acknowledges both. A quorum queue drops the acknowledgements with the connection, and
/// gives message 7 to peer 2, where it is valid. So the reply waits until the group's log has the refusal, and every leader
/// looks there before it executes a message.
///
/// The log need only keep twice `limit` refusals. A broker applies a session's acknowledgements in order, and delivers returned
/// messages before new ones. So while it has message 7, it deletes none that was acknowledged later, and delivers at most `limit`
/// of them. At most `limit` more were acknowledged earlier by the mode `received`.
extension OrderedQueue {
    /// How long a doubtful message waits for its expiration. RabbitMQ closes a channel that keeps a message for 30
    /// minutes (`consumer_timeout`).
    static let longestDoubt = Duration.seconds(900)

    mutating func refused(_ index: Int, _ reply: NodeosReply, _ now: Instant, _ facts: Facts) {
        actions.append(.notExecuted(items[index].id))
        items[index].slot = nil
        // No earlier message can change an expiration. nodeos judges it by its own clock, so it counts only with a later block.
        guard NodeosVerdict(reply) != .expired else {
            let isPast: Bool = facts.isPast(items[index].transaction.expiration)
            return isPast ? settleExpired(index, reply, now, facts) : doubt(index, reply, now)
        }
        items[index].phase = .refused(reply)
        guard reply.mayBlameMachine else { return }
        items[index].tooSlowAttempts += 1
        if items[index].tooSlowAttempts < NodeosReply.attemptsIfTooSlow { items.queueAgain(index) }
    }

    /// nodeos may have kept the transaction, and then calls a second attempt a duplicate. If the error comes again, the
    /// message becomes doubtful. Ending the session instead would let one such message stop the queue until it expires.
    mutating func inconclusive(_ index: Int, _ reply: NodeosReply) {
        items[index].mayBeElsewhere = true
        items[index].slot = nil
        if items[index].wasRetried { items[index].phase = .refused(reply) } else { items.queueAgain(index) }
        items[index].wasRetried = true
    }

    /// Settles the refusals that no open message precedes.
    mutating func settleRefusals(_ now: Instant, _ facts: Facts) {
        var start = 0
        for _ in 0..<Self.mostInOneStep {
            guard let index = items.all[start...].firstIndex(where: { !$0.isDoubtful }),
                case .refused(let reply) = items[index].phase
            else { return }
            start = index
            settle(index, reply, now, facts)
        }
    }

    /// The message at `index` came into a later block than expected, so nodeos had undone it in between.
    mutating func retryRefusals(after index: Int) {
        let tag = items[index].delivery.tag
        guard tag < retriedAfterTag ?? .max else { return }
        retriedAfterTag = tag
        for later in (0..<items.reachedCount).dropFirst(index + 1) {
            if case .refused = items[later].phase { items.queueAgain(later) }
        }
    }

    private mutating func settle(_ index: Int, _ reply: NodeosReply, _ now: Instant, _ facts: Facts) {
        guard !items[index].mayBeElsewhere else { return doubt(index, reply, now) }
        guard reply.isRefusalOfExecution || isInNoBlock(index, facts) else { return giveUp(index, reply, now) }
        guard let digest = items[index].digest else { return fail(index, reply, now) }
        unrecorded.add(items.remove(at: index), digest, reply)
    }

    mutating func recordEnded(_ isCommitted: Bool, _ now: Instant) {
        for refusal in unrecorded.entryEnded(isCommitted: isCommitted) { fail(refusal.item, refusal.reply, now) }
    }

    /// - Returns: whether the message was refused before. It has left `items` then.
    mutating func repeatRefusal(_ index: Int, _ now: Instant, _ facts: Facts) -> Bool {
        guard let digest = items[index].digest else { return false }
        if let code = facts.refusal(digest) {
            fail(index, .refusedBefore(code: code), now)
        } else if let reply = unrecorded.reply(to: digest) {
            unrecorded.add(items.remove(at: index), digest, reply)
        } else if let code = facts.inheritedRefusal(digest) {
            // This acknowledgement can be lost, too, and the other region may be down when the next leader asks.
            unrecorded.add(items.remove(at: index), digest, .refusedBefore(code: code))
        } else {
            return false
        }
        return true
    }

    mutating func doubt(_ index: Int, _ reply: NodeosReply?, _ now: Instant) {
        // Doubtful messages must leave room for others, because the broker delivers only `limit` at a time.
        guard doubtfulCount < limit / 2 else { return giveUp(index, reply, now) }
        doubtfulCount += 1
        items[index].phase = .doubtful(reply)
        items[index].message = nil
    }

    /// `block` does not contain the doubtful message.
    mutating func endDoubt(
        _ index: Int, _ refusal: NodeosReply?, at block: CommittedBlock.Reference, _ now: Instant, _ facts: Facts
    ) {
        let item = items[index]
        guard block.isAfter(item.transaction.expiration) else {
            if now - item.since >= Self.longestDoubt { giveUp(index, refusal, now) }
            return
        }
        guard let refusal else { return expire(index, because: "after repeated slow or failed attempts", now, facts) }
        settleExpired(index, refusal, now, facts)
    }

    private func isInNoBlock(_ index: Int, _ facts: Facts) -> Bool {
        items[index].isInNoBlock || facts.isInNoBlock(items[index].transaction)
    }

    /// The chain has passed the expiration of a refused message.
    private mutating func settleExpired(_ index: Int, _ refusal: NodeosReply, _ now: Instant, _ facts: Facts) {
        if let place = facts.known(items[index].id) { return commit(index, place, now) }
        // The refusal is no proof: nodeos raises some before it looks for a duplicate, and it may be on another branch.
        if isInNoBlock(index, facts) { fail(index, refusal, now) } else { giveUp(index, refusal, now) }
    }

    /// The chain has passed the expiration of a message that nodeos has not refused.
    mutating func expire(_ index: Int, because reason: String, _ now: Instant, _ facts: Facts) {
        let item = items[index]
        if let place = facts.known(item.id) { return commit(index, place, now) }
        guard item.isInNoBlock else { return giveUp(index, nil, now) }
        let expiration = item.transaction.expiration
        fail(index, .expired(item.id, expiration: expiration, because: reason), now)
    }

    mutating func fail(_ index: Int, _ reply: NodeosReply, _ now: Instant) { fail(items.remove(at: index), reply, now) }

    private mutating func fail(_ item: Item, _ reply: NodeosReply, _ now: Instant) {
        counters.failed += 1
        finish(item, .failed, QueueReply.failed(item.id, reply), now)
    }

    mutating func giveUp(_ index: Int, _ refusal: NodeosReply?, _ now: Instant) {
        counters.failed += 1
        let item = items.remove(at: index)
        finish(item, .unknown, QueueReply.unknown(item.id, refusal: refusal), now)
    }
}

extension OrderedQueue.Item {
    var isDoubtful: Bool { if case .doubtful = phase { true } else { false } }
}
