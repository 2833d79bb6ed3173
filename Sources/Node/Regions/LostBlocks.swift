// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import NIOCore
import ProducerHA
import Transactions

extension Node {
    /// The limits of one answer.
    static let mostLostBlocks = 1000
    static let mostLostTransactions = 20_000

    /// Lists the blocks that this region committed above the one from which another region continued. If the log does
    /// not have that block, lists all that may be lost.
    func loss() -> EventLoopFuture<LossDocument> {
        guard let superseded = replica.state.region.superseded else {
            return eventLoop.makeSucceededFuture(LossDocument(region: settings.region))
        }
        var document = LossDocument(region: settings.region, superseded: .init(superseded))
        guard let head = superseded.head else {
            document.truncated = true
            return eventLoop.makeSucceededFuture(document)
        }
        let fork = superseded.by.inherited
        let own = fork.map { committedBlock($0.blockNumber) } ?? eventLoop.makeSucceededFuture(nil)
        return own.assumeIsolated().flatMap { own in
            guard let fork, own?.block.id == fork else {
                document.forkKnown = false
                return self.addLost(superseded.lostFrom, through: head.blockNumber, to: document)
            }
            return self.addLost(fork.blockNumber + 1, through: head.blockNumber, to: document)
        }.nonisolated()
    }

    private func addLost(
        _ first: UInt32, through last: UInt32, to document: LossDocument
    ) -> EventLoopFuture<LossDocument> {
        var document = document
        var number = first
        // Skip heights that are no longer in the log, or that belong to other producers.
        while number <= last, replica.state.head?.block.number != number, replica.blocks.index(ofHeight: number) == nil
        {
            if settings.replica.producers == .sole { document.truncated = true }
            number += 1
        }
        let transactions = document.blocks.reduce(0) { $0 + $1.transactions.count }
        guard number <= last, document.blocks.count < Self.mostLostBlocks, transactions < Self.mostLostTransactions
        else {
            document.truncated = document.truncated || number <= last
            return eventLoop.makeSucceededFuture(document)
        }
        return committedBlock(number).assumeIsolated().flatMap { found in
            if let found, let block = CommittedBlock(packed: found.bytes) {
                let ids = block.receipts.map(\.id.description)
                document.blocks.append(.init(blockNum: number, blockID: found.block.id.hex, transactions: ids))
            } else {
                document.truncated = true
            }
            // Yield to the event loop, which also keeps the stack flat.
            return self.eventLoop.submit {}
        }.flatMap { self.addLost(number + 1, through: last, to: document) }.nonisolated()
    }
}
