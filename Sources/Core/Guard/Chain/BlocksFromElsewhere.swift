// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import ReplicatedState
import Vocabulary

/// Watches, in every state of the region, for blocks of a guarded producer that nodeos has accepted although this peer's log
/// lacks them. The latest one keeps the region from beginning to produce. One that the chain has built on, and that the group
/// cannot have committed, raises the alarm that a nodeos outside the group has the key.
///
/// Only nodeos's head and its ancestors count, because nodeos has checked their signatures. If a block counted as soon as it
/// passed the gate, anybody could keep the region from taking over.
package struct BlocksFromElsewhere {
    /// How long a finding is reported: several rounds of 21 producers, so a nodeos that keeps producing renews it.
    static let memory = Duration.seconds(600)
    private static let mostSuspects = 64
    /// A peer's log can lack the group's own last blocks, whose commit it has not heard of.
    static let slotsInFlight: UInt32 = 3

    fileprivate struct Accepted {
        let height: UInt32
        let slot: BlockTimestamp
        let at: Instant
    }

    fileprivate var latest: Accepted?
    /// Blocks that may still turn out to be the group's, because this peer's log can lag behind its nodeos.
    private var suspects: [BlockID] = []
    /// The log does not show who signed the blocks up to this height.
    private var unknownUpTo: UInt32 = 0
    private var confirmedAt: LogIndex?
    private var alarm: (id: BlockID, at: Instant)?
    package private(set) var count: UInt64 = 0

    package init() {}

    package func finding(at now: Instant) -> BlockID? { alarm.flatMap { now - $0.at < Self.memory ? $0.id : nil } }

    /// The local nodeos has verified these blocks and their children. The log did not have them when they arrived.
    mutating func suspect(_ ids: [BlockID]) { suspects = Array((suspects + ids).suffix(Self.mostSuspects)) }

    /// The log has jumped to this height, by a snapshot or because the region starts there.
    package mutating func logJumped(to height: UInt32) { unknownUpTo = height }

    /// Another region has committed blocks up to this height, so they prove no further nodeos.
    mutating func excuse(upTo height: UInt32) {
        suspects.removeAll { $0.blockNumber <= height }
        if alarm?.id.blockNumber ?? .max <= height { alarm = nil }
    }

    /// An operator who confirms the region has said that the signer of the blocks so far has stopped. If that is wrong, its next
    /// turn raises the alarm.
    mutating func follow(confirmedAt entry: LogIndex) {
        guard exchange(&confirmedAt, with: entry) ?? entry != entry, let latest else { return }
        excuse(upTo: latest.height)
    }

    /// - Parameters:
    ///   - completeUpTo: the log has every block that the group has committed up to this height.
    ///   - committed: the log's block at a height.
    /// - Returns: a block to raise an alarm for, unless one is raised already.
    mutating func judge(completeUpTo: UInt32, committed: (UInt32) -> BlockID?, at now: Instant) -> BlockID? {
        suspects.removeAll { $0.blockNumber <= unknownUpTo || committed($0.blockNumber) == $0 }
        let proven = suspects.filter { $0.blockNumber <= completeUpTo }
        guard let last = proven.max(by: { $0.blockNumber < $1.blockNumber }) else { return nil }
        suspects.removeAll { $0.blockNumber <= completeUpTo }
        count += UInt64(proven.count)
        defer { alarm = (last, now) }
        return finding(at: now) == nil ? last : nil
    }
}

extension NodeosGuard {
    /// Call this whenever nodeos's head, or what is known of it, may have changed.
    /// - Parameter ancestors: those of that head that have come through the gate and are new to the watch, the latest first.
    mutating func noteBlocksFromElsewhere(_ ancestors: [ArrivedBlocks.Arrival], _ facts: Facts) {
        elsewhere.suspect(ancestors.filter(\.wasUncommitted).reversed().map(\.id))
        // nodeos may have passed a whole turn between two reports of its head, for example after a restart.
        if let block = ancestors.first(where: \.isGuarded) { noteBlockFromElsewhere(block.id, in: block.slot, facts) }
        searchLastTurnIfDue(facts)
        let status = status
        guard let head = status.reportedHead, let slot = status.headTime, !status.hasHead(ofOtherThan: producers),
            isNew(slot, facts)
        else { return }
        let block = provenance(ofReported: head, madeBy: status.headProducer, at: slot, facts)
        if !block.isForeign, block.isReceived || block.signOfOtherRegion != nil {
            noteBlockFromElsewhere(head, in: slot, facts)
        }
    }

