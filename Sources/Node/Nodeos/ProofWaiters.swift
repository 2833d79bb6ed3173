// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Gate
import NIOCore
import Raft
import Vocabulary

/// The p2p gate's questions that `ProofQueue` has not answered yet.
struct ProofWaiters {
    fileprivate var runs: [ProofQueue.Ticket: EventLoopPromise<[P2POutgoingVerdict]>] = [:]
    fileprivate var names: [ProofQueue.Ticket: EventLoopPromise<Bool>] = [:]
    fileprivate var timer: (at: Instant, task: Scheduled<Void>)?
    fileprivate var isStopped = false
}

extension NodeosAttachment {
    func outgoing(blocks: [SignedBlockView]) -> EventLoopFuture<[P2POutgoingVerdict]> {
        guard !proofWaiters.isStopped else { return group.eventLoop.makeSucceededFuture(blocks.map { _ in .hold }) }
        let headers = blocks.map {
            NodeosHeader($0.header, signature: producers.contains($0.header.producer) ? $0.signature : nil)
        }
        let promise = group.eventLoop.makePromise(of: [P2POutgoingVerdict].self)
        let ticket = submit(outgoing: headers)
        proofWaiters.runs[ticket] = promise
        carryOutProofs()
        return promise.futureResult
    }

    func mayName(_ id: BlockID) -> EventLoopFuture<Bool> {
        guard !proofWaiters.isStopped else { return group.eventLoop.makeSucceededFuture(false) }
        let promise = group.eventLoop.makePromise(of: Bool.self)
        let ticket = submit(naming: id)
        proofWaiters.names[ticket] = promise
        carryOutProofs()
        return promise.futureResult
    }

    func carryOutProofs() {
        guard !proofWaiters.isStopped else { return }
        for action in advanceProofs() {
            switch action {
            case .ask(let request):
                client.call(request).assumeIsolated().whenComplete { [weak self] result in
                    guard let self, !proofWaiters.isStopped else { return }
                    proofAnswered(result.mapError { $0 as? NodeosFailure ?? .garbage("\($0)") })
                    follow(Clock.now())
                }
            case .judged(let ticket, let verdicts): proofWaiters.runs.removeValue(forKey: ticket)?.succeed(verdicts)
            case .failed(let ticket, let reason):
                proofWaiters.runs.removeValue(forKey: ticket)?.fail(PlainError(reason))
            case .named(let ticket, let mayLeave): proofWaiters.names.removeValue(forKey: ticket)?.succeed(mayLeave)
            }
        }
        setProofTimer()
    }

    /// Keeps one timer, which fires no later than the queue needs.
    private func setProofTimer() {
        guard let wake = proofs.nextWake, proofWaiters.timer.map({ wake < $0.at }) ?? true else { return }
        proofWaiters.timer?.task.cancel()
        let task = group.eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(wake - now)) { [weak self] in
            self?.proofWaiters.timer = nil
            self?.carryOutProofs()
        }
        proofWaiters.timer = (wake, task)
    }

    /// Nothing that still waits leaves any more.
    func stopProofs() {
        let waiters = proofWaiters
        proofWaiters = ProofWaiters()
        proofWaiters.isStopped = true
        waiters.timer?.task.cancel()
        for promise in waiters.runs.values { promise.fail(PlainError("the peer is shutting down")) }
        for promise in waiters.names.values { promise.succeed(false) }
    }
}
