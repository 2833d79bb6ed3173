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
        let promise = node.eventLoop.makePromise(of: Void.self)
        blockPromises.append(promise)
        node.eventLoop.assumeIsolated().scheduleTask(in: Self.longestSlot) { [weak self] in self?.endWaitForBlock() }
        return promise.futureResult.assumeIsolated().flatMap { [unowned self] in drain() }.nonisolated()
    }

    private func isBlockOverdue(_ now: Instant) -> Bool {
        guard node.replica.raft.commitIndex == node.replica.raft.lastIndex, node.replica.obstacle(at: now) == nil,
            let own = node.replica.state.head?.block.slot
        else { return false }
        let head = settings.producers == .all ? own : max(own, driver.status.headTime ?? own)
        return overdue.isOverdue(after: head, schedule: turns.schedule, at: now, wallClock: Clock.unixMilliseconds())
    }

    func endWaitForBlock() {
        let promises = blockPromises
        blockPromises = []
        for promise in promises { promise.succeed() }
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
        let promise = node.eventLoop.makePromise(of: Void.self)
        drainWaiters.append(promise)
        drainTimer =
            drainTimer
            ?? node.eventLoop.assumeIsolated().scheduleTask(in: Self.drainTime) { [weak self] in
                self?.endDrain(isOver: true)
            }
        return promise.futureResult
    }

    func endDrain(isOver: Bool = false) {
        guard !drainWaiters.isEmpty, isOver || signatures?.permit.outstanding == nil else { return }
        drainTimer?.cancel()
        drainTimer = nil
        let waiters = drainWaiters
        drainWaiters = []
        for waiter in waiters { waiter.succeed() }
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
    private var pause: Duration?
    private var startedAt: Instant?

    init(first: Duration, last: Duration) {
        self.first = first
        self.last = last
    }

    func isOver(_ now: Instant) -> Bool {
        guard let pause, let startedAt else { return true }
        return now - startedAt >= pause
    }

    mutating func start(_ now: Instant) {
        pause = min(pause.map { $0 * 2 } ?? first, last)
        startedAt = now
    }

    mutating func reset() { (pause, startedAt) = (nil, nil) }
}
