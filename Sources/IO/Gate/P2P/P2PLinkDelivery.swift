// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Configuration
import Guard
import NIOCore

// Carries out the owner's verdicts and releases on a link, in the order of its backlogs.

extension P2PLink {
    func take(_ answer: P2PAnswer, for end: P2PLinkEnd) {
        if let failure = answer.failure { return gate.end(self, reason: failure, by: .local) }
        end.backlog.take(answer)
        deliver(from: end)
        proceed(end)
    }

    /// Passes on what is decided of the backlog of `end`, and asks about the rest.
    func deliver(from end: P2PLinkEnd) {
        while phase != .ended, let (item, ruling) = end.backlog.popDecided() { carryOut(item, ruling, from: end.side) }
        guard phase != .ended else { return }
        if !end.backlog.isEmpty, end.backlog.askedAt == nil {
            end.backlog.askedAt = .now()
            if end.backlog.unexaminedFrame != nil {
                gate.workload.examine(end)
            } else {
                gate.workload.ask(about: end, isUnlisted: isUnlisted)
            }
        }
        flush()
    }

    private func carryOut(_ item: P2PBacklog.Item, _ ruling: P2PRuling, from side: P2PLinkEnd.Side) {
        switch item {
        case .block(let block, let frame) where side == .local: carryOut(ruling, onOutgoing: block, frame)
        case .frames(let frame), .block(_, let frame):
            if case .drop(let reason) = ruling { dropBlock(because: reason) }
            guard ruling == .pass else { break }
            if case .block(let block, _) = item, block.header.previous == gate.facts.nodeosHead {
                lastChildOfHead = (block.header.previous, .now())
            }
            forward(frame, from: side)
        case .handshake(let frame):
            forward(frame, from: side)
            sentLocalHandshake = true
            becomeUp()
        case .naming(let id, let frame):
            if gate.namedBlocks.isProved(id) { forward(frame, from: side) } else { setAside(frame, naming: id) }
        case .release(let block): send(block)
        case .garbage(let error): fail(side, "sent garbage: \(error)")
        case .unexamined: preconditionFailure("link \(number) delivers a frame that was not examined")
        }
    }

    private func dropBlock(because reason: P2PDropReason) {
        gate.counters.dropped[reason.rawValue, default: 0] += 1
        guard reason.endsLink else { return }
        isForked = true
        fail(.outside, "has sent an orphaned block")
    }

    private func carryOut(_ ruling: P2PRuling, onOutgoing block: SignedBlockView, _ frame: ByteBuffer) {
        guard !takeExpectedCopy(of: block.id) else { return }
        guard ruling == .pass else {
            counters.held += 1
            swallowed.insert(block.id)
            return sendQueuedReleases(through: block.id)
        }
        // nodeos has passed these heights and will not send those blocks any more.
        expectedCopies.removeAll { $0.blockNumber <= block.number }
        noteKnown(block.id)
        forward(frame, from: .local)
    }

    /// Whether nodeos's copy of this block is a duplicate of a release.
    func takeExpectedCopy(of id: BlockID) -> Bool {
        guard let position = expectedCopies.firstIndex(of: id) else { return false }
        expectedCopies.remove(at: position)
        gate.counters.duplicates += 1
        return true
    }

    // MARK: - Releasing

    func release(_ block: P2PReleasedBlock) {
        guard traffic.carries(.signedBlock), phase == .joined, let local else { return }
        local.backlog.append(.release(block))
        if swallowed.contains(block.id) { sendQueuedReleases(through: block.id) }
        deliver(from: local)
        guard local.backlog.bytes > limits.maxQueuedBytes else { return }
        gate.end(self, reason: "\(local.backlog.bytes) bytes waited for a verdict", by: nil)
    }

    private func sendQueuedReleases(through id: BlockID) {
        for block in local?.backlog.removeReleases(through: id) ?? [] { send(block) }
    }

    /// Sends a released block to the other node, unless it has the block or may lack its parent. A Spring that is
    /// catching up takes any block for progress, and so would never repeat a request that failed.
    private func send(_ block: P2PReleasedBlock) {
        // Every node has the first block.
        let fits = isUp && block.isForEveryLink && (block.parent.blockNumber == 1 || known.contains(block.parent))
        // A block that does not fit is left to nodeos, unless the gate held back its copy: nodeos sends only one.
        guard fits || swallowed.contains(block.id) else { return }
        guard !isUp else { return write(block) }
        guard waiting.count < limits.maxWaitingBlocks else {
            return gate.end(self, reason: "\(waiting.count) blocks waited for its handshake", by: .outside)
        }
        waiting.append(block)
    }

    func write(_ block: P2PReleasedBlock) {
        guard noteKnown(block.id) else { return }
        if !swallowed.contains(block.id) {
            if expectedCopies.count >= limits.maxRememberedBlocks { expectedCopies.removeFirst() }
            expectedCopies.append(block.id)
        }
        counters.released += 1
        forward(block.frame, from: .local)
    }

    // MARK: - Votes and notices

    private func setAside(_ frame: ByteBuffer, naming id: BlockID) {
        guard gate.askToName(id) else { return }
        if aside.count >= limits.maxMessagesAside { aside.removeFirst() }
        // A copy, because the frame retains the whole buffer that it came in.
        aside.append((id, ByteBuffer(buffer: frame)))
    }

    /// Sends or drops the messages that waited for a block. They follow its release through the backlog. A link without
    /// handshakes loses them, because nodeos soon votes again.
    func settleMessages(naming id: BlockID, isProved: Bool) {
        let frames = aside.filter { $0.id == id }.map(\.frame)
        aside.removeAll { $0.id == id }
        guard isProved, isUp, !frames.isEmpty, let local else { return }
        for frame in frames { local.backlog.append(.frames(frame)) }
        deliver(from: local)
    }
}
