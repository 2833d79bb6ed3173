// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft

/// Brings nodeos the blocks that another node is said to have. Every start that lacks blocks uses it, and has its own rule
/// for what follows if they never come.
///
/// The gate asks every linked node for them (`P2PBlockRequest`), and repeats that while no block comes. nodeos's own requests
/// are not enough. On a chain that stands still, Spring can end its synchronization one block short. It also starts no new
/// request for 5 s after one that went unanswered (`net_plugin.cpp`, `sync_recently_active`).
struct BlockFetch {
    /// How long a nodeos that is behind may catch up by itself.
    static let catchUpTime = Duration.seconds(1)
    /// Time for connections, handshakes and one request.
    static let round = Duration.seconds(3)

    enum Step: Equatable {
        case ask
        case wait
        /// No block has come within the timeout.
        case over
    }

    private struct Progress {
        /// Only blocks up to the first goal count, because on a chain that moves, a slow nodeos might never reach the present one.
        let goal: UInt32
        var reached: UInt32
        var since: Instant
        var requestDue: Instant
    }

    private var progress: Progress?
    /// When the next step can differ from the last one; nil unless the fetch runs.
    private(set) var nextWake: Instant?

    var hasBegun: Bool { progress != nil }

    /// Call this regularly while blocks are missing.
    /// - Parameters:
    ///   - delay: how long nodeos may first catch up by itself.
    ///   - timeout: counts from the last block that came; nil for none.
    mutating func step(upTo goal: UInt32, having height: UInt32, delay: Duration, timeout: Duration?, at now: Instant)
        -> Step
    {
        var current = progress ?? Progress(goal: goal, reached: height, since: now, requestDue: now + delay)
        defer { progress = current }
        if min(height, current.goal) > current.reached {
            (current.reached, current.since, current.requestDue) = (height, now, now + Self.catchUpTime)
        }
        let end = timeout.map { current.since + $0 }
        if let end, now >= end {
            nextWake = nil
            return .over
        }
        let isDue = now >= current.requestDue
        if isDue { current.requestDue = now + Self.round }
        nextWake = earlier(current.requestDue, end)
        return isDue ? .ask : .wait
    }
}

extension NodeosGuard {
    /// - Returns: whether the wait for the blocks continues.
    mutating func carryOut(_ step: BlockFetch.Step, keepsAcceptedLinks: Bool = false) -> Bool {
        if step == .ask {
            actions.append(.askForBlocks(after: lastPublicBlock, keepsAcceptedLinks: keepsAcceptedLinks))
        }
        return step != .over
    }

    /// A block of nodeos's chain that the other nodes have, too. The head may be the group's own uncommitted block, and they
    /// may have another of that height.
    private var lastPublicBlock: BlockID? {
        status.head.map { head in head.blockNumber > 1 ? committedIDs[head.blockNumber - 1] ?? head : head }
    }
}
