// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import DequeModule
import ReplicatedState

/// The ids of the latest committed blocks by height, with which the p2p gate judges blocks without reading the log.
package struct CommittedIDs {
    static let most = 20_000

    /// Ascending by height. Among other producers, millions of heights can lie between two of them.
    private var ids: Deque<BlockID> = []
    var branch = Branch()

    package init() {}

    package subscript(number: UInt32) -> BlockID? {
        let place = place(of: number)
        return place < ids.count && ids[place].blockNumber == number ? ids[place] : nil
    }

    /// The place of the first id at or above this height.
    private func place(of number: UInt32) -> Int {
        var (low, high) = (0, ids.count)
        while low < high {
            let middle = (low + high) / 2
            if ids[middle].blockNumber < number { low = middle + 1 } else { high = middle }
        }
        return low
    }

    package mutating func insert(_ id: BlockID) {
        let number = id.blockNumber
        branch.applied(number)
        let place = place(of: number)
        if place < ids.count, ids[place].blockNumber == number { ids[place] = id } else { ids.insert(id, at: place) }
        if ids.count > Self.most { ids.removeFirst() }
    }

    /// Applies what an entry says about earlier blocks. Must be called before its block is inserted.
    package mutating func follow(_ change: BranchChange) {
        guard let first = branch.follow(change, id: { [self] in self[$0] }) else { return }
        ids.removeSubrange(place(of: first)...)
    }

    mutating func removeAll() { self = CommittedIDs() }
}