    /// nodeos's chain has this block of a guarded producer, and this peer has not made it.
    mutating func noteBlockFromElsewhere(_ id: BlockID, in slot: BlockTimestamp, _ facts: Facts) {
        guard isNew(slot, facts), hasTheGroupsChain(facts) else { return }
        elsewhere.latest = .init(height: id.blockNumber, slot: slot, at: facts.now)
    }

    private func isNew(_ slot: BlockTimestamp, _ facts: Facts) -> Bool {
        slot.slot > max(elsewhere.latest?.slot.slot ?? 0, facts.state.lastBlock?.block.slot.slot ?? 0)
    }

    /// The latest of those blocks, and how far the producer's last slots reach into the past. Nil if the producer has no slots.
    package func arrivals(_ facts: Facts) -> (last: ArrivedBlock?, dueAgeMS: Milliseconds)? {
        guard let clock = BlockTimestamp(containingUnixMilliseconds: facts.wallClock),
            let due = turns.schedule?.earliest(
                ofLast: ArrivedBlock.emptySlots, slotsOf: producers.contains, upTo: clock)
        else { return nil }
        func age(_ slot: BlockTimestamp) -> Milliseconds {
            Milliseconds(Double(facts.wallClock - slot.unixMilliseconds))
        }
        guard let block = elsewhere.latest, block.slot.slot > facts.state.lastBlock?.block.slot.slot ?? 0
        else { return (nil, age(due)) }
        // A nodeos that catches up gets old blocks. The later ones in its chain show how long ago they arrived elsewhere.
        let passed = (status.headTime ?? block.slot).unixMilliseconds - block.slot.unixMilliseconds
        let accepted = max(Milliseconds(facts.now - block.at), Milliseconds(Double(passed)))
        return (ArrivedBlock(blockNum: block.height, slotAgeMS: age(block.slot), acceptedAgeMS: accepted), age(due))
    }

    /// Rule "blocks from elsewhere": a region does not begin to produce until six slots of the producer have passed without a
    /// block from elsewhere. If the operator says that their signer has stopped, one second without such a block is enough.
    /// The blocks of a region that has reported its stop do not count. `StartMode.rules` says which starts ask.
    ///
    /// Say east is lost, and west is forced and makes blocks 61 to 72 in its turn. East returns, and cannot reach west's API, but
    /// its nodeos accept those blocks. If an operator could confirm east, both regions would sign each later turn.
    ///
    /// Between two turns the chain cannot show a stop, and waiting for it would cost half a turn. A thief of the key never stops,
    /// but cannot send a block between two turns. So in both cases the operator's word counts.
    /// - Returns: the height of the block that stands against a start.
    package func arrivingBlock(from signer: OtherSigner, _ facts: Facts) -> UInt32? {
        guard let block = elsewhere.latest,
            facts.state.lastBlock.map({ block.slot.slot > $0.block.slot.slot + BlocksFromElsewhere.slotsInFlight })
                ?? true,
            case (let last?, let due)? = arrivals(facts),
            last.showsProduction(dueAgeMS: due, stoppedForMS: signer.stoppedForMS)
        else { return nil }
        let hasStopped = facts.replica.regions.heard.values.contains {
            $0.report.activity != .active && $0.report.head?.blockNumber ?? 0 >= block.height
        }
        return hasStopped ? nil : block.height
    }

    /// A block that proves that another nodeos has the key, unless the alarm is raised already. Call this regularly.
    mutating func findBlockSignedElsewhere(_ facts: Facts) -> BlockID? {
        let (state, ids) = (facts.state, committedIDs)
        // Two regions have signed until one of them stopped. The alarm would keep production from failing back.
        for other in facts.replica.regions.heard.values.map(\.report) where other.activity != .active || !facts.isActive
        {
            if let head = other.head { elsewhere.excuse(upTo: head.blockNumber) }
        }
        elsewhere.follow(confirmedAt: state.region.confirmedAt)
        guard let head = state.head?.block, state.region.activity == .active else { return nil }
        // A leader with a lease has applied everything that was ever committed.
        let completeUpTo = [nil, .askingMembers].contains(facts.groupObstacle) ? .max : head.number
        return elsewhere.judge(completeUpTo: completeUpTo, committed: { ids[$0] }, at: facts.now)
    }
}
