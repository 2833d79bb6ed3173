// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import NIOCore

/// What one direction of a link asks the owner: about the first undecided messages of its backlog, in their order.
struct P2PQuestion: Sendable {
    /// A block counts once more for each so many bytes, because the owner may copy it.
    private static let bytesPerWeight = 16 << 10

    let ticket: UInt64
    /// The side that sent the messages.
    let side: P2PLinkEnd.Side
    var blocks: [SignedBlockView] = []
    /// The transactions that the local nodeos relays.
    var transactions: [TransactionID] = []

    /// An estimate of the owner's work; 1 for a short block.
    var weight: Int { blocks.reduce(transactions.count) { $0 + 1 + $1.size / Self.bytesPerWeight } }
}

struct P2PAnswer: Sendable {
    let ticket: UInt64
    var blocks: [P2PRuling] = []
    var transactions: [P2PRuling] = []
    /// Why the owner could not decide.
    var failure: String?
}

/// The owner's verdict on a message of either direction.
enum P2PRuling: Hashable, Sendable {
    case pass, hold, withhold
    case drop(P2PDropReason)

    init(_ verdict: P2POutgoingVerdict) { self = verdict == .pass ? .pass : .hold }

    init(_ verdict: P2PIncomingVerdict) {
        switch verdict {
        case .pass: self = .pass
        case .drop(let reason): self = .drop(reason)
        }
    }
}

/// Takes the questions of many links to the owner's loop, one small batch at a time and within a share of that loop's
/// time. An answer that comes later than its batch delays only its own link. Confined to the gate's event loop.
final class P2PQuestions {
    private let eventLoop: any EventLoop
    private let owner: NIOLoopBound<P2POwnerCalls>
    private let limits: P2PLimits
    private let queue: P2PWorkQueue
    private var lastTicket: UInt64 = 0
    private var asking: [UInt64: P2PLinkEnd] = [:]
    /// The accounts that pay for the batch in flight.
    private var payers: [(account: P2PWorkQueue.Account, weight: Int)] = []

    init(eventLoop: any EventLoop, owner: NIOLoopBound<P2POwnerCalls>, limits: P2PLimits, budget: WorkBudget) {
        self.eventLoop = eventLoop
        self.owner = owner
        self.limits = limits
        queue = P2PWorkQueue(eventLoop: eventLoop, budget: budget)
        queue.work = { [unowned self] in sendBatch() }
    }

    /// The question is put together when its turn comes, so that it covers what has arrived meanwhile.
    func add(_ end: P2PLinkEnd) { queue.add(end, account: end.questionAccount) }

    func stop() {
        queue.stop()
        asking = [:]
    }

    private func sendBatch() {
        var batch: [P2PQuestion] = []
        var weight = 0
        while weight < limits.batchWeight, let end = queue.next() {
            lastTicket += 1
            var question = P2PQuestion(ticket: lastTicket, side: end.side)
            end.backlog.fill(&question, most: end.side == .local ? limits.maxBacklogItems : limits.batchWeight)
            let isFromStranger = end.side == .outside && end.link?.isStranger != false
            for index in question.blocks.indices { question.blocks[index].isFromStranger = isFromStranger }
            asking[lastTicket] = end
            batch.append(question)
            let own = max(1, question.weight)
            payers.append((end.questionAccount, own))
            weight += own
        }
        guard !batch.isEmpty else { return queue.finished(cost: .zero) }
        let questions = NIOLoopBound(self, eventLoop: eventLoop)
        owner.eventLoop.execute { [owner, batch] in
            owner.value.answer(batch) { questions.value.take($0, cost: $1) }
        }
    }

    private func take(_ answers: [P2PAnswer], cost: TimeAmount?) {
        if let cost {
            let total = Int64(payers.reduce(0) { $0 + $1.weight })
            for (account, weight) in payers { account.charge(.nanoseconds(cost.nanoseconds * Int64(weight) / total)) }
            payers = []
            queue.finished(cost: cost)
        }
        for answer in answers {
            guard let end = asking.removeValue(forKey: answer.ticket) else { continue }
            end.link?.take(answer, for: end)
        }
    }
}
