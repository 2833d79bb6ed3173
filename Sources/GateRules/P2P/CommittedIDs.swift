// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import ProducerHA

/// The ids of the latest committed blocks by height, with which the p2p gate judges blocks without reading the log.
package struct CommittedIDs {
    static let most = 20_000

    private var ids: [UInt32: BlockID] = [:]
    private var lowest: UInt32 = .max
    var branch = Branch()

    package init() {}

    package subscript(number: UInt32) -> BlockID? { ids[number] }

    package mutating func insert(_ id: BlockID) {
        let number = id.blockNumber
        branch.applied(number)
        ids[number] = id
        lowest = min(lowest, number)
        while ids.count > Self.most {
            ids[lowest] = nil
            lowest += 1
        }
    }

    /// Applies what an entry says about earlier blocks. Must be called before its block is inserted.
    package mutating func follow(_ turn: ChainTurn) {
        guard let first = branch.follow(turn, id: { ids[$0] }) else { return }
        ids = ids.filter { $0.key < first }
        lowest = ids.keys.min() ?? .max
    }

    mutating func removeAll() { self = CommittedIDs() }

    /// What the log says about the height of a block, from memory.
    /// - Parameter ofAllProducers: the log contains every block of the chain.
    package func height(of id: BlockID, in state: GroupState, ofAllProducers: Bool) -> P2PHeight {
        let number = id.blockNumber
        guard let head = state.head?.block, number <= head.number else { return .aboveTheHead }
        if let superseded = state.region.superseded {
            // With several producers, the chain may contain blocks that only this region had.
            guard ofAllProducers, number >= firstLost(superseded), id != superseded.by.inherited else {
                return .belowTheLog
            }
            guard let own = ids[number] else { return .maybeOrphaned }
            return own == id ? .orphaned : .belowTheLog
        }
        if number == head.number { return .committed(head.id) }
        return ids[number].map { .committed($0) } ?? .belowTheLog
    }

    /// If this region has the block from which the other region continued, that block and all below it belong to the
    /// chain.
    private func firstLost(_ superseded: RegionState.Superseded) -> UInt32 {
        guard let fork = superseded.by.inherited, ids[fork.blockNumber] == fork else { return superseded.lostFrom }
        return fork.blockNumber
    }
}
