// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Antelope
import Raft

/// Decides from committed blocks which waiting transactions are committed or expired.
extension TransactionTracker {
    mutating func committed(_ block: CommittedBlock, _ now: Instant) {
        index.append(block)
        for place in block.transactions {
            for key in keys[place.receipt.id] ?? [] { finish(key, in: place, now) }
        }
        if !block.isWhole { noteMissedBlocks() }
        for (key, entry) in entries {
            guard let id = entry.id, let expiration = entry.expiration, isPast(expiration) else { continue }
            expire(entry, key: key, id: id, expiration: expiration, at: now)
        }
    }

    /// A trace from an abandoned block is left out. Among other producers a trace is speculative anyway.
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
        for key in entries.keys { entries[key]?.wasNew = false }
    }

    /// Whether the nodeos that executed a transaction would have refused it if a block before the index contained it.
    ///
    /// A sole producer's nodeos executes only on the group's head. Among other producers it may lag, and may have added
    /// a turn of its own to an old block.
    func hasBlocksBeforeIndex(nodeosOf reply: NodeosReply) -> Bool {
        guard source == .irreversibleBlocks else { return true }
        guard let first = index.first, let pending = reply.blockNumber else { return false }
        return pending > first.number && pending - first.number >= ProducerSchedule.turn
    }

    func isPast(_ expiration: UInt32) -> Bool { index.last?.isAfter(expiration) ?? false }

    /// Whether the index reaches back far enough to show that no block contains a transaction with this expiration.
    public func covers(_ expiration: UInt32) -> Bool {
        source != .ownBlocks && index.covers(expiration, maxLifetime: bounds.maxLifetime)
    }

    /// Reports a transaction as expired only if no block that this peer has not seen can contain it.
    private mutating func expire(_ entry: Entry, key: Key, id: TransactionID, expiration: UInt32, at now: Instant) {
        guard let first = index.first, let last = index.last, source != .ownBlocks, entry.wasNew || covers(expiration)
        else {
            if entry.clients.isEmpty { finish(key, .unknown, nil, now) }
            return
        }
        let fate = Expired(id: id, expiration: expiration, passedBy: last, since: first)
        if expired.updateValue(fate, forKey: id) == nil { expiredInOrder.append(id) }
        if expiredInOrder.count > bounds.expired { expired[expiredInOrder.removeFirst()] = nil }
        finish(key, .expired, .expired(fate), now)
    }

    /// The committed blocks whose transactions are known.
    var blocks: BlockRange? {
        guard let first = index.first, let last = index.last else { return nil }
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
