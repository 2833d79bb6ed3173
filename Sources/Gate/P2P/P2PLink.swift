// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Antelope
import Configuration
import DequeModule
import NIOCore

/// A pair of connections, one to the local nodeos and one to another node. Neither side is read while the other side
/// accepts nothing. Confined to the event loop.
final class P2PLink {
    enum Phase {
        /// Another node has connected, but its handshake has not arrived. Leap 5 and Spring send their time before it.
        case hello
        /// One end waits for the other.
        case joining
        case joined
        case ended
    }

    /// The raw value is the name in the status document.
    enum Direction: String {
        /// Another node connected to `listen`.
        case dialedIn = "in"
        /// The gate connected to both ends.
        case dialedOut = "out"
        /// The local nodeos connected to `local_listen`, and the gate to the peer.
        case dialedByNodeos = "nodeos"
    }

    let number: UInt64
    let direction: Direction
    /// The configured peer at the other end, if any.
    let peer: HostPort?
    let traffic: P2PEndpoint.Traffic
    let since = NIODeadline.now()
    private(set) var phase: Phase
    private(set) var outside: P2PLinkEnd?
    private(set) var local: P2PLinkEnd?
    private unowned let gate: P2PGate
    private var joinedAt: NIODeadline?
    private(set) var upSince: NIODeadline?
    /// One of the two nodes already has a link to the other (go_away, `duplicate`).
    private(set) var isDuplicate = false
    /// From the other node's first handshake.
    private(set) var outsideNodeID: [UInt8]?

    /// What the other node sent before nodeos was connected: its handshake and what came with it.
    private var early: [ByteBuffer] = []
    /// The gate sent the first handshake. What nodeos sends before its own handshake is not for the other node.
    private var awaitsLocalHandshake = false
    private var sawLocalHandshake = false
    private var sawOutsideHandshake = false

    /// Blocks that the other node has, because it sent or received them.
    private var known: RecentIDs<BlockID>
    /// Blocks that nodeos sent over this link and that were held back.
    private var swallowed: RecentIDs<BlockID>
    /// Blocks that were released here and that nodeos has not sent over this link yet. Its copy will be a duplicate.
    private var expectedCopies: Deque<BlockID> = []
    /// Released blocks that wait for the handshakes.
    private var waiting: [(id: BlockID, frame: ByteBuffer)] = []
    /// Votes for blocks that the group has not committed.
    private var heldVotes = HeldVotes()
    /// Blocks in the current read that were held back for the first time.
    private var newlyHeld: [SignedBlockView] = []

    private var framesIn: UInt64 = 0
    private lazy var counters = StatusDocument.P2P.Link(
        number: number, outside: outsideAddress, direction: direction.rawValue)

    init(
        number: UInt64, direction: Direction, peer: HostPort?, traffic: P2PEndpoint.Traffic, first end: P2PLinkEnd,
        gate: P2PGate
    ) {
        self.traffic = traffic
        self.number = number
        self.direction = direction
        self.peer = peer
        self.gate = gate
        phase = direction == .dialedIn ? .hello : .joining
        let limits = gate.limits
        known = RecentIDs(limit: limits.maxRememberedBlocks)
        swallowed = RecentIDs(limit: limits.maxRememberedBlocks)
        attach(end)
        if phase == .hello {
            end.reader.maxEarlyFrameBytes = min(limits.maxHandshakeBytes, limits.maxFrameBytes)
            end.resume()
        }
    }

    var outsideAddress: String { outside?.address ?? peer?.description ?? "?" }
    var isUp: Bool { upSince != nil && phase == .joined }
    private var limits: P2PLimits { gate.limits }

    var status: StatusDocument.P2P.Link {
        var status = counters
        status.outside = outsideAddress
        status.up = isUp
        status.queuedBytes = (outside?.queuedBytes ?? 0) + (local?.queuedBytes ?? 0)
        return status
    }

    // MARK: - Joining

    private func attach(_ end: P2PLinkEnd) {
        if end.side == .outside { outside = end } else { local = end }
        end.link = self
    }

    /// Connects the second end. `opening`: the gate's handshake for the local nodeos, if the gate connected to both
    /// ends.
    func join(_ end: P2PLinkEnd, opening: ByteBuffer?) {
        precondition(phase == .joining, "link \(number) is joined while it is \(phase)")
        attach(end)
        guard let outside, let local else { preconditionFailure("link \(number) has two ends of one side") }
        phase = .joined
        joinedAt = .now()
        if let opening {
            awaitsLocalHandshake = true
            local.write(opening)
        }
        for run in early { local.write(run) }
        early = []
        local.flush()
        outside.resume()
        local.resume()
    }

    // MARK: - Reading

