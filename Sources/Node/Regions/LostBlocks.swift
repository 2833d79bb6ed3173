// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import NIOCore
import ProducerHA
import Transactions

/// Reads from the log what this region lost when another one superseded it.
struct LostBlocks {
    let group: any Group

    /// The limits of one answer.
    static let mostLostBlocks = 1000
    static let mostLostTransactions = 20_000

    /// Lists the blocks that this region committed above the one from which another region continued. If the log does
    /// not have that block, lists all that may be lost.
    func loss() -> EventLoopFuture<LossDocument> {
        guard let superseded = group.replica.state.region.superseded else {
            return group.eventLoop.makeSucceededFuture(LossDocument(region: group.settings.region))
        }
        var document = LossDocument(region: group.settings.region, superseded: .init(superseded))
        guard let head = superseded.head else {
            document.truncated = true
            return group.eventLoop.makeSucceededFuture(document)
        }
        let fork = superseded.by.inherited
        let own = fork.map { block($0.blockNumber) } ?? group.eventLoop.makeSucceededFuture(nil)
        return own.assumeIsolated().flatMap { own in
            guard let fork, own?.block.id == fork else {
                document.forkKnown = false
                return self.addLost(superseded.lostFrom, through: head.blockNumber, to: document)
            }
            return self.addLost(fork.blockNumber + 1, through: head.blockNumber, to: document)
        }.nonisolated()
    }

    /// Includes a survivor's provisional block, whose transactions the lost peers may have confirmed.
    private func block(_ number: UInt32) -> EventLoopFuture<(block: BlockRef, bytes: [UInt8])?> {
        guard let last = group.replica.state.provisional, last.block.number == number else {
            return group.committedOrLostBlock(number)
        }
        return group.eventLoop.makeSucceededFuture((last.block, last.bytes))
    }

    private func firstHeight(from number: UInt32) -> UInt32? {
        let state = group.replica.state
        let heights = [
            group.replica.blocks.firstHeight(from: number), state.head?.block.number, state.provisional?.block.number,
        ]
        return heights.compactMap { $0 }.filter { $0 >= number }.min()
    }

    private func addLost(
        _ first: UInt32, through last: UInt32, to document: LossDocument
    ) -> EventLoopFuture<LossDocument> {
        var document = document
        // Skip heights that are no longer in the log, or that belong to other producers.
        let number = firstHeight(from: first) ?? .max
        if number > first, first <= last, group.settings.replica.producers == .sole { document.truncated = true }
        let transactions = document.blocks.reduce(0) { $0 + $1.transactions.count }
        guard number <= last, document.blocks.count < Self.mostLostBlocks, transactions < Self.mostLostTransactions
        else {
            document.truncated = document.truncated || number <= last
            return group.eventLoop.makeSucceededFuture(document)
        }
        let parsed = block(number).flatMap { [parser = group.workers.parser] found in
            parser.inOrder { found.flatMap { CommittedBlock(packed: $0.bytes) } }
        }
        return parsed.assumeIsolated().flatMap { block in
            if let block {
                let ids = block.receipts.map(\.id.description)
                document.blocks.append(.init(blockNum: number, blockID: block.reference.id.hex, transactions: ids))
            } else {
                document.truncated = true
            }
            return self.addLost(number + 1, through: last, to: document)
        }.nonisolated()
    }
}
