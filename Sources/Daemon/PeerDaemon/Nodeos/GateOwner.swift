// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Gate
import Guard
import NIOCore

// Passes the p2p gate's questions to the guard.

extension NodeosAttachment: P2PGateOwner {
    var chainID: Checksum256? { status.chainID }

    var isNodeosReady: Bool { nodeosGuard.takesBlocksFromOutside }

    var nodeosHead: BlockID? { status.head }

    func endOfDeferral() -> EventLoopFuture<Void>? {
        guard nodeosGuard.defersIncomingBlocks, !nodeosGuard.hasStopped else { return nil }
        return deferredBlocks.wait(on: group.eventLoop)
    }

    func incoming(block: SignedBlockView) -> P2PIncomingVerdict {
        // The group's own blocks come from its log.
        let isNew =
            !settings.producers.contains(block.header.producer) && !nodeosGuard.publicBlocks.hasArrived(block.id)
        let verdict = judge(incoming: block)
        if verdict == .pass, isNew { observer?.arrived(block) }
        return verdict
    }

    func outgoing(blocks: [SignedBlockView]) -> EventLoopFuture<[P2POutgoingVerdict]> {
        guard !nodeosGuard.hasStopped else { return group.eventLoop.makeSucceededFuture(blocks.map { _ in .hold }) }
        let headers = blocks.map {
            NodeosHeader($0.header, signature: settings.producers.contains($0.header.producer) ? $0.signature : nil)
        }
        let promise = group.eventLoop.makePromise(of: [P2POutgoingVerdict].self)
        handle(.p2p(.outgoing(headers, proofWaiters.add(run: promise))))
        return promise.futureResult
    }

    func mayName(_ id: BlockID) -> EventLoopFuture<Bool> {
        guard !nodeosGuard.hasStopped else { return group.eventLoop.makeSucceededFuture(false) }
        let promise = group.eventLoop.makePromise(of: Bool.self)
        handle(.p2p(.naming(id, proofWaiters.add(name: promise))))
        return promise.futureResult
    }

    var withheld: WithheldTransactions? { observer?.queue?.given }

    func announced(_ head: AnnouncedHead) { handle(.p2p(.announced(head))) }

    func linked(_ links: [NodeLink]) { handle(.p2p(.linked(links))) }

    func handshakes(arePending: Bool) { handle(.p2p(.handshakes(arePending: arePending))) }

    func nodeosLeft() { handle(.p2p(.linksLost)) }

    func held(block: SignedBlockView) {
        halt?.at(.held)
        handle(.p2p(.held(block.packed)))
    }
}
