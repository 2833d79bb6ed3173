// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import HTTP
import Keys
import NIOCore
import RegionRules
import ReplicatedState
import Transactions
import Vocabulary

/// The routes that show and discard the records of losses, and the one with which other regions compare theirs.
struct LossAPI: APISection {
    let group: any Group
    let losses: LossKeeper

    /// The limits of `LossDocument.blocks`. `Endpoints.orphanedBlocks` has all of them.
    fileprivate static let mostListedBlocks = 1000
    fileprivate static let mostListedTransactions = 20_000
    /// A page ends with the block that reaches one of these.
    private static let pageBlocks = 500
    private static let pageBytes = 1 << 20

    var routes: [ServedEndpoint] {
        [
            serve(Endpoints.loss, by: { _ in losses.firstVerdicts().assumeIsolated().flatMap(loss).nonisolated() }),
            serve(Endpoints.orphanedBlocks, by: orphanedBlocks),
            serve(Endpoints.regionOutline, by: outline),
            operation(Endpoints.discardLoss, discard),
        ]
    }

    private func loss() -> Answer<LossDocument> {
        let superseded = group.replica.state.region.superseded.map(LossDocument.Superseded.init)
        let all = LossDocument(
            region: group.settings.region, superseded: superseded, truncated: superseded != nil,
            records: losses.summaries, notes: losses.notes)
        return Workers.forLosses(on: group.eventLoop) { [latest = losses.latest] in
            .document(latest.map(all.listing) ?? all)
        }
    }

    private func orphanedBlocks(_ request: Request) throws -> Answer<OrphanedBlocksDocument> {
        guard let epoch = try request.number("epoch") else { throw Rejection.malformed("give epoch=, that of a loss") }
        guard let loss = losses.loss(atEpoch: Epoch(epoch)) else {
            throw Rejection(.notFound, "this peer keeps no record of a loss at epoch \(epoch)")
        }
        let (record, from, isPacked) = (loss.record, try request.number("from") ?? 0, request.query["packed"] == "true")
        let end = record.blocks.prefix { $0.number >= from }.count
        var (start, bytes) = (end, 0)
        while start > 0, end - start < Self.pageBlocks, bytes < Self.pageBytes {
            start -= 1
            bytes += record.blocks[start].size
        }
        let next = start > 0 ? record.blocks[start - 1].number : nil
        return loss.packedBlocks(at: start..<end).flatMap { [loop = group.eventLoop, places = start..<end] packed in
            Workers.forLosses(on: loop) {
                let blocks = zip(record.blocks[places], packed).map { record.document(of: $0, $1, isPacked: isPacked) }
                return .document(OrphanedBlocksDocument(blocks: blocks.reversed(), next: next))
            }
        }
    }

    /// Among other producers, the log has blocks that the chain has dropped.
    private func outline(_ request: Request) throws -> Answer<BlockOutlineDocument> {
        guard let number = request.query["num"].flatMap({ UInt32($0) }) else {
            throw Rejection.malformed("give num=, a block number")
        }
        guard !group.replica.hasOtherProducers else { return answer(.error(.blockNotFound)) }
        return group.committedBlock(number).flatMap { [loop = group.eventLoop] found in
            Workers.forLosses(on: loop) {
                let block = found.flatMap { ContinuedChain.Block(packed: $0.bytes) }
                return block.map { .document($0.outline) } ?? .error(.blockNotFound)
            }
        }
    }

    private func discard(_ body: LossDiscardRequest, _ act: OperatorAct) -> Answer<LossDiscardDocument> {
        guard let loss = losses.loss(atEpoch: body.epoch) else { return answer(.document(.init(changed: false))) }
        return losses.discard(loss, act).map { .document(LossDiscardDocument(changed: true)) }
            .recover { .error(.internalError, message: "\($0)") }
    }
}

extension LossDocument {
    /// The same document, with this record as the latest loss.
    fileprivate func listing(_ record: LossRecord) -> LossDocument {
        var document = self
        var count = 0
        for block in record.blocks.reversed().prefix(LossAPI.mostListedBlocks)
        where count < LossAPI.mostListedTransactions {
            let ids = block.transactions.filter { record.state(of: $0) != .inChain }.map(\.id.description)
            document.blocks.append(Block(blockNum: block.number, blockID: block.id.hex, transactions: ids))
            count += ids.count
        }
        document.superseded = record.superseded
        document.forkKnown = record.isDecided || record.blocks.last?.previous.hex == record.superseded.base?.blockID
        document.truncated = record.isTruncated || document.blocks.count < record.blocks.count
        return document
    }
}

extension LossRecord {
    /// A compressed transaction of a few kilobytes can have tens of thousands of actions or permissions.
    private static let mostActions = 16
    private static let mostPermissions = 16

    /// - Parameter packed: without it, the transactions lack their actions and their packed form.
    func document(of block: Block, _ packed: SignedBlock?, isPacked: Bool) -> OrphanedBlocksDocument.Block {
        let described = packed.map { packed in
            packed.receipts.compactMap { describe($0, in: packed, isPacked: isPacked) }
        }
        return .init(
            blockNum: block.number, blockID: block.id.hex, lost: block.isLost,
            transactions: described ?? block.transactions.map(fate))
    }

    private func describe(_ receipt: TransactionReceipt, in block: SignedBlock, isPacked: Bool) -> OrphanedTransaction?
    {
        guard var document = Transaction(receipt, in: block).map(fate) else { return nil }
        guard case .packed(let packed) = receipt.transaction else { return document }
        let bytes = block.bytes[packed.transaction]
        var seen: Set<TransactionAction> = []
        let actions = TransactionAction.all(inAccepted: bytes, packed.compression).filter { seen.insert($0).inserted }
        document.actions = actions.prefix(Self.mostActions).map { action in
            .init(
                account: "\(action.account)", name: "\(action.name)",
                authorization: action.authorization.prefix(Self.mostPermissions).map { "\($0.actor)@\($0.permission)" })
        }
        document.moreActions = actions.count - document.actions.count
        guard isPacked else { return document }
        document.packed = .init(
            signatures: packed.signatures(in: block).map(\.text), compression: "\(packed.compression)",
            packedContextFreeData: Hex.encode(Array(block.bytes[packed.contextFreeData])),
            packedTrx: Hex.encode(Array(bytes)))
        return document
    }
}
