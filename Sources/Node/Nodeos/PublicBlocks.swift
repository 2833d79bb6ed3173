// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Gate

/// Blocks that are known to be part of the chain, whichever region made them: they are ancestors of the group's
/// head, or of a block that nodeos accepted from outside. The log lacks other regions' blocks. As long as
/// nodeos can undo them, nothing else distinguishes them from abandoned ones.
struct PublicBlocks {
    /// nodeos stops 3600 blocks above its last irreversible one.
    static let capacity = 8192
    /// Blocks whose parent is searched for at the same time. Only nodes that send one branch after the other cause
    /// more.
    private static let maxOrphans = 16

    private var ids = RecentIDs<BlockID>(limit: capacity)
    /// The parents of these blocks are unknown.
    private(set) var orphans: [BlockID] = []

    func contains(_ id: BlockID) -> Bool { ids.contains(id) }

    /// Adds `id` and its ancestors, as far as `previous` knows them.
    /// - Parameter floor: nodeos never undoes its block of this height.
    mutating func insert(_ id: BlockID, above floor: UInt32, previous: (BlockID) -> BlockID?) {
        var id = id
        while id.blockNumber > floor, ids.insert(id) {
            guard let next = previous(id) else {
                if orphans.count == Self.maxOrphans { orphans.removeFirst() }
                return orphans.append(id)
            }
            id = next
        }
    }

    /// `previous` is the parent of the orphan `id`.
    mutating func adopt(_ id: BlockID, previous: BlockID, above floor: UInt32, before: (BlockID) -> BlockID?) {
        guard let place = orphans.firstIndex(of: id) else { return }
        orphans.remove(at: place)
        insert(previous, above: floor, previous: before)
    }

    mutating func drop(orphansUpTo floor: UInt32) { orphans.removeAll { $0.blockNumber <= floor + 1 } }
}

/// Keeps `PublicBlocks` up to date, and asks nodeos for unknown parents.
final class PublicBlockSearch {
    /// If this changes, earlier blocks may not be part of the chain any more.
    private struct Basis: Equatable {
        var activatedEpoch: UInt64
        var isStandby: Bool
        var isSuperseded: Bool
    }

    private unowned let attachment: NodeosAttachment
    private var basis: Basis?
    private var blocks = PublicBlocks()
    private var arrived = ArrivedBlocks()
    private var isAsking = false
    /// nodeos is on another branch or did not answer. It is asked again when its head changes.
    private var isStuck = false

    init(_ attachment: NodeosAttachment) { self.attachment = attachment }

    /// A pending call may release blocks that would be held back now.
    var isSearching: Bool { isAsking && !isStuck }

    func contains(_ block: SignedBlockView) -> Bool {
        blocks.contains(block.id) || block.signature.map { arrived.contains(block.id, signedWith: $0) } ?? false
    }

    /// The block is the group's head, or the chain has built on it.
    func isInChain(_ id: BlockID) -> Bool { blocks.contains(id) }

    func hasArrived(_ id: BlockID) -> Bool { arrived.previous(of: id) != nil }

    private var floor: UInt32? { attachment.driver.status.irreversible?.blockNumber }

    /// A block from outside is on its way to nodeos. Nothing follows from that until nodeos has accepted it.
    func received(_ arrival: ArrivedBlocks.Arrival, signature: Signature?) {
        arrived.insert(arrival, signature: signature)
    }

    /// Must be called after anything that may have changed the region, the group's head or nodeos's head.
    func follow() {
        let state = attachment.node.replica.state
        let region = state.region
        let new = Basis(
            activatedEpoch: region.activatedEpoch, isStandby: region.activity == .standby,
            isSuperseded: region.superseded != nil)
        if new != basis { (basis, blocks, arrived) = (new, PublicBlocks(), ArrivedBlocks()) }
        if let head = state.head?.block, !new.isSuperseded, let floor {
            blocks.insert(head.id, above: floor) { $0 == head.id ? head.previous : parent(of: $0) }
        }
        requestNextParent()
    }

    private func parent(of id: BlockID) -> BlockID? {
        if let previous = arrived.previous(of: id) { return previous }
        let ids = attachment.committedIDs
        return ids[id.blockNumber] == id && id.blockNumber > 0 ? ids[id.blockNumber - 1] : nil
    }

    func nodeosChanged() {
        isStuck = false
        follow()
        guard let head = attachment.driver.status.head, let previous = arrived.previous(of: head), let floor else {
            return
        }
        blocks.insert(previous, above: floor, previous: parent)
        attachment.signedElsewhere.suspect(arrived.verify(below: head).filter(\.wasUncommitted).reversed().map(\.id))
        requestNextParent()
    }

    private func requestNextParent() {
        guard !isAsking, !isStuck, let floor, attachment.driver.status.isReachable else { return }
        blocks.drop(orphansUpTo: floor)
        guard let id = blocks.orphans.last else { return }
        isAsking = true
        attachment.client.call(.previous(id)).assumeIsolated().whenComplete { [weak self] result in
            guard let self else { return }
            isAsking = false
            if case .success(.previous(let previous?)) = result {
                blocks.adopt(id, previous: previous, above: floor, before: parent)
            } else {
                isStuck = true
            }
            requestNextParent()
        }
    }
}
