// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft

/// How far the head has moved since the last vote, and since the irreversible block last did.
struct ChainProgress {
    /// A value, and the head at which it was first seen.
    private struct Sighting<Value: Equatable> {
        var value: Value
        var head: UInt32

        func blocks(until later: UInt32) -> UInt32 { later - min(later, head) }
    }

    /// Even with Savanna, the irreversible block moves only after this many new blocks.
    private static let blocksForFinality: UInt32 = 3

    private var head: UInt32?
    private var vote: Sighting<UInt64?>?
    private var irreversible: Sighting<UInt32?>?
    /// Since when enough blocks have come for the irreversible block to move.
    private var finalityDueSince: Instant?

    /// - Parameters:
    ///   - head: nil while nodeos does not answer.
    ///   - stamp: changes with each vote of another producer.
    ///   - showsVotes: whether the gate would see such a vote. Only blocks of that time count as blocks without votes.
    mutating func saw(
        head: UInt32?, irreversible number: UInt32?, vote stamp: UInt64?, showsVotes: Bool, at now: Instant
    ) {
        guard let head else {
            self = ChainProgress()
            return
        }
        self.head = head
        if vote == nil || vote?.value != stamp { vote = Sighting(value: stamp, head: head) }
        if !showsVotes { vote = nil }
        if irreversible == nil || irreversible?.value != number { irreversible = Sighting(value: number, head: head) }
        if let irreversible, irreversible.blocks(until: head) < Self.blocksForFinality { finalityDueSince = now }
    }

    var blocksWithoutVotes: UInt32? { head.flatMap { vote?.blocks(until: $0) } }

    func irreversibleAge(at now: Instant) -> Duration? { finalityDueSince.map { now - $0 } }
}
