// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import ReplicatedState
import Transactions

/// The outside node of a run with a survivor. Its checks use only what it is sent, and what clients are told.
struct SurvivorAudience {
    /// The blocks that the outside node was sent, and their parents.
    private var received: Set<BlockID> = []
    private var highest: (block: BlockRef, bytes: [UInt8])?
    /// All blocks that any nodeos has made. The outside node fetches the ancestors of those that it is sent.
    private var made: [BlockID: CommittedBlock] = [:]
    /// What the outside node had when the survivor began: no new block may have its height or slot, or an earlier one.
    private var floor: BlockRef?
    private var rival: BlockRef?

    /// The outside node's head.
    var head: (block: BlockRef, bytes: [UInt8])? { highest }

    mutating func noteMade(_ bytes: [UInt8]) {
        if let block = CommittedBlock(packed: bytes) { made[block.reference.id] = block }
    }

    /// A gate has let this block out.
    mutating func receive(_ bytes: [UInt8]) {
        guard let block = try? BlockRef(BlockHeader(parsingPrefixOf: bytes)) else { return }
        if let floor, !received.contains(block.id), block.number <= floor.number || block.slot <= floor.slot {
            rival = rival ?? block
        }
        received.formUnion([block.id, block.previous])
        if block.number > highest?.block.number ?? 0 { highest = (block, bytes) }
    }

    func has(_ id: BlockID) -> Bool { received.contains(id) }

    /// The block that contains the transaction, in the chain that ends at `end`.
    func block(with transaction: TransactionID, upTo end: BlockID) -> BlockID? {
        sequence(state: end) { [made] id in
            defer { id = made[id]?.previous ?? id }
            return made[id]
        }
        .first { (block: CommittedBlock) in block.receipts.contains { $0.id == transaction } }?.reference.id
    }

    /// From now on, a block that competes with the outside node's chain is a fault.
    mutating func forbidRivals() { floor = highest?.block }

    /// Call this when the chain has gone on.
    /// - Parameters:
    ///   - confirmed: what clients were told.
    ///   - end: the last block that the survivor has sent.
    func violation(confirmed: [CommittedTransaction], end: BlockID) -> (checker: String, facts: String)? {
        if let lost = confirmed.first(where: { block(with: $0.receipt.id, upTo: end) != $0.block.id }) {
            let facts =
                "a client got the answer that \(lost.receipt.id) is in block \(lost.block.id), which the chain lacks"
            return ("confirmed is in the chain", facts)
        }
        return rival.map { ("no rival of a published block", "block \($0.id) competes with \(floor?.id as Any)") }
    }
}
