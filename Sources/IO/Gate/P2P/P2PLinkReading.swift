// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Configuration
import Guard
import NIOCore

/// A message from outside, with all work done whose amount depends on its length.
struct P2PIncomingMessage: Sendable {
    /// In the form in which nodeos gets it. The gate and nodeos must read the same messages, in the same form.
    let frame: P2PFrame
    let isRewritten: Bool
    let block: SignedBlockView?
    let vote: FinalizerVote?

    init(_ received: P2PFrame) throws(P2PLinkError) {
        let shorter = try received.shortened()
        frame = shorter ?? received
        isRewritten = shorter != nil
        block = frame.type == .signedBlock ? try SignedBlockView(frame) : nil
        vote = frame.type == .vote ? frame.vote : nil
    }
}

// Splits what the two sides of a link send into messages, and decides what the gate can decide by itself.

extension P2PLink {
    /// Goes on with what `end` has sent, as far as possible. Call it after anything that may have made room.
    func proceed(_ end: P2PLinkEnd) {
        if isUnlisted {
            if mayRead(end) { gate.workload.read(end) }
        } else {
            while mayRead(end) { readPiece(from: end) }
        }
        // What a side has sent before it closed is still passed on.
        guard let loss = end.loss, phase != .joined || !end.hasUnread && end.backlog.isEmpty else { return }
        fail(end.side, loss)
    }

    private func mayRead(_ end: P2PLinkEnd) -> Bool {
        guard end.hasUnread else { return false }
        // An item retains the whole buffer that it came in, so the outside must not choose how many buffers wait.
        let hasRoom =
            end.side == .outside
            ? end.backlog.isEmpty : end.backlog.bytes < limits.pauseBytes && end.backlog.count < limits.maxBacklogItems
        switch phase {
        case .hello: return hasRoom
        case .joined: return hasRoom && (end.loss != nil || other(than: end)?.isWritable == true)
        case .joining, .ended: return false
        }
    }

    /// Handles what one read of the socket has delivered, if there is room. Returns its size in bytes.
    @discardableResult
    func readPiece(from end: P2PLinkEnd) -> Int {
        guard mayRead(end), let piece = end.takePiece() else { return 0 }
        do throws(P2PLinkError) {
            try end.reader.read(piece, judge: end.side == .outside ? judgeIncoming : judgeOutgoing) { frames in
                if end.backlog.isEmpty { forward(frames, from: end.side) } else { end.backlog.append(.frames(frames)) }
            } queue: {
                end.backlog.append($0)
            }
        } catch {
            end.stopReading()
            end.backlog.append(.garbage(error))
        }
        deliver(from: end)
        if phase == .hello, sawOutsideHandshake { awaitNodeos() }
        if end.isFromUnlistedNode { gate.readFromUnlistedNode(bytes: piece.readableBytes) }
        return piece.readableBytes
    }

    // MARK: - From outside

    private func judgeIncoming(_ frame: P2PFrame) throws(P2PLinkError) -> P2PFrameReader.Verdict {
        let length = frame.bytes.readableBytes - P2PFrameReader.lengthBytes
        if frame.type == .handshake, length > limits.maxHandshakeBytes {
            throw .badStream(.oversized(length: UInt32(length), limit: limits.maxHandshakeBytes))
        }
        if isUnlisted, frame.type.isUpkeep, let outside { gate.workload.chargeUpkeep(to: outside) }
        if isUnlisted, length > limits.maxInlineFrameBytes { return .queue(.unexamined(frame)) }
        return try judge(P2PIncomingMessage(frame))
    }

    func take(examined result: Result<P2PIncomingMessage, P2PLinkError>, for end: P2PLinkEnd) {
        let item: P2PBacklog.Item?
        do throws(P2PLinkError) {
            let message = try result.get()
            switch try judge(message) {
            case .pass: item = .frames(message.frame.bytes)
            case .replace(let other): item = .frames(other)
            case .queue(let waiting): item = waiting
            case .swallow: item = nil
            }
        } catch {
            item = .garbage(error)
        }
        end.backlog.replaceExamined(with: item)
        deliver(from: end)
        proceed(end)
    }

