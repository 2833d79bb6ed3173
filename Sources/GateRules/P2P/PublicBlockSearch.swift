// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import ProducerHA

/// Keeps `PublicBlocks` up to date, and decides about which unknown parents nodeos is asked.
package struct PublicBlockSearch {
    /// If this changes, earlier blocks may not be part of the chain any more.
    private struct Basis: Equatable {
        var activatedEpoch: UInt64
        var isStandby: Bool
        var isSuperseded: Bool
    }

    private var basis: Basis?
    private var blocks = PublicBlocks()
    private var arrived = ArrivedBlocks()
    /// The block for whose parent nodeos is being asked, and nodeos's irreversible height at that time.
    private var question: (id: BlockID, floor: UInt32)?
    /// nodeos is on another branch or did not answer. It is asked again when its head changes.
    private var isStuck = false

    package init() {}

    /// A pending call may release blocks that would be held back now.
    var isSearching: Bool { question != nil && !isStuck }

    func contains(_ id: BlockID, signedWith signature: Signature?) -> Bool {
        blocks.contains(id) || signature.map { arrived.contains(id, signedWith: $0) } ?? false
    }

    /// The block is the group's head, or the chain has built on it.
    package func isInChain(_ id: BlockID) -> Bool { blocks.contains(id) }

    package func hasArrived(_ id: BlockID) -> Bool { arrived.previous(of: id) != nil }

    /// A block from outside is on its way to nodeos. Nothing follows from that until nodeos has accepted it.
    mutating func received(_ arrival: ArrivedBlocks.Arrival, signature: Signature?) {
        arrived.insert(arrival, signature: signature)
    }

    /// Must be called after anything that may have changed the region, the group's head or nodeos's head.
    mutating func follow(_ state: GroupState, nodeos: NodeosStatus, ids: CommittedIDs) {
        let region = state.region
        let new = Basis(
            activatedEpoch: region.activatedEpoch, isStandby: region.activity == .standby,
            isSuperseded: region.superseded != nil)
        if new != basis { (basis, blocks, arrived) = (new, PublicBlocks(), ArrivedBlocks()) }
        guard let head = state.head?.block, !new.isSuperseded, let floor = nodeos.irreversible?.blockNumber
        else { return }
        blocks.insert(head.id, above: floor) { [arrived] in
            $0 == head.id ? head.previous : Self.parent(of: $0, arrived: arrived, ids: ids)
        }
    }

    private static func parent(of id: BlockID, arrived: ArrivedBlocks, ids: CommittedIDs) -> BlockID? {
        if let previous = arrived.previous(of: id) { return previous }
        return ids[id.blockNumber] == id && id.blockNumber > 0 ? ids[id.blockNumber - 1] : nil
    }

    /// - Returns: the blocks that nodeos's new head proves to be genuine, and that the log lacked when they arrived.
    mutating func nodeosChanged(to nodeos: NodeosStatus, state: GroupState, ids: CommittedIDs) -> [BlockID] {
        isStuck = false
        follow(state, nodeos: nodeos, ids: ids)
        guard let head = nodeos.head, let previous = arrived.previous(of: head),
            let floor = nodeos.irreversible?.blockNumber
        else { return [] }
        blocks.insert(previous, above: floor) { [arrived] in Self.parent(of: $0, arrived: arrived, ids: ids) }
        return arrived.verify(below: head).filter(\.wasUncommitted).reversed().map(\.id)
    }

    /// The block for whose parent nodeos is to be asked now. Report the result with `answered`.
    package mutating func nextQuestion(for nodeos: NodeosStatus) -> BlockID? {
        guard question == nil, !isStuck, let floor = nodeos.irreversible?.blockNumber, nodeos.isReachable
        else { return nil }
        blocks.drop(orphansUpTo: floor)
        question = blocks.orphans.last.map { ($0, floor) }
        return question?.id
    }

    /// - Parameter answer: nil if the call failed.
    package mutating func answered(_ answer: NodeosAnswer?, ids: CommittedIDs) {
        guard let (id, floor) = question else { return }
        question = nil
        guard case .previous(let previous?) = answer else {
            isStuck = true
            return
        }
        blocks.adopt(id, previous: previous, above: floor) { [arrived] in
            Self.parent(of: $0, arrived: arrived, ids: ids)
        }
    }
}
