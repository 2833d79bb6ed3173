// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Raft
import Vocabulary

/// Decides from committed blocks which waiting transactions are committed or expired.
///
/// A transaction is expired when a block is later than its expiration, and it is proved that no block up to that one
/// contains it. The index is linked by ids and shows that for its own blocks. For those before it, there are two proofs:
/// the index reaches back to the transaction's reference block, or a nodeos that had them executed the transaction.
///
/// Say a payment is in block 100, and its client got no answer. Peer 2 restarts with an index that begins at 105, and the client
/// sends the payment there. Block 130 is later than its expiration, and the index does not have it. If peer 2 answered "expired",
/// the client would sign it anew, and pay twice.
extension TransactionTracker {
    /// Rule "receipt": only a transaction's receipt in a committed block confirms it, or among other producers its
    /// receipt in an irreversible block. nodeos's answer does not. Say leader 1's nodeos executes a payment for block
    /// 101a, and its machine fails before the commit. Peer 2 commits 101b without the payment, and a client that had
    /// been told of its success would not send it again.
    mutating func committed(_ block: CommittedBlock, _ now: Instant) {
        guard block.reference != index.last else { return }
        if source != .ownBlocks, let last = index.last, block.previous != last.id { resetIndex() }
        index.append(block)
        for place in block.transactions {
            for key in keys[place.receipt.id] ?? [] { finish(key, in: place, now) }
        }
        if !block.isWhole { noteMissedBlocks() }
        for (key, entry) in entries {
            guard let transaction = entry.transaction else { continue }
            if !entry.isInNoBlock {
                // `load` may have added its block since it came.
                if let place = index[transaction.id] {
                    finish(key, in: place, now)
                    continue
                }
                if isInNoBlock(transaction) { entries[key]?.isInNoBlock = true }
            }
            if isPast(transaction.expiration) { expire(key, transaction, at: now) }
        }
    }

    /// Rule "own trace": a sole producer's confirmation leaves out a trace from a block that was never committed. Among
    /// other producers a trace is speculative anyway. Say leader 1 executes a payment for 101a and is cut off, and peer
    /// 2 commits the payment in 102b. The trace from 101a would show the client a state that the chain never had.
    mutating func finish(_ key: Key, in place: CommittedTransaction, _ now: Instant) {
        var reply = entries[key]?.reply
        if source == .wholeLog, reply?.mayDescribe(place.block) == false { reply = nil }
        finish(key, .committed, .committed(place, reply: reply), now)
    }

    mutating func resetIndex() {
        index.removeAll()
        noteMissedBlocks()
    }

    /// Missing blocks may contain any of the transactions.
    private mutating func noteMissedBlocks() {
        for key in entries.keys { entries[key]?.isInNoBlock = false }
    }

    /// Whether the nodeos that executed a transaction is proved to have had the blocks before the index. It would have
    /// refused the transaction if one of them contained it.
    ///
    /// Its trace names a height, but no id. That suffices where the log has all blocks: below its head, which the group
    /// may have orphaned, a nodeos has only committed ones. Among other producers it may be on any branch.
    func hasBlocksBeforeIndex(nodeosOf reply: NodeosReply) -> Bool {
        guard source == .wholeLog, let first = index.first, let pending = reply.blockNumber else { return false }
        return pending > first.number
    }

    /// Whether a committed block is later than this expiration.
    public func isPast(_ expiration: UInt32) -> Bool { index.last?.isAfter(expiration) ?? false }

    /// Whether the index proves that no block so far contains the transaction.
    public func isInNoBlock(_ transaction: UnpackedTransaction) -> Bool {
        source != .ownBlocks && index.reachesBack(to: transaction.referenceBlock) && index[transaction.id] == nil
    }

    /// The next block to `load` in a search for the transaction. Nil if the index has it, or no earlier block can.
    public func blockToSearch(for transaction: UnpackedTransaction) -> BlockID? {
        source == .ownBlocks || index[transaction.id] != nil || isInNoBlock(transaction) ? nil : index.beforeFirst
    }

    mutating func expire(_ key: Key, _ transaction: UnpackedTransaction, at now: Instant) {
        guard let entry = entries[key] else { return }
        guard entry.isInNoBlock, let first = index.first, let last = index.last else {
            // After nodeos's own "expired", no execution can bring the proof any more.
            if let refusal: NodeosReply = entry.refusal, NodeosVerdict(refusal) == .expired {
                return giveUp(key, refusal, now)
            }
            if entry.clients.isEmpty { finish(key, .unknown, nil, now) }
            return
        }
        let id = transaction.id
        let fate = Expired(id: id, expiration: transaction.expiration, passedBy: last, since: first)
        if expired.updateValue(fate, forKey: id) == nil { expiredInOrder.append(id) }
        if expiredInOrder.count > bounds.expired { expired[expiredInOrder.removeFirst()] = nil }
        finish(key, .expired, .expired(fate), now)
    }

    /// The heights at which the transactions of every block are known. The group's own blocks are not all of a range.
    var blocks: BlockRange? {
        guard source != .ownBlocks, let first = index.first, let last = index.last else { return nil }
        return BlockRange(from: first.number, to: last.number, toTime: last.slot.instant)
    }

    /// What is known about a transaction at this moment.
    public func lookUp(_ id: TransactionID) -> TransactionDocument {
        var document = TransactionDocument(transactionID: "\(id)", state: .unknownHere)
        if let place = index[id] {
            document.state = .committed
            document.blockNum = place.block.number
            document.blockID = place.block.id.hex
            document.blockTime = place.block.slot.instant
            document.receiptStatus = place.receipt.status.jsonName
        } else if let entry = keys[id]?.lazy.compactMap({ entries[$0] }).first {
            document.state = .waiting
            document.handedIn = mayBeAtNodeos(id)
            document.expiration = entry.expiration.map { UTCInstant(seconds: $0) }
            document.notInBlocks = blocks
        } else if let end = expired[id] {
            let last = end.passedBy
            document.state = .expired
            document.expiration = UTCInstant(seconds: end.expiration)
            document.notInBlocks = BlockRange(from: end.since.number, to: last.number, toTime: last.slot.instant)
        } else {
            document.notInBlocks = blocks
        }
        return document
    }
}
