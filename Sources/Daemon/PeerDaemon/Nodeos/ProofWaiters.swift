// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Gate
import Guard
import NIOCore
import Vocabulary

/// The p2p gate's questions that `ProofQueue` has not answered yet.
final class ProofWaiters {
    private var lastTicket: ProofQueue.Ticket = 0
    private var runs: [ProofQueue.Ticket: EventLoopPromise<[P2POutgoingVerdict]>] = [:]
    private var names: [ProofQueue.Ticket: EventLoopPromise<Bool>] = [:]

    func add(run promise: EventLoopPromise<[P2POutgoingVerdict]>) -> ProofQueue.Ticket {
        lastTicket += 1
        runs[lastTicket] = promise
        return lastTicket
    }

    func add(name promise: EventLoopPromise<Bool>) -> ProofQueue.Ticket {
        lastTicket += 1
        names[lastTicket] = promise
        return lastTicket
    }

    func resume(with verdict: ProofQueue.Verdict) {
        switch verdict {
        case .judged(let ticket, let verdicts): runs.removeValue(forKey: ticket)?.succeed(verdicts)
        case .failed(let ticket, let reason): runs.removeValue(forKey: ticket)?.fail(PlainError(reason))
        case .named(let ticket, let mayLeave): names.removeValue(forKey: ticket)?.succeed(mayLeave)
        }
    }

    /// Nothing that still waits leaves any more.
    func stop() {
        for ticket in runs.keys { resume(with: .failed(ticket, reason: "the peer is shutting down")) }
        for ticket in names.keys { resume(with: .named(ticket, mayLeave: false)) }
    }
}
