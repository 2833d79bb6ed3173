// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOCore
import ProducerHA
import Raft

// Draining: before a leader hands over, it stops signing and waits until the block that it has signed is committed.

extension NodeosAttachment {
    /// Limit for the wait for the next block. Right after a block, a successor has almost a whole slot to make its own.
    static let longestSlot = TimeAmount.milliseconds(600)
    private static let recently = Duration.milliseconds(100)

    /// Drains after this peer's next block is committed. Drains at once if a block was just committed, or if this peer
    /// is not producing.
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

    /// Stops signing. Completes when the signed block is committed, or after `drainTime`.
    /// - Parameter hangs: nodeos is stuck, so waiting for its block is pointless.
    func drain(hangs: Bool = false) -> EventLoopFuture<Void> {
        drains += 1
        follow(Clock.now())
        // A nodeos that has exited will not deliver its block.
        guard signatures?.permit.outstanding != nil, !hangs, driver.status.isReachable else {
            return node.eventLoop.makeSucceededVoidFuture()
        }
        return drainWaiters.wait(on: node.eventLoop, atMost: Self.drainTime, fallback: ())
    }

    /// Ends one drain, whether or not its purpose was achieved. Signing resumes when all drains have ended.
    func undrain() {
        drains = max(0, drains - 1)
        follow(Clock.now())
    }

    /// Hands over if this peer's nodeos is unhealthy or makes no block, and another peer's nodeos is healthy.
    func leaveLeadershipIfUnhealthy(_ now: Instant) {
        let replica = node.replica
        guard node.isLeader, !node.isHandingOver, !replica.isShuttingDown,
            replica.state.region.activity == .active || replica.state.region.epoch == 0, handOvers.isOver(now),
            case let isOverdue = isBlockOverdue(now), isOverdue || !isHealthy
        else { return }
        guard let best = replica.bestSuccessor(among: replica.peersWithHealthyNodeos, at: now) else { return }
        handOvers.start(now)
        node.logger.warning(
            "hands leadership to peer \(best), whose nodeos is well: \(reasonToLeave(isOverdue: isOverdue))")
        node.handOver(to: best, after: drain(hangs: isOverdue))
    }

    private func reasonToLeave(isOverdue: Bool) -> String {
        if let obstacle { return obstacle.rawValue }
        if let lag { return "the local nodeos lacks \(lag) blocks of the chain" }
        if isOverdue { return "the local nodeos makes no block" }
        return lacksVotes ? "the local nodeos gets no finalizers' votes" : "the local nodeos is not well"
    }
}

/// The pause between retries. It doubles each time, from `first` up to `last`.
struct Backoff {
    let first: Duration
    let last: Duration
    private(set) var current: (pause: Duration, start: Instant)?

    func isOver(_ now: Instant) -> Bool { current.map { now - $0.start >= $0.pause } ?? true }

    mutating func start(_ now: Instant) { current = (min(current.map { $0.pause * 2 } ?? first, last), now) }

    mutating func reset() { current = nil }
}
