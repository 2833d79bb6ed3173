// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope

/// Keeps the queue's order when nodeos discards a block. Without a signature, nodeos forgets the block's transactions,
/// and later ones would overtake them in the next block. Only refusing that block's signature removes those again.
///
/// Outlives the sessions with the broker, as nodeos's memory does. A value without clock or I/O.
public struct OvertakingWatch: Sendable {
    /// Transactions that nodeos may hold, each with the number of own blocks that were committed without it.
    private var open: [TransactionID: Int] = [:]
    /// Those that were open when the uncommitted block was signed.
    private var signed: Set<TransactionID> = []
    /// Those that were open when a block was discarded. Some may be lost, and others in the next block.
    private var doubtful: Set<TransactionID> = []
    private var unanswered = 0

    public init() {}

    /// No transaction may be given to nodeos, and no block signed, until this is true.
    public var isInOrder: Bool { doubtful.isEmpty }

    public mutating func gave(_ id: TransactionID) {
        open[id] = 0
        unanswered += 1
    }

    /// A call to nodeos has ended, in any way.
    public mutating func answered() { unanswered -= 1 }

    /// The transaction was refused, or committed by any leader.
    public mutating func finished(_ id: TransactionID) {
        open[id] = nil
        signed.remove(id)
        doubtful.remove(id)
    }

    /// What `maySign` would answer now.
    public var allowsNewBlock: Bool {
        var copy = self
        return copy.maySign()
    }

    /// Decides about a new block. The block that was signed before is either committed or gone by now.
    public mutating func maySign() -> Bool {
        if !signed.isEmpty { doubtful = Set(open.keys) }
        signed = Set(open.keys)
        return isInOrder
    }

    /// A signature was refused. Returns whether the queue has to deliver its messages again.
    public mutating func refused() -> Bool {
        let hadOpen = !open.isEmpty
        // The first refusal may answer a request that timed out long ago, so it says nothing about the current block.
        if !isInOrder, unanswered == 0 { open = [:] }
        (signed, doubtful) = ([], Set(open.keys))
        return hadOpen
    }

    public mutating func ownBlockCommitted() {
        signed = []
        open = open.compactMapValues { $0 < OrderedQueue.maxBlocksLate ? $0 + 1 : nil }
    }
}
