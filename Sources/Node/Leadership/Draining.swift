// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import NIOCore
import ProducerHA
import Raft

// Giving leadership away: what is signed is committed first, and a peer whose nodeos is not well does not keep it.

extension NodeosAttachment {
    /// Just after a block there is almost a whole slot's time for a successor to make the next one.
    static let longestSlot = TimeAmount.milliseconds(600)
    private static let recently = Duration.milliseconds(100)

    /// As `drain`, once the next block of this peer is committed. Does not wait if there was one a moment ago, or if it makes none.
    func drainAfterNextBlock() -> EventLoopFuture<Void> {
        let now = Clock.now()
        let isFresh = lastBlockAt.map { now - $0 < Self.recently } ?? true
        guard !isFresh, node.obstacle(at: now) == nil, driver.status.isReadyToProduce else { return drain() }
        return nextBlockWaiters.wait(on: node.eventLoop, atMost: Self.longestSlot, fallback: ())
            .assumeIsolated().flatMap { self.drain() }.nonisolated()
    }

    private func isBlockOverdue(_ now: Instant) -> Bool {
        guard node.replica.raft.commitIndex == node.replica.raft.lastIndex, node.replica.obstacle(at: now) == nil,
            let own = node.replica.state.head?.block.slot
        else { return false }
        let head = settings.producers == .all ? own : max(own, driver.status.headTime ?? own)
        return overdue.isOverdue(after: head, schedule: turns.schedule, at: now, wallClock: Clock.unixMilliseconds())
    }

    /// Call this after each commit of a block.
    func resumeDrains() {
        nextBlockWaiters.resume(with: ())
        if signatures?.permit.outstanding == nil { drainWaiters.resume(with: ()) }
    }

    /// Signs nothing more, and completes when what was signed is committed, or cannot be waited for any longer.
    /// - Parameter hangs: nothing more comes of nodeos.
    func drain(hangs: Bool = false) -> EventLoopFuture<Void> {
        drains += 1
        follow(Clock.now())
        // Of a nodeos that has ended nothing comes any more.
        guard signatures?.permit.outstanding != nil, !hangs, driver.status.isReachable else {
            return node.eventLoop.makeSucceededVoidFuture()
        }
        return drainWaiters.wait(on: node.eventLoop, atMost: Self.drainTime, fallback: ())
    }

    /// What it was for is over, whatever became of it. Signing goes on once nothing else wants it to stop.
    func undrain() {
        drains = max(0, drains - 1)
        follow(Clock.now())
    }

    /// Where another peer's nodeos is well and this one's is not, that peer should lead.
    func leaveLeadershipIfUnwell(_ now: Instant) {
        let replica = node.replica
        guard replica.raft.role == .leader, !node.isHandingOver, !replica.isShuttingDown,
            replica.state.region.activity == .active || replica.state.region.epoch == 0, handOvers.isOver(now),
            case let isOverdue = isBlockOverdue(now), isOverdue || !isWell
        else { return }
        guard let best = replica.bestSuccessor(among: replica.peersWithWellNodeos, at: now) else { return }
        handOvers.start(now)
        node.logger.warning(
            "hands leadership to peer \(best), whose nodeos is well: \(obstacle?.rawValue ?? (isOverdue ? "this one's makes no block" : "this one's is not"))"
        )
        node.handOver(to: best, after: drain(hangs: isOverdue))
    }
}

/// A pause that doubles each time.
struct Backoff {
    let first: Duration
    let last: Duration
    private(set) var current: (pause: Duration, start: Instant)?

    func isOver(_ now: Instant) -> Bool { current.map { now - $0.start >= $0.pause } ?? true }

    mutating func start(_ now: Instant) { current = (min(current.map { $0.pause * 2 } ?? first, last), now) }

    mutating func reset() { current = nil }
}
