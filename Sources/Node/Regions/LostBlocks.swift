// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Antelope
import NIOCore
import ProducerHA
import Raft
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
        let node = NIOLoopBound(self, eventLoop: eventLoop)
        let own = fork.map { committedBlock($0.blockNumber) } ?? eventLoop.makeSucceededFuture(nil)
        return own.flatMap { [document] own in
            let node = node.value
            var document = document
            var first = superseded.lostFrom
            if let fork, own?.block.id == fork {
                first = fork.blockNumber + 1
            } else {
                document.forkKnown = false
            }
            guard first <= head.blockNumber else { return node.eventLoop.makeSucceededFuture(document) }
            return node.addLost(first, through: head.blockNumber, to: document)
        }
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
        let node = NIOLoopBound(self, eventLoop: eventLoop)
        return committedBlock(number).flatMap { [document, number] found in
            var document = document
            if let found, let block = CommittedBlock(packed: found.bytes) {
                document.blocks.append(
                    .init(
                        blockNum: number, blockID: found.block.id.hex,
                        transactions: block.receipts.map(\.id.description)))
            } else {
                document.truncated = true
            }
            let next = document
            return node.value.eventLoop.flatSubmit { node.value.addLost(number + 1, through: last, to: next) }
        }
    }
}
