// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import DequeModule
import ReplicatedState
import Vocabulary

/// Collects the proofs that other nodes have a block which the log lacks, and knows which of nodeos's headers would
/// complete one. `ProofQueue` asks for those.
package struct PublicBlockSearch {
    /// A header is needed for as long as its block is nodeos's head, or a vote waits for it.
    private static let maxCopies = 32

    /// If this changes, earlier blocks may not be part of the chain any more. Becoming standby is no such change: the blocks
    /// that made a returning group standby are the ones that its other nodeos need.
    private struct Basis: Equatable {
        var activatedEpoch: Epoch
        var isSuperseded: Bool
    }

    private var basis: Basis?
    private var blocks = PublicBlocks()
    private var arrived = ArrivedBlocks()
    /// The headers that nodeos has reported last.
    private var copies: Deque<(header: NodeosHeader, isGuarded: Bool)> = []
    /// nodeos's head, if a block with its id has arrived, but nodeos's signature for it is not known yet.
    private var doubtfulHead: BlockID?
    /// nodeos is on another branch or did not answer. It is asked again when its status changes.
    private var isStuck = false
    /// Since the region last changed, this process of nodeos has had a head that came from outside.
    private(set) var hasFollowedOthers = false

    package init() {}

    // MARK: - What is proved

    /// The block is the group's head or a proved head of nodeos, or one of them descends from it.
    package func isInChain(_ id: BlockID) -> Bool { blocks.contains(id) }

    /// Whether the block has come through the gate with the signature that nodeos has accepted.
    func cameFromOutside(_ id: BlockID) -> Bool { copy(of: id).map { cameFromOutside($0.header) } ?? false }

    func cameFromOutside(_ block: NodeosHeader) -> Bool {
        block.signature.map { arrived.contains(block.id, signedWith: $0) } ?? false
    }

    /// Whether the header that has this id names a producer that is not guarded.
    func isOfOtherProducer(_ id: BlockID) -> Bool { arrived.isOfOtherProducer(id) || copy(of: id)?.isGuarded == false }

    /// Somebody has sent a header with this id. That is no evidence: it only tells a first copy from later ones.
    package func hasArrived(_ id: BlockID) -> Bool { arrived.previous(of: id) != nil }

    func hasCopy(of id: BlockID) -> Bool { copy(of: id) != nil }

    private func copy(of id: BlockID) -> (header: NodeosHeader, isGuarded: Bool)? { copies.last { $0.header.id == id } }

    private static func parent(of id: BlockID, arrived: ArrivedBlocks, ids: CommittedIDs) -> BlockID? {
        if let previous = arrived.previous(of: id) { return previous }
        return ids[id.blockNumber] == id && id.blockNumber > 0 ? ids[id.blockNumber - 1] : nil
    }

    // MARK: - Events

    /// A block from outside is on its way to nodeos. Nothing follows from that until nodeos has accepted it.
    mutating func received(_ arrival: ArrivedBlocks.Arrival, signature: Signature?) {
        arrived.insert(arrival, signature: signature)
    }

    mutating func nodeosHas(_ header: NodeosHeader, isGuarded: Bool) {
        copies.append((header, isGuarded))
        if copies.count > Self.maxCopies { copies.removeFirst() }
    }

    mutating func nodeosChanged() { isStuck = false }

    mutating func nodeosEnded() { hasFollowedOthers = false }

    /// Earlier blocks may not be part of the chain any more.
    mutating func forgetProofs() { (blocks, arrived, hasFollowedOthers) = (PublicBlocks(), ArrivedBlocks(), false) }

    /// Must be called after anything that may have changed the region, the group's head or nodeos's head.
    mutating func follow(_ state: GroupState, nodeos: NodeosStatus, ids: CommittedIDs) {
        let region = state.region
        let new = Basis(activatedEpoch: region.activatedEpoch, isSuperseded: region.superseded != nil)
        if new != basis {
            basis = new
            forgetProofs()
        }
        guard let floor = nodeos.irreversible?.blockNumber else { return }
        blocks.drop(unlinkedUpTo: floor)
        guard let head = state.head?.block, !new.isSuperseded else { return }
        blocks.insert(head.id, above: floor) { [arrived] in
            $0 == head.id ? head.previous : Self.parent(of: $0, arrived: arrived, ids: ids)
        }
    }

    /// Takes nodeos's head and its ancestors for public, if the head is proved to have come from outside.
    /// - Returns: see `ArrivedBlocks.verify`.
    mutating func followHead(of nodeos: NodeosStatus, isOfOtherProducer: Bool, ids: CommittedIDs) -> [ArrivedBlocks
        .Arrival]
    {
        doubtfulHead = nil
        guard let head = nodeos.head, let floor = nodeos.irreversible?.blockNumber else { return [] }
        if isOfOtherProducer || cameFromOutside(head) {
            hasFollowedOthers = !nodeos.isPortClosed
            blocks.insert(head, above: floor) { [arrived] in Self.parent(of: $0, arrived: arrived, ids: ids) }
        } else if ids[head.blockNumber] != head {
            if hasArrived(head), !hasCopy(of: head) { doubtfulHead = head }
            return []
        }
        return arrived.verify(below: head)
    }

    // MARK: - Questions

    /// The block whose header is needed next.
    var wanted: BlockID? { isStuck ? nil : doubtfulHead ?? blocks.unlinked.last }

    /// nodeos has no header for `id`, or has not answered.
    mutating func failed(_ id: BlockID) { if id == wanted { isStuck = true } }

    /// nodeos has reported a header that was asked for.
    mutating func answered(_ header: NodeosHeader, isGuarded: Bool, above floor: UInt32, ids: CommittedIDs) {
        guard blocks.unlinked.contains(header.id) else { return nodeosHas(header, isGuarded: isGuarded) }
        blocks.adopt(header.id, previous: header.previous, above: floor) { [arrived] in
            Self.parent(of: $0, arrived: arrived, ids: ids)
        }
    }
}
