// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import ReplicatedState
import Vocabulary

/// Whether the head of the dialled nodes keeps rising above the log of a peer that has no leader.
///
/// Rule "rising head": a sole producer's peer does not continue alone meanwhile. Its gate keeps those blocks from nodeos, so
/// they prove nothing, and the operator's word always outweighs them.
///
/// Say peer 3 is cut off from peers 1 and 2 at block 15, and an API node offers it their blocks 44, 45 and 46. As a survivor
/// it could not begin, but it would supersede the other two when the network is repaired, and the chain would stop.
struct RisingHead {
    /// A node soon stops sending blocks to a nodeos that takes none. Its head then shows only in handshakes, which come every
    /// 10 s (`p2p-keepalive-interval-ms`), and the first of them after 20 s.
    static let memorySeconds = 30
    private static let memory = Duration.seconds(memorySeconds)
    /// Rises within this time may be the handshakes of new links, which name the last blocks of the lost peers.
    private static let shortestRise = Duration.seconds(2)

    private var rise: (head: AnnouncedHead, began: Instant, lastAt: Instant)?

    fileprivate mutating func note(_ head: AnnouncedHead, at now: Instant) {
        guard head.height > rise?.head.height ?? 0 else { return }
        let began = rise.flatMap { now - $0.lastAt < Self.memory ? $0.began : nil }
        rise = (head, began ?? now, now)
    }

    fileprivate func value(at now: Instant) -> AnnouncedHead? {
        guard let rise, now - rise.lastAt < Self.memory else { return nil }
        return rise.lastAt - rise.began >= Self.shortestRise ? rise.head : nil
    }
}

extension NodeosGuard {
    mutating func noteRise(_ head: AnnouncedHead, _ facts: Facts) {
        if facts.replica.raft.leader != nil {
            risingHead = RisingHead()
        } else if isAboveLog(head, facts) {
            risingHead.note(head, at: facts.now)
        }
    }

    /// The height of the rising head, if it stands against this peer's continuing alone.
    package func risingHeight(_ facts: Facts) -> UInt32? {
        guard !isAmongOthers, facts.replica.raft.leader == nil, let head = risingHead.value(at: facts.now) else {
            return nil
        }
        return isAboveLog(head, facts) ? head.height : nil
    }

    private func isAboveLog(_ head: AnnouncedHead, _ facts: Facts) -> Bool {
        head.showsBlocks(above: facts.state.lastBlock?.block.number ?? 0)
    }
}
