// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import DequeModule

/// The messages of a session, in the order of their tags. There can be 65,535, most of which only wait for their turn. So no step
/// may look at all of them, and this type knows where the interesting ones are.
struct QueueItems {
    typealias Item = OrderedQueue.Item

    private(set) var all: Deque<Item> = []
    /// No message with a lower tag is queued.
    private var firstQueuedTag: UInt64 = 0
    /// No message with a higher tag has had its turn.
    private var lastReachedTag: UInt64 = 0
    /// For each transaction, how many messages have it, and the tag of the first one.
    private var copies: [TransactionID: (count: Int, tag: UInt64)] = [:]

    var count: Int { all.count }

    /// How many messages at the front have had their turn.
    var reachedCount: Int { firstIndex(from: lastReachedTag + 1) }

    /// Only `queueAgain` may make a message queued.
    subscript(index: Int) -> Item {
        _read { yield all[index] }
        _modify { yield &all[index] }
    }

    func index(of tag: UInt64) -> Int? {
        let index: Int = firstIndex(from: tag)
        return index < all.count && all[index].delivery.tag == tag ? index : nil
    }

    private func firstIndex(from tag: UInt64) -> Int {
        var (low, high): (Int, Int) = (0, all.count)
        while low < high {
            let middle: Int = (low + high) / 2
            if all[middle].delivery.tag < tag { low = middle + 1 } else { high = middle }
        }
        return low
    }

    /// Two messages with one transaction, perhaps with other signatures, share its fate.
    mutating func append(_ item: Item) {
        all.append(item)
        copies[item.transaction.id, default: (0, item.delivery.tag)].count += 1
        guard let twins = copies[item.transaction.id], twins.count > 1 else { return }
        all[all.count - 1].mayBeElsewhere = true
        if let first: Int = index(of: twins.tag) { all[first].mayBeElsewhere = true }
    }

    mutating func remove(at index: Int) -> Item {
        let item: Item = all.remove(at: index)
        copies[item.transaction.id]?.count -= 1
        if copies[item.transaction.id]?.count == 0 { copies[item.transaction.id] = nil }
        return item
    }

    mutating func queueAgain(_ index: Int) {
        all[index].phase = .queued
        firstQueuedTag = min(firstQueuedTag, all[index].delivery.tag)
    }

    /// The first queued message, whose turn it is now.
    mutating func reachNext() -> Int? {
        for index in firstIndex(from: firstQueuedTag)..<all.count {
            firstQueuedTag = all[index].delivery.tag
            guard case .queued = all[index].phase else { continue }
            lastReachedTag = max(lastReachedTag, firstQueuedTag)
            return index
        }
        return nil
    }
}
