// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import ReplicatedState
import Transactions

/// The refusals whose replies wait for the group's log. One entry is under way at a time, and at most one follows each block,
/// so that invalid transactions can neither keep the disks busy nor displace the blocks from the log.
struct UnrecordedRefusals {
    struct Refusal {
        var item: OrderedQueue.Item
        let digest: Checksum256
        let reply: NodeosReply
    }

    private enum Proposal: Equatable {
        /// It has the first `count` of `all`.
        case ofThisSession(count: Int)
        case ofEarlierSession
    }

    /// `transaction_exception`, for a trace whose exception has no code.
    private static let generalErrorCode: UInt64 = 3_040_000

    /// In the order of their replies. The broker's prefetch bounds them.
    private(set) var all: [Refusal] = []
    private var replies: [Checksum256: NodeosReply] = [:]
    private var proposal: Proposal?
    private var mayPropose = true

    /// Nothing may be executed meanwhile. Say message 7 comes again and is executed, and then the entry with its refusal is
    /// committed. A third delivery would be answered as refused, while nodeos holds the transaction.
    var awaitsEarlierSession: Bool { proposal == .ofEarlierSession }

    func reply(to digest: Checksum256) -> NodeosReply? { replies[digest] }

    mutating func add(_ item: OrderedQueue.Item, _ digest: Checksum256, _ reply: NodeosReply) {
        var refusal = Refusal(item: item, digest: digest, reply: reply)
        refusal.item.message = nil
        all.append(refusal)
        replies[digest] = reply
    }

    /// A block was committed.
    mutating func allowEntry() { mayPropose = true }

    /// The next entry, if one is due.
    mutating func propose(limit: Int) -> RefusedMessages? {
        guard mayPropose, proposal == nil, !all.isEmpty else { return nil }
        let batch = all.prefix(min(2 * limit, OrderedQueue.mostInOneStep))
        (proposal, mayPropose) = (.ofThisSession(count: batch.count), false)
        var entry = RefusedMessages(capacity: 2 * limit)
        for refusal in batch { entry.add(refusal.digest, errorCode: refusal.reply.errorCode ?? Self.generalErrorCode) }
        return entry
    }

    /// - Returns: the refusals that are final now. The others go into the next entry.
    mutating func entryEnded(isCommitted: Bool) -> [Refusal] {
        guard case .ofThisSession(let count) = proposal.take(), isCommitted else { return [] }
        let recorded = Array(all.prefix(count))
        all.removeFirst(count)
        for refusal in recorded { replies[refusal.digest] = nil }
        return recorded
    }

    /// - Returns: the messages, which get no reply from this session.
    mutating func endSession() -> [OrderedQueue.Item] {
        if proposal != nil { proposal = .ofEarlierSession }
        defer { (all, replies) = ([], [:]) }
        return all.map(\.item)
    }
}
