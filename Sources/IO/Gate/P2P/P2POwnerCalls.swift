// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Guard
import HTTP
import NIOCore
import Networking

/// The part of the p2p gate that runs on the owner's event loop: it calls the owner, and keeps the gate's last report.
final class P2POwnerCalls {
    /// What the gate needs to know before it connects.
    struct Facts {
        var chainID: Checksum256?
        var isNodeosReady = false
        var nodeosHead: BlockID?
    }

    /// Runs on the gate's loop.
    typealias Reply = @Sendable (P2PAnswer) -> Void

    private(set) weak var owner: (any P2PGateOwner)?
    private let ownerLoop: any EventLoop
    private let gateLoop: any EventLoop
    private var heldIDs: RecentIDs<BlockID>

    private(set) var report = P2PReport()
    var latestVotes = LatestVotes()
    var released: UInt64 = 0
    private(set) var held: UInt64 = 0

    init(_ owner: any P2PGateOwner, ownerLoop: any EventLoop, gateLoop: any EventLoop, limits: P2PLimits) {
        self.owner = owner
        self.ownerLoop = ownerLoop
        self.gateLoop = gateLoop
        heldIDs = RecentIDs(limit: limits.maxRememberedBlocks)
    }

    func stop() { owner = nil }

    var facts: Facts {
        Facts(chainID: owner?.chainID, isNodeosReady: owner?.isNodeosReady ?? false, nodeosHead: owner?.nodeosHead)
    }

    /// Answers travel in one queue with the handle's commands, so the gate sees both in the order in which they arose.
    func tellGate(_ body: @escaping @Sendable () -> Void) {
        if owner != nil { gateLoop.execute(body) }
    }

    func take(_ report: P2PReport, latestVotes: LatestVotes) {
        let wasPending = self.report.awaitsHandshake
        (self.report, self.latestVotes) = (report, latestVotes)
        for head in report.announcedHeads { owner?.announced(head) }
        owner?.linked(report.nodeLinks)
        if report.awaitsHandshake != wasPending { owner?.handshakes(arePending: report.awaitsHandshake) }
    }

    func mayName(_ id: BlockID, reply: @escaping @Sendable (Bool) -> Void) {
        owner?.mayName(id).hop(to: ownerLoop).assumeIsolated().whenComplete { result in
            let isProved = (try? result.get()) ?? false
            self.tellGate { reply(isProved) }
        }
    }

    func answer(_ question: P2PQuestion, reply: @escaping Reply) {
        guard let owner else { return }
        var answer = P2PAnswer(ticket: question.ticket)
        switch question.side {
        case .outside:
            if let end = owner.endOfDeferral() {
                // After an answer without verdicts the link asks again, within its share of the owner's loop.
                return end.assumeIsolated().whenComplete { [answer] _ in self.tellGate { reply(answer) } }
            }
            answer.blocks = question.blocks.map { P2PRuling(owner.incoming(block: $0)) }
            tellGate { [answer] in reply(answer) }
        case .local:
            let verdicts =
                question.blocks.isEmpty ? ownerLoop.makeSucceededFuture([]) : owner.outgoing(blocks: question.blocks)
            verdicts.hop(to: ownerLoop).assumeIsolated().whenComplete { [answer] in
                self.complete(answer, $0, on: question.blocks, reply: reply)
            }
        }
    }

    private func complete(
        _ answer: P2PAnswer, _ result: Result<[P2POutgoingVerdict], any Error>, on blocks: [SignedBlockView],
        reply: @escaping Reply
    ) {
        var answer = answer
        switch result {
        case .success(let verdicts) where verdicts.count == blocks.count: answer.blocks = verdicts.map(P2PRuling.init)
        case .success(let verdicts): answer.failure = "\(blocks.count) blocks got \(verdicts.count) verdicts"
        case .failure(let error): answer.failure = plainReason(error)
        }
        let held = zip(blocks, answer.blocks).filter { $1 == .hold }.map(\.0)
        tellGate { [answer] in reply(answer) }
        reportHeld(held)
    }

    private func reportHeld(_ blocks: [SignedBlockView]) {
        for block in blocks where heldIDs.insert(block.id) {
            held += 1
            owner?.held(block: block)
        }
    }
}
