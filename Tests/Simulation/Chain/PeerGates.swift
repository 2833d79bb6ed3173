// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Guard
import Raft

// The signature gate and the p2p gate of a simulated peer, without their sockets.

extension Peer {
    struct Signer {
        struct Pending {
            let request: SigningRequest
            let call: SignaturePermit.Call
            let wait: SigningWait.Request
            var hasWaited = false
        }

        var permit = SignaturePermit()
        var waits = SigningWait()
        var waiting: Pending?
        var connection: UInt64 = 0
        /// Only the latest timer counts.
        var timer = 0

        init() { waits.commitWait = CommitWait(longest: SigningWait.usualCommitLimit) }
    }

    struct Gate {
        var votes = P2PVotes()
        var held: Set<BlockID> = []
        /// By port: what nodeos has sent, and the gate has not judged yet.
        var backlogs: [UInt64: [P2PMessage]] = [:]
        var runs: [ProofQueue.Ticket: (blocks: [Block], port: Port)] = [:]
        var heldVotes: [ProofQueue.Ticket: (vote: Vote, port: Port)] = [:]
        var proofTimer: Instant?
        /// The peer has started, or nodeos has ended, since the links were last made.
        var awaitsNodeos = true
        var nodeosIsBackSince: Time?
    }

    // MARK: - Signatures

    func received(_ request: SigningRequest) {
        if request.connection != signer.connection {
            signer.connection = request.connection
            if !signer.permit.expectsNewConnection { handle(.signing(.newConnection)) }
        }
        let call = SignaturePermit.Call(
            number: UInt64(request.number), digest: request.digest, key: request.key, connection: request.connection)
        let earlier = signer.waiting
        signer.waiting = nil
        decide(Signer.Pending(request: request, call: call, wait: signer.waits.begin(at: now)))
        if let earlier { decide(earlier) }
    }

    func nodeosGaveUp(on number: Int) {
        guard let pending = signer.waiting, pending.request.number == number else { return }
        signer.waits.commitWait?.nodeosGaveUp(after: now - pending.wait.startedAt)
        signer.permit.ended(pending.call)
        decideWaiting(at: now)
    }

    private func decide(_ pending: Signer.Pending) {
        switch signer.permit.request(pending.call, obstacle: obstacleToProducing.map(SigningObstacle.init)) {
        case .sign:
            let signature = Signature(of: pending.call.digest, key: pending.call.key)
            guard signer.permit.signed(pending.call, signature) else { return waitOrRefuse(pending, .abandoned) }
            end(pending, with: signature, closesConnection: true)
        case .again(let signature): end(pending, with: signature, closesConnection: true)
        case .refuse(let refusal):
            waitOrRefuse(pending, refusal)
            if signer.permit.wantsQuestion { handle(.confirm(signer.permit.ask())) }
        }
    }

    private func waitOrRefuse(_ pending: Signer.Pending, _ refusal: SignaturePermit.Refusal) {
        guard let next = signer.waits.nextCheck(of: pending.wait, after: refusal, isCommitting: isCommitting, at: now)
        else {
            note { "refuses to sign: \(refusal.name)" }
            if pending.hasWaited { signer.waits.refusedAfterWaiting(pending.wait) }
            let standsBy =
                if case .mayNotProduce(let obstacle) = refusal { obstacle.outlook == .standingBy } else { false }
            return end(pending, with: nil, closesConnection: standsBy)
        }
        signer.waiting = pending
        signer.waiting?.hasWaited = true
        decideWaiting(at: next)
    }

    private func decideWaiting(at instant: Instant) {
        guard signer.waiting != nil else { return }
        signer.timer += 1
        at(instant) { [timer = signer.timer] peer in
            guard peer.signer.timer == timer, let pending = peer.signer.waiting else { return }
            peer.signer.waiting = nil
            peer.decide(pending)
        }
    }

    private func end(_ pending: Signer.Pending, with signature: Signature?, closesConnection: Bool) {
        if signature != nil { signer.permit.closedConnection() }
        signer.permit.ended(pending.call)
        handle(.signing(signature == nil ? .refused : .signed))
        overdue.sawSigningRequest(wasSigned: signature != nil, at: now)
        pending.request.respond(signature, closesConnection)
    }

    func signatureWasCommitted(_ signature: Signature) {
        signer.permit.committed(signature)
        decideWaiting(at: now)
    }

    func headWasConfirmed(_ question: SignaturePermit.Question, head: BlockID?) {
        signer.permit.answered(question, head: head, committed: groupState.head?.block.id)
        decideWaiting(at: now)
    }

    func followWithPermit(_ status: NodeosStatus) {
        if status.isPortClosed {
            signer.permit.mayHaveRestarted()
            signer.waits.commitWait?.reset()
        }
        if confirmsPause(status) { signer.permit.confirmedPaused() }
        if isIdle(status), signer.permit.awaitsConfirmation { handle(.confirm(signer.permit.ask())) }
    }