    private func judge(_ message: P2PIncomingMessage) throws(P2PLinkError) -> P2PFrameReader.Verdict {
        let frame = message.frame
        if frame.type == .handshake {
            let frame = isUnlisted ? try P2PNodeID.marking(unlisted: frame) : frame
            outsideNodeID = outsideNodeID ?? frame.nodeID.map(P2PNodeID.init)
            sawOutsideHandshake = true
            isOutsideGuarded = P2PSessionOpening.isOfGuardedNode(frame)
            noteHead(in: frame)
            becomeUp()
            let gated = try P2PSessionOpening.markingAsGated(frame)
            var frames = traffic.marking(handshake: try P2PSessionOpening.limitingVersion(of: gated))
            if let notice = earlyNotice.take() { frames.writeBytes(notice) }
            return .replace(frames)
        }
        if !sawOutsideHandshake, direction == .dialedIn {
            guard earlyFrames < limits.maxEarlyFrames else { throw .noHandshake(limits.maxEarlyFrames) }
            earlyFrames += 1
        }
        guard traffic.carries(frame.type) else { return .swallow }
        if frame.type == .notice, !sawOutsideHandshake, direction != .dialedIn,
            frame.bytes.readableBytes <= Self.longestEarlyNotice
        {
            earlyNotice = Array(buffer: frame.bytes)
            return .swallow
        }
        if let block = message.block {
            noteKnown(block.id)
            // A node that is in step sends no further handshakes.
            if let head = announcedHead, block.id.blockNumber > head.height { announce(height: block.id.blockNumber) }
            return .queue(.block(block, frame: frame.bytes))
        }
        if let vote = message.vote {
            gate.votes.received(vote, signatureEnd: frame.signatureEnd, link: number, at: gate.now())
        }
        // The node must get what it asks for, even a second time.
        if frame.type == .request || frame.type == .syncRequest { expectedCopies.removeAll() }
        if frame.type == .goAway { noteReason(of: frame) }
        return message.isRewritten ? .replace(frame.bytes) : .pass
    }

    private func noteReason(of goAway: P2PFrame) {
        if goAway.reportsDuplicate { isDuplicate = true }
        if goAway.reportsWrongChain { isOfAnotherChain = true }
        if goAway.reportsFork { isForked = true }
    }

    private func noteHead(in handshake: P2PFrame) {
        guard let head = handshake.content.withUnsafeReadableBytes(P2PMessageLayout.head(inHandshake:)),
            head.chainID == gate.facts.chainID
        else { return }
        (outsideHeights, hasNamedHead) = (.init(head: head.height, irreversible: head.irreversible), true)
        guard direction != .dialedIn else { return }
        announce(height: head.height)
    }

    private func announce(height: UInt32) {
        var head = AnnouncedHead(height: height, by: outsideAddress)
        head.isOnOtherFork = !isLasting && gate.forkedNodes.names(at: gate.now(), besides: []).contains(nodeName)
        announcedHead = head
        gate.announced.note(head, at: gate.now())
    }

    // MARK: - From the local nodeos

    private func judgeOutgoing(_ frame: P2PFrame) throws(P2PLinkError) -> P2PFrameReader.Verdict {
        guard traffic.carries(frame.type) else { return .swallow }
        if let time = frame.sentAt { gate.sawNodeosTime(unixMilliseconds: time / 1_000_000) }
        if awaitsLocalHandshake, frame.type != .handshake {
            if frame.type == .goAway { throw .openingRefused(frame.goAwayReason) }
            return .swallow
        }
        switch frame.type {
        case .handshake:
            try P2PSessionOpening.check(frame)
            awaitsLocalHandshake = false
            gate.localNodeID = frame.nodeID.map(P2PNodeID.init)
            let frame = isUnlisted && !isOutsideGuarded ? frame : try P2PSessionOpening.markingAsGuarded(frame)
            return .queue(.handshake(traffic.marking(handshake: try P2PSessionOpening.limitingVersion(of: frame))))
        case .signedBlock:
            // A block log from before the gate can have blocks with long numbers.
            let block =
                if let block = try? SignedBlockView(frame) { block } else {
                    try SignedBlockView(frame.shortened() ?? frame)
                }
            if local?.backlog.isEmpty == true, takeExpectedCopy(of: block.id) { return .swallow }
            return .queue(.block(block, frame: frame.bytes))
        case .vote:
            guard let vote = frame.vote else { return .swallow }
            gate.sentVote(vote, signatureEnd: frame.signatureEnd, link: number)
            return verdict(on: frame, naming: vote.blockID)
        case .blockNotice: return frame.noticedBlock.map { verdict(on: frame, naming: $0) } ?? .swallow
        case .packedTransaction:
            // One that cannot be read did not come from the message queue.
            guard let withheld: WithheldTransactions = gate.withheld, let message = frame.transaction,
                let id = gate.transactionIDs.id(of: message)
            else { return .pass }
            return withheld.withhold(id) ? .swallow : .pass
        case .transactionNotice:
            // nodeos names only transactions that another node has sent to it, and nobody can execute an id.
            return .pass
        case .goAway:
            noteReason(of: frame)
            return .pass
        case .chainSize, .time, .notice, .request, .syncRequest, .blockNack, .producerGossip: return .pass
        case .unknown: return .swallow
        }
    }

    private func verdict(on frame: P2PFrame, naming id: BlockID) -> P2PFrameReader.Verdict {
        gate.namedBlocks.isProved(id) ? .pass : .queue(.naming(id, frame: frame.bytes))
    }
}
