// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import ProducerHA

/// The clients and the outside node of a run with a survivor. Its checks use only what these are told or sent.
struct SurvivorAudience {
    /// The blocks that the outside node was sent, and their parents.
    private var received: Set<BlockID> = []
    private var highest: (block: BlockRef, bytes: [UInt8])?
    /// The heights for which clients wait at the survivor.
    private var awaited: Set<UInt32> = []
    /// The blocks that these clients were told are committed.
    private(set) var confirmed: [BlockID] = []
    /// What the outside node had when the survivor began: no new block may have its height or slot, or an earlier one.
    private var floor: BlockRef?
    private var rival: BlockRef?

    /// The outside node's head.
    var head: (block: BlockRef, bytes: [UInt8])? { highest }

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

    /// From now on, a block that competes with the outside node's chain is a fault.
    mutating func forbidRivals() { floor = highest?.block }

    mutating func wait(for heights: ClosedRange<UInt32>) { awaited.formUnion(heights) }

    /// The peer shows this block as its committed head.
    mutating func show(_ head: BlockRef) {
        if awaited.remove(head.number) != nil { confirmed.append(head.id) }
    }

    /// Call this when the chain has gone on.
    var violation: (checker: String, facts: String)? {
        if let lost = confirmed.first(where: { !received.contains($0) }) {
            return ("confirmed is in the chain", "a client was told of block \(lost), which no outside node has")
        }
        return rival.map { ("no rival of a published block", "block \($0.id) competes with \(floor?.id as Any)") }
    }
}
