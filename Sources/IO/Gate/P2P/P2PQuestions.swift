// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Guard
import NIOCore
import Networking

/// What one direction of a link asks the owner: about the first undecided messages of its backlog, in their order.
struct P2PQuestion: Sendable {
    let ticket: UInt64
    /// The side that sent the messages.
    let side: P2PLinkEnd.Side
    var blocks: [SignedBlockView] = []
}

struct P2PAnswer: Sendable {
    let ticket: UInt64
    var blocks: [P2PRuling] = []
    /// Why the owner could not decide.
    var failure: String?
}

/// The owner's verdict on a message of either direction.
enum P2PRuling: Hashable, Sendable {
    case pass, hold
    case drop(P2PDropReason)

    init(_ verdict: P2POutgoingVerdict) { self = verdict == .pass ? .pass : .hold }

    init(_ verdict: P2PIncomingVerdict) {
        switch verdict {
        case .pass: self = .pass
        case .drop(let reason): self = .drop(reason)
        }
    }
}

/// Takes the questions of many links to the owner's loop, as the open jobs of a lane. A job lasts while the owner works
/// on it, so an answer that has to wait for nodeos or the store delays only its own link. Confined to the gate's event
/// loop.
final class P2PQuestions {
    /// What it costs the owner's loop to wake up for a question.
    private static let wakingCost = TimeAmount.microseconds(10)

    private let lane: Lane
    private let owner: NIOLoopBound<P2POwnerCalls>
    private let limits: P2PLimits
    private var lastTicket: UInt64 = 0
    private var asking: [UInt64: P2PLinkEnd] = [:]

    init(in lane: Lane, owner: NIOLoopBound<P2POwnerCalls>, limits: P2PLimits) {
        self.lane = lane
        self.owner = owner
        self.limits = limits
    }

    /// The question is put together when its turn comes, so that it covers what has arrived meanwhile.
    func add(_ end: P2PLinkEnd) {
        end.wait(for: .question, in: lane) { [self, sender = end.sender] end in
            if let end { ask(about: end) } else { lane.close(cost: .zero, of: sender) }
        }
    }

    func stop() { asking = [:] }

    private func ask(about end: P2PLinkEnd) {
        lastTicket += 1
        var question = P2PQuestion(ticket: lastTicket, side: end.side)
        end.backlog.fill(&question, most: end.side == .local ? limits.maxBacklogItems : limits.maxIncomingBlocks)
        let isFromUnlistedNode = end.side == .outside && end.link?.isUnlisted != false
        for index in question.blocks.indices { question.blocks[index].isFromUnlistedNode = isFromUnlistedNode }
        asking[lastTicket] = end
        let questions = NIOLoopBound(self, eventLoop: lane.eventLoop)
        owner.eventLoop.execute { [owner, lane, question, sender = end.sender] in
            let (_, cost) = WorkQueue.measure { owner.value.answer(question) { questions.value.take($0) } }
            owner.value.tellGate { lane.close(cost: cost + Self.wakingCost, of: sender) }
        }
    }

    private func take(_ answer: P2PAnswer) {
        guard let end = asking.removeValue(forKey: answer.ticket) else { return }
        end.link?.take(answer, for: end)
    }
}
