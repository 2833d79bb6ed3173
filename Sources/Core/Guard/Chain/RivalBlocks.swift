// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import ReplicatedState
import Vocabulary

/// A block of the group's producer that a nodeos of the group has verified, and that another signer has made.
package struct Sighting: Hashable, Sendable {
    package let height: UInt32
    package let slot: BlockTimestamp

    package init(height: UInt32, slot: BlockTimestamp) { (self.height, self.slot) = (height, slot) }
}

/// The evidence of another signer that has made blocks for the group's own slots.
///
/// Rule "who yields": the group yields if the chain has kept the other signer's last block of a turn in place of its own, or if
/// that signer has competed in two turns in a row.
///
/// Say east and west both sign blocks 61 to 72, and the next producer builds on west's. If both yielded, both would continue
/// after the same empty turn, and collide again for ever. So only east yields. A plain nodeos never yields, and if its blocks
/// always come second, the chain never keeps one. Its second turn tells it from a group.
struct RivalBlocks {
    /// The group's own last block of a turn may reach a follower's nodeos before its log.
    fileprivate static let logDelay: Duration = .seconds(1)

    /// The latest one that makes the group yield.
    fileprivate(set) var decisive: Sighting?
    /// Another producer has built on it.
    fileprivate var lastOfTurn: (block: ArrivedBlocks.Arrival, at: Instant)?
    /// It has passed the gate, and nodeos has not been asked whether its signature is valid.
    private var unverified: ArrivedBlocks.Arrival?
    fileprivate var isAsking: Bool = false
    /// The slot of the latest verified one.
    fileprivate var competedIn: BlockTimestamp?

    /// A flood of forged blocks from unlisted nodes must not hide one that a listed node has sent.
    mutating func arrived(_ block: ArrivedBlocks.Arrival) {
        if !block.isFromUnlistedNode || unverified?.isFromUnlistedNode != false { unverified = block }
    }

    mutating func note(_ sighting: Sighting) {
        if sighting.slot > decisive?.slot ?? .init(slot: 0) { decisive = sighting }
    }

    fileprivate mutating func takeUnverified() -> BlockID? { isAsking ? nil : unverified.take()?.id }
}

extension NodeosGuard {
    /// Call this after each event.
    ///
    /// Rule "yield": among other producers, a group signs nothing while `arrivingBlock` shows another signer, whether it has
    /// just started, returned, been confirmed, or has produced for months.
    ///
    /// Say somebody starts a forgotten nodeos that has the key. The first turn is signed twice, because a signer is invisible
    /// until it signs. A group that continued would sign every slot of every later turn a second time.
    mutating func followOtherSigner(_ facts: Facts) {
        guard facts.isLeader else { return }
        let yields: Bool = facts.isActive && arrivingBlock(from: .unknown, facts) != nil && isAmongOthers
        if yields != facts.replica.yieldsToOtherSigner { actions.append(.perform(.yield(yields))) }
    }

    /// - Parameter ancestors: see `noteBlocksFromElsewhere`.
    mutating func noteEndOfTurn(_ ancestors: [ArrivedBlocks.Arrival], _ facts: Facts) {
        var isBelowOtherProducer: Bool = status.hasHead(ofOtherThan: producers)
        for block in ancestors {
            if block.isGuarded, isBelowOtherProducer {
                if block.wasUncommitted { elsewhere.rivals.lastOfTurn = (block, facts.now) }
                return
            }
            isBelowOtherProducer = !block.isGuarded
        }
    }

    /// Call this once a second.
    mutating func judgeRivals(_ facts: Facts) {
        guard facts.replica.isCurrent(at: facts.now) else { return }
        if let (block, at) = elsewhere.rivals.lastOfTurn, facts.now - at >= RivalBlocks.logDelay {
            elsewhere.rivals.lastOfTurn = nil
            // A provisional block of the group is above the head, too.
            let isOwn: Bool = block.id == facts.state.lastBlock?.block.id
            if !isOwn, [.rivalCommitted, .aboveTheHead].contains(record(of: block.id, facts)) {
                elsewhere.rivals.note(Sighting(height: block.id.blockNumber, slot: block.slot))
            }
        }
        guard let id = elsewhere.rivals.takeUnverified(), record(of: id, facts) == .rivalCommitted else { return }
        elsewhere.rivals.isAsking = true
        actions.append(.call(.rival, .header(id)))
    }

    /// nodeos has a block on any of its branches only if the signature is valid. That signature must be the one that has
    /// arrived, because anybody can predict the header of an empty block that this nodeos has signed and never published.
    mutating func rivalWasRead(_ result: Result<NodeosAnswer, NodeosFailure>) {
        elsewhere.rivals.isAsking = false
        guard case .success(.header(let header?)) = result, let slot = header.slot,
            publicBlocks.cameFromOutside(header),
            let schedule = turns.schedule, !elsewhere.isExcused(slot)
        else { return }
        let earlier: BlockTimestamp? = elsewhere.rivals.competedIn
        guard slot > earlier ?? .init(slot: 0) else { return }
        elsewhere.rivals.competedIn = slot
        guard let earlier, Int64(slot.slot) < schedule.endOfNextRound(after: earlier),
            slot.slot / ProducerSchedule.turn > earlier.slot / ProducerSchedule.turn
        else { return }
        elsewhere.rivals.note(Sighting(height: header.id.blockNumber, slot: slot))
    }
}

extension ProducerSchedule {
    /// The first slot after the round that follows the turn of this slot. That round has a whole turn of every producer.
    func endOfNextRound(after slot: BlockTimestamp) -> Int64 {
        (Int64(slot.slot / Self.turn) + 1 + Int64(producers.count)) * Int64(Self.turn)
    }
}