    func read(_ chunk: ByteBuffer, from end: P2PLinkEnd) {
        guard phase != .ended else { return }
        do throws(P2PLinkError) {
            switch end.side {
            case .outside: try end.reader.read(chunk, judge: judgeIncoming, pass: sendIn)
            case .local: try end.reader.read(chunk, judge: judgeOutgoing, pass: sendOut)
            }
        } catch {
            reportNewlyHeld()
            return fail(end.side, "sent garbage: \(error)")
        }
        writeWaiting()
        reportNewlyHeld()
        let other = end.side == .outside ? local : outside
        if phase == .hello, sawOutsideHandshake {
            phase = .joining
            end.pause()
            gate.joinLocal(self)
        } else if let other, phase == .joined {
            if !other.isWritable { end.pause() }
            checkQueue(other)
        }
    }

    private func sendIn(_ frames: ByteBuffer) {
        counters.bytesIn += UInt64(frames.readableBytes)
        if let local { local.write(frames) } else { early.append(frames) }
    }

    private func sendOut(_ frames: ByteBuffer) {
        counters.bytesOut += UInt64(frames.readableBytes)
        outside?.write(frames)
    }

    func flush() {
        outside?.flush()
        local?.flush()
    }

    func writabilityChanged(_ end: P2PLinkEnd) {
        guard phase == .joined, end.isWritable else { return }
        (end.side == .outside ? local : outside)?.resume()
    }

    /// The gate and nodeos must read the same messages from the stream, in the same form.
    private func judgeIncoming(_ frame: P2PFrame) throws(P2PLinkError) -> P2PFrameReader.Verdict {
        guard let shorter = try frame.shortened() else { return try judge(wellFormed: frame) }
        let verdict = try judge(wellFormed: shorter)
        return verdict == .pass ? .replace(shorter.bytes) : verdict
    }

    private func judge(wellFormed frame: P2PFrame) throws(P2PLinkError) -> P2PFrameReader.Verdict {
        // Before the handshake, every frame counts toward the limit below.
        if !traffic.carries(frame.type), sawOutsideHandshake { return .swallow }
        switch frame.type {
        case .handshake:
            outsideNodeID = outsideNodeID ?? frame.nodeID
            sawOutsideHandshake = true
            becomeUp()
        case .request, .syncRequest:
            // The node must get what it asks for, even a second time.
            expectedCopies.removeAll()
        case .signedBlock:
            let block = try SignedBlockView(frame)
            known.insert(block.id)
            if case .drop(let reason) = gate.owner?.incoming(block: block) ?? .drop(.aboveCommittedHead) {
                gate.counters.dropped[reason.rawValue, default: 0] += 1
                return .swallow
            }
        case .goAway: isDuplicate = isDuplicate || frame.reportsDuplicate
        case .vote:
            if let vote = frame.vote {
                gate.votes.received(vote, signatureEnd: frame.signatureEnd, link: number, at: gate.now())
            }
        case .chainSize, .time, .notice, .packedTransaction, .blockNack, .blockNotice, .producerGossip, .unknown: break
        }
        guard sawOutsideHandshake || direction != .dialedIn || framesIn < limits.maxEarlyFrames else {
            throw .noHandshake(limits.maxEarlyFrames)
        }
        framesIn += 1
        return verdict(onPermitted: frame)
    }

    private func judgeOutgoing(_ frame: P2PFrame) throws(P2PLinkError) -> P2PFrameReader.Verdict {
        guard traffic.carries(frame.type) else { return .swallow }
        if let time = frame.sentAt { gate.sawNodeosTime(unixMilliseconds: time / 1_000_000) }
        if frame.type == .handshake {
            try P2PSessionOpening.check(frame)
            awaitsLocalHandshake = false
            sawLocalHandshake = true
            gate.localNodeID = frame.nodeID
            becomeUp()
        } else if awaitsLocalHandshake {
            if frame.type == .goAway { throw .openingRefused(frame.goAwayReason) }
            return .swallow
        } else if frame.type == .goAway {
            isDuplicate = isDuplicate || frame.reportsDuplicate
        } else if frame.type == .signedBlock {
            // A block log from before the gate can have blocks with long numbers.
            let block =
                if let block = try? SignedBlockView(frame) { block } else {
                    try SignedBlockView(frame.shortened() ?? frame)
                }
            if let position = expectedCopies.firstIndex(of: block.id) {
                expectedCopies.remove(at: position)
                gate.counters.duplicates += 1
                return .swallow
            }
            switch gate.owner?.outgoing(block: block) ?? .hold {
            case .hold:
                counters.held += 1
                swallowed.insert(block.id)
                if gate.isFirstHeld(block.id) { newlyHeld.append(block) }
                return .swallow
            case .pass:
                // nodeos has passed these heights and will not send those blocks any more.
                expectedCopies.removeAll { $0.blockNumber <= block.number }
                known.insert(block.id)
            }
        }
        if frame.type == .packedTransaction, gate.withholds(frame) { return .swallow }
        if frame.type == .vote, !mayLeave(frame) { return .swallow }
        return verdict(onPermitted: frame)
    }

    private func verdict(onPermitted frame: P2PFrame) -> P2PFrameReader.Verdict {
        frame.type == .handshake ? traffic.marking(handshake: frame) : traffic.carries(frame.type) ? .pass : .swallow
    }

