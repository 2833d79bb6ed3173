// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Leadership
import NIOCore
import ProducerHA
import Raft

// Carries out the waits that `Drain` asks for.

extension NodeosAttachment {
    var isDraining: Bool { drainState.isDraining }

    /// Drains after this peer's next block is committed. Drains at once if a block was just committed, or if this peer
    /// is not producing.
    func drainAfterNextBlock() -> EventLoopFuture<Void> {
        let now = Clock.now()
        let isProducing = group.obstacle(with: self, at: now) == nil && driver.status.isReadyToProduce
        guard drainState.waitsForNextBlock(isProducing: isProducing, at: now) else { return drain() }
        return nextBlockWaiters.wait(
            on: group.eventLoop, atMost: TimeAmount(Drain.longestWaitForNextBlock), fallback: ()
        )
        .assumeIsolated().flatMap { self.drain() }.nonisolated()
    }

    /// Call this after each commit of a block.
    func resumeDrains() {
        drainState.sawBlock(asLeader: group.isLeader, at: Clock.now())
        nextBlockWaiters.resume(with: ())
        if signatures?.permit.outstanding == nil { drainWaiters.resume(with: ()) }
    }

    /// Stops signing. Completes when the signed block is committed, or when waiting for it is pointless.
    func drain(hangs: Bool = false) -> EventLoopFuture<Void> {
        let mustWait = drainState.begin(
            hasUncommittedSignature: signatures?.permit.outstanding != nil,
            canDeliver: !hangs && driver.status.isReachable)
        follow(Clock.now())
        guard mustWait else { return group.eventLoop.makeSucceededVoidFuture() }
        return drainWaiters.wait(on: group.eventLoop, atMost: TimeAmount(Drain.longestWaitForCommit), fallback: ())
    }

    func undrain() {
        drainState.end()
        follow(Clock.now())
    }
}
