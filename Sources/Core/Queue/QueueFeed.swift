// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import Transactions
import Vocabulary

/// One `OrderedQueue` after the other, for each session with the broker, and the `OvertakingWatch` that outlives them.
/// A value without clock or I/O.
package struct QueueFeed {
    /// The latest session's. It is over while there is no session.
    package private(set) var queue: OrderedQueue
    private var overtaking = OvertakingWatch()
    private let isWatched: Bool
    private var costly: CostlyAttempts

    package init(mode: AckMode, limit: Int, hasSignatureGate: Bool) {
        queue = OrderedQueue(mode: mode, limit: limit)
        queue.close()
        costly = CostlyAttempts(limit: limit)
        // In the other modes, a lost transaction is not delivered again.
        isWatched = mode == .inBlock && hasSignatureGate
    }

    // MARK: - Sessions

    /// Whether a peer that produces may have a session.
    package var allowsSession: Bool { overtaking.isInOrder }

    package mutating func open() {
        for id in queue.leftInDoubt { costly.note(id) }
        var next = OrderedQueue(mode: queue.mode, limit: queue.limit, counters: queue.counters)
        next.unrecorded = queue.unrecorded
        queue = next
    }

    package mutating func close() { queue.close() }

    /// Blocks and `recorded` must be passed also while there is no session.
    package mutating func step(_ event: OrderedQueue.Event, at now: Instant, facts: OrderedQueue.Facts) -> [OrderedQueue
        .Action]
    {
        if case .committed(let block) = event { sawInLog(block) }
        let actions = queue.step(event, at: now, facts: completed(facts))
        for action in actions {
            switch action {
            case .execute(_, let id): if isWatched { overtaking.gave(id) }
            case .notExecuted(let id), .setAside(let id): overtaking.finished(id)
            case .done(let id, let ending, _):
                costly.forget(id)
                if ending != .committed { overtaking.finished(id) }
            case .search, .publish, .record, .acknowledge, .reject, .end: break
            }
        }
        return actions
    }

    private func completed(_ facts: OrderedQueue.Facts) -> OrderedQueue.Facts {
        var facts = facts
        facts.isTooCostly = costly.areUsedUp
        return facts
    }

    /// The call for an `execute` of any session has ended.
    package mutating func callEnded(for id: TransactionID, after time: Duration) {
        if isWatched { overtaking.answered() }
        if time > TransactionTracker.slowAttempt { costly.note(id) }
    }

    /// The group has committed this block. Among other producers, `step` gets it only when it is irreversible.
    package mutating func sawInLog(_ block: CommittedBlock) {
        for receipt in block.receipts { overtaking.finished(receipt.id) }
    }

    // MARK: - The signature gate

    /// A new block would have the transactions in their order.
    package var allowsNewBlock: Bool { overtaking.allowsNewBlock }

    /// The gate has decided about a new block by `allowsNewBlock`.
    package mutating func newBlockWasJudged() { _ = overtaking.maySign() }

    package mutating func signedBlockWasCommitted() { overtaking.ownBlockCommitted() }

    /// nodeos got no signature.
    /// - Returns: whether it may have lost transactions. Then the session must end. No block is signed while a call to
    ///   nodeos is open, so no response may wait for one any longer.
    package mutating func signatureWasRefused() -> Bool { overtaking.refused() }
}