    /// Whether a vote of the local nodeos may pass now. One that cannot be read may not.
    private func mayLeave(_ frame: P2PFrame) -> Bool {
        guard let vote = frame.vote else { return false }
        gate.sentVote(vote, signatureEnd: frame.signatureEnd, link: number)
        switch gate.owner?.outgoing(voteFor: vote.blockID, wasHeld: gate.wasHeld(vote.blockID)) ?? .hold {
        case .pass: return true
        case .hold: heldVotes.hold(vote, frame.bytes)
        case .drop: break
        }
        return false
    }

    private func reportNewlyHeld() {
        let blocks = newlyHeld
        newlyHeld = []
        for block in blocks { gate.owner?.held(block: block) }
    }

    private func becomeUp() {
        guard upSince == nil, sawLocalHandshake, sawOutsideHandshake else { return }
        upSince = .now()
        gate.established(self)
    }

    // MARK: - Releasing

    func hasHeld(_ id: BlockID) -> Bool { swallowed.contains(id) }

    /// Sends a released block to the other node, unless it has the block or may lack its parent. A Spring that is
    /// catching up takes any block for progress, and so would never repeat a request that failed.
    func release(_ id: BlockID, parent: BlockID, frame: ByteBuffer) {
        guard traffic.carries(.signedBlock) else { return }
        // Every node has the first block.
        let fits = isUp && waiting.isEmpty && (parent.blockNumber == 1 || known.contains(parent))
        // A block that does not fit is left to nodeos, unless the gate held back its copy: nodeos sends only one.
        guard phase != .ended, fits || swallowed.contains(id) else { return }
        guard isUp, waiting.isEmpty else {
            guard waiting.count < limits.maxWaitingBlocks else {
                return gate.end(self, reason: "\(waiting.count) blocks waited for its handshake", by: .outside)
            }
            waiting.append((id, frame))
            return
        }
        write(released: id, frame)
        outside?.flush()
        if let outside { checkQueue(outside) }
    }

    /// Sends the votes that waited for a block, after the block was released. A link without handshakes loses its
    /// votes, because nodeos soon votes again.
    func settleVotes(_ committed: BlockID) {
        let frames = heldVotes.settle(committed)
        guard isUp, waiting.isEmpty, !frames.isEmpty, let outside else { return }
        frames.forEach(sendOut)
        outside.flush()
    }

    private func write(released id: BlockID, _ frame: ByteBuffer) {
        guard known.insert(id) else { return }
        if !swallowed.contains(id) {
            if expectedCopies.count >= limits.maxRememberedBlocks { expectedCopies.removeFirst() }
            expectedCopies.append(id)
        }
        counters.released += 1
        sendOut(frame)
    }

    private func writeWaiting() {
        guard isUp, !waiting.isEmpty else { return }
        let blocks = waiting
        waiting = []
        for (id, frame) in blocks { write(released: id, frame) }
        outside?.flush()
    }

    // MARK: - Bounds and end

    private func checkQueue(_ end: P2PLinkEnd) {
        guard !end.isWritable else { return }
        let queued = end.queuedBytes
        guard queued > limits.maxQueuedBytes else { return }
        fail(end.side, "is too slow: \(queued) bytes waited for it")
    }

    func sweep(at now: NIODeadline) {
        heldVotes.sweep(at: now)
        switch phase {
        case .hello where now - since > TimeAmount(limits.helloTimeout):
            return fail(.outside, "sent no handshake in \(limits.helloTimeout)")
        case .joining where now - since > TimeAmount(limits.joinTimeout + limits.helloTimeout):
            return fail(local == nil ? .local : .outside, "cannot be reached")
        case .joined:
            if let joinedAt, !isUp, now - joinedAt > TimeAmount(limits.handshakeTimeout) {
                return fail(sawLocalHandshake ? .outside : .local, "sent no handshake in \(limits.handshakeTimeout)")
            }
        case .hello, .joining: break
        case .ended: return
        }
        for case let end? in [outside, local] {
            if let reason = end.overdue(at: now) { return fail(end.side, reason) }
        }
    }

    func lost(_ end: P2PLinkEnd, reason: String?) {
        fail(end.side, reason.map { "was lost: \($0)" } ?? "closed the link")
    }

    /// Ends the link because of one side. `what` continues a sentence whose subject is that side.
    private func fail(_ side: P2PLinkEnd.Side, _ what: String) {
        gate.end(self, reason: "\(side == .outside ? "the other node" : "the local nodeos") \(what)", by: side)
    }

    /// Closes both connections; false if they are closed. The side that did not cause the end still gets what is on its
    /// way.
    func shut(by cause: P2PLinkEnd.Side?) -> Bool {
        guard phase != .ended else { return false }
        phase = .ended
        cause == .outside ? outside?.close() : outside?.finish()
        cause == .local ? local?.close() : local?.finish()
        early = []
        waiting = []
        return true
    }
}