    // MARK: - p2p

    /// After a start of either, the gate waits up to 5 s for nodeos to be ready.
    var acceptsLinks: Bool {
        guard !process.isStopped, nodeosStatus.chainID != nil else { return false }
        guard gate.awaitsNodeos else { return true }
        let since = gate.nodeosIsBackSince ?? run.timeline.time
        gate.nodeosIsBackSince = since
        gate.awaitsNodeos = !takesBlocksFromOutside && run.timeline.time - since < milliseconds(5000)
        return !gate.awaitsNodeos
    }

    func nodeosEnded(hadLinks: Bool) {
        (gate.awaitsNodeos, gate.nodeosIsBackSince) = (true, nil)
        let request = nodeos.production.signing
        after(Machine.loopback) { peer in
            if let request { peer.nodeosGaveUp(on: request) }
            if hadLinks { peer.handle(.linksLost) }
        }
    }

    func passIn(_ message: P2PMessage, over port: Port) {
        switch message {
        case .block(let block):
            if case .drop(let reason) = judgeIncoming(
                block.header, signature: block.signature, isFromStranger: port.far == nil)
            {
                return note { "keeps \(block) out: \(reason.rawValue)" }
            }
            shelve(block)
        case .vote(let vote):
            gate.votes.received(vote.parsed, signatureEnd: vote.signatureEnd, link: port.number, at: now)
        case .handshake, .request, .transaction: break
        }
        nodeos.receive(message, over: port)
    }

    func passOut(_ message: P2PMessage, over port: Port) {
        gate.backlogs[port.number, default: []].append(message)
        readBacklog(of: port)
    }

    /// Messages keep their order behind a run of blocks. Votes wait aside.
    func readBacklog(of port: Port) {
        while port.isRead, !gate.runs.values.contains(where: { $0.port === port }),
            let message = gate.backlogs[port.number]?.first
        {
            let blocks = gate.backlogs[port.number]?.prefix { $0.block != nil }.compactMap(\.block) ?? []
            gate.backlogs[port.number]?.removeFirst(max(1, blocks.count))
            switch message {
            case .block: gate.runs[submit(outgoing: blocks.map(\.asNodeosHasIt))] = (blocks, port)
            case .vote(let vote):
                _ = gate.votes.sent(vote.parsed, signatureEnd: vote.signatureEnd, link: port.number, at: now)
                gate.heldVotes[submit(naming: vote.block.id)] = (vote, port)
            case .handshake, .request, .transaction:
                publish(message, over: port)
                continue
            }
            carryOutProofs()
        }
    }

    func carryOutProofs() {
        for action in advanceProofs() {
            switch action {
            case .ask(let request):
                call(request) { peer, result in
                    peer.proofAnswered(result)
                    peer.follow()
                }
            case .judged(let ticket, let verdicts):
                guard let (blocks, port) = gate.runs.removeValue(forKey: ticket) else { break }
                for (block, verdict) in zip(blocks, verdicts) {
                    if verdict == .pass { publish(.block(block), over: port) } else { hold(block) }
                }
                if gate.backlogs[port.number]?.isEmpty == false { after(0) { $0.readBacklog(of: port) } }
            case .failed(let ticket, _):
                guard let port = gate.runs.removeValue(forKey: ticket)?.port else { break }
                gate.backlogs[port.number] = nil
                port.close()
            case .named(let ticket, let mayLeave):
                guard let (vote, port) = gate.heldVotes.removeValue(forKey: ticket), mayLeave else { break }
                publish(.vote(vote), over: port)
            }
        }
        guard let wake = proofs.nextWake, gate.proofTimer.map({ wake < $0 }) ?? true else { return }
        gate.proofTimer = wake
        at(wake) { peer in
            guard peer.gate.proofTimer == wake else { return }
            peer.gate.proofTimer = nil
            peer.carryOutProofs()
        }
    }

    private func hold(_ block: Block) {
        guard gate.held.insert(block.id).inserted else { return }
        note { "holds \(block) back" }
        guard isLeader, isOutstanding(block.signature) else { return }
        handle(.proposed(block.id))
        propose(block)
    }

    /// Sends a committed block to the nodes that can use it.
    func release(_ block: Block) {
        for port in nodeos.ports {
            guard let other = port.far?.nodeos, !other.has(block) else { continue }
            if gate.held.contains(block.id) || block.parent.map(other.has) == true {
                publish(.block(block), over: port)
            }
        }
    }

    private func publish(_ message: P2PMessage, over port: Port) {
        guard port.isUp else { return }
        run.checkers.leaves(message, from: host)
        port.transmit(message)
    }
}
