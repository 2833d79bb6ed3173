// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import DequeModule

/// The latest blocks that came through the p2p gate from outside.
///
/// Anybody can send a block, and anybody can predict the header of an empty one. So an arrival proves only what its id,
/// the hash of its header, determines: the parent and the producer. That other nodes have the block is proved only when
/// its signature equals the one in the local nodeos's copy.
struct ArrivedBlocks {
    /// More than a nodeos that catches up applies between two reports of its head.
    static let capacity = 4096
    static let signatureCapacity = 1024

    struct Arrival: Hashable {
        var id: BlockID
        var previous: BlockID
        var slot = BlockTimestamp(slot: 0)
        /// The header names a guarded producer.
        var isGuarded = true
        /// The block is of a guarded producer, and the group's log contradicted it or had not reached its height.
        var wasUncommitted = false
        /// Its link has no reserved place.
        var isFromUnlistedNode = true
    }

    private struct Signed: Hashable {
        var id: BlockID
        var signature: Signature
    }

    private var arrivals: [BlockID: (arrival: Arrival, isVerified: Bool)] = [:]
    private var order: Deque<BlockID> = []
    /// Kept apart, so that a flood cannot push out the signatures that the group and the configured peers have sent.
    private var signedByUnlisted = RecentIDs<Signed>(limit: signatureCapacity)
    private var signedByKnown = RecentIDs<Signed>(limit: signatureCapacity)

    /// - Parameter signature: of a guarded producer's block.
    mutating func insert(_ arrival: Arrival, signature: Signature?) {
        if let signed = signature.map({ Signed(id: arrival.id, signature: $0) }) {
            if arrival.isFromUnlistedNode { signedByUnlisted.insert(signed) } else { signedByKnown.insert(signed) }
        }
        guard arrivals[arrival.id] == nil else { return }
        arrivals[arrival.id] = (arrival, false)
        order.append(arrival.id)
        if order.count > Self.capacity { arrivals[order.removeFirst()] = nil }
    }

    func previous(of id: BlockID) -> BlockID? { arrivals[id]?.arrival.previous }

    func isOfOtherProducer(_ id: BlockID) -> Bool { arrivals[id]?.arrival.isGuarded == false }

    /// Whether an outside node had the block with this very signature. An unlisted node can predict the header of an empty
    /// block, but not its signature.
    func contains(_ id: BlockID, signedWith signature: Signature) -> Bool {
        let signed = Signed(id: id, signature: signature)
        return signedByKnown.contains(signed) || signedByUnlisted.contains(signed)
    }

    /// Returns the arrived ancestors of nodeos's head, each once, the latest first. The head must be proved.
    mutating func verify(below head: BlockID) -> [Arrival] {
        var verified: [Arrival] = []
        var next = previous(of: head)
        while let id = next, let (arrival, isVerified) = arrivals[id], !isVerified {
            arrivals[id]?.isVerified = true
            verified.append(arrival)
            next = arrival.previous
        }
        return verified
    }
}
