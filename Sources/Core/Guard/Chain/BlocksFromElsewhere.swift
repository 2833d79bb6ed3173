// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import ReplicatedState
import Vocabulary

/// Watches, in every state of the region, for blocks of a guarded producer that nodeos has accepted although this peer's log
/// lacks them. The latest one keeps the region from beginning to produce, and among other producers from continuing. One that the chain has built on, and that the group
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

    /// The latest one above the log, and when a nodeos of the group accepted it.
    fileprivate(set) var latest: (block: Sighting, at: Instant)?
    var rivals: RivalBlocks = RivalBlocks()
    var lateHeads: LateHeads = LateHeads()
    /// An operator's word covers the blocks up to this slot.
    fileprivate(set) var excusedUpTo: BlockTimestamp?
    /// Blocks that may still turn out to be the group's, because this peer's log can lag behind its nodeos.
    private var suspects: [BlockID] = []
    /// The log does not show who signed the blocks up to this height.
    private var unknownUpTo: UInt32 = 0
    private var confirmedAt: LogIndex?
    private var alarm: (id: BlockID, at: Instant)?
    package private(set) var count: UInt64 = 0

    package init() {}

    package func finding(at now: Instant) -> BlockID? { alarm.flatMap { now - $0.at < Self.memory ? $0.id : nil } }

    func isExcused(_ slot: BlockTimestamp) -> Bool { excusedUpTo.map { slot <= $0 } ?? false }

    fileprivate mutating func excuse(upTo slot: BlockTimestamp) { if !isExcused(slot) { excusedUpTo = slot } }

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
        excuse(upTo: latest.block.height)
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
        noteEndOfTurn(ancestors, facts)
        searchLastTurnIfDue(facts)
        let status = status
        if let head = status.reportedHead, let slot = status.headTime {
            elsewhere.lateHeads.note(head, ageMS: facts.wallClock - slot.unixMilliseconds, at: facts.now)
        }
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
        elsewhere.latest = (Sighting(height: id.blockNumber, slot: slot), facts.now)
    }

    /// The leader's nodeos may drop blocks while it produces, and the next leader must know of the operator's word.
    mutating func noteSightings(of start: GuardReport.Start, _ facts: Facts) {
        if let (block, age) = start.latest.map({ ($0.block, $0.age) }), isNew(block.slot, facts) {
            elsewhere.latest = (block, facts.now + (.zero - age))
        }
        if let rival = start.rival { elsewhere.rivals.note(rival) }
        if let slot = start.excusedUpTo { elsewhere.excuse(upTo: slot) }
    }

    /// The rules have accepted a start with this word, so the blocks that it covers no longer make the group yield.
    mutating func excuseBlocks(of signer: OtherSigner, _ facts: Facts) {
        let end: Int64 = facts.wallClock + (signer == .thief ? OtherSigner.theftMS : 0)
        guard signer != .unknown, let slot = BlockTimestamp(containingUnixMilliseconds: end) else { return }
        elsewhere.excuse(upTo: slot)
        actions.append(.sendReport(to: nil))
    }

    private func isNew(_ slot: BlockTimestamp, _ facts: Facts) -> Bool {
        slot.slot > max(elsewhere.latest?.block.slot.slot ?? 0, facts.state.lastBlock?.block.slot.slot ?? 0)
    }

    /// The latest of those blocks, and how far the producer's last slots reach into the past. Nil if the producer has no slots.
    package func arrivals(_ facts: Facts) -> (last: ArrivedBlock?, dueAgeMS: Milliseconds)? {
        guard let clock = BlockTimestamp(containingUnixMilliseconds: facts.wallClock),
            let due = turns.schedule?.earliest(
                ofLast: ArrivedBlock.emptySlots, slotsOf: producers.contains, upTo: clock)
        else { return nil }
        let dueAge = Milliseconds(Double(facts.wallClock - due.unixMilliseconds))
        guard let (block, at) = elsewhere.latest, block.slot.slot > facts.state.lastBlock?.block.slot.slot ?? 0
        else { return (nil, dueAge) }
        // A nodeos that catches up gets old blocks. The later ones in its chain show how long ago they arrived elsewhere.
        let passed = (status.headTime ?? block.slot).unixMilliseconds - block.slot.unixMilliseconds
        let accepted = max(Milliseconds(facts.now - at), Milliseconds(Double(passed)))
        let slotAge = Milliseconds(Double(facts.wallClock - block.slot.unixMilliseconds))
        return (ArrivedBlock(blockNum: block.height, slotAgeMS: slotAge, acceptedAgeMS: accepted), dueAge)
    }

    /// Rule "blocks from elsewhere": among other producers, such a block counts until nodeos's chain has passed a whole turn of
    /// the producer without another. The clock proves nothing: say the group's links fail for 5 s within a backup's turn. Its
    /// slots look empty, and the group would sign beside that backup. A sole producer's chain cannot show an empty turn, so
    /// there six slots are enough, and `OutsideNodes` rules out that nodeos merely gets nothing.
    ///
    /// If the operator says that the signer has stopped, one second without such a block is enough, because waiting for the chain
    /// would cost a turn. The blocks of a region that has reported its stop do not count. `StartMode.rules` says which starts ask.
    /// - Returns: the height of the block that stands against signing.
    package func arrivingBlock(from signer: OtherSigner, _ facts: Facts) -> UInt32? {
        guard signer != .thief else { return nil }
        if let rival = elsewhere.rivals.decisive, signer == .unknown, isAmongOthers, stillCounts(rival, facts) {
            return rival.height
        }
        guard let block = elsewhere.latest?.block,
            facts.state.lastBlock.map({ block.slot.slot > $0.block.slot.slot + BlocksFromElsewhere.slotsInFlight })
                ?? true,
            stillCounts(block, facts), case (let last?, let due)? = arrivals(facts),
            last.isYounger(thanMS: signer.stoppedForMS), isAmongOthers || last.isOfLastSlots(dueAgeMS: due)
        else { return nil }
        return block.height
    }

    /// Only a chain with other producers can.
    func hasChainPassedTurn(after block: Sighting) -> Bool {
        guard isAmongOthers, let schedule = turns.schedule, let head = status.headTime else { return false }
        return Int64(head.slot) >= schedule.endOfNextRound(after: block.slot)
    }

    private func stillCounts(_ block: Sighting, _ facts: Facts) -> Bool {
        !elsewhere.isExcused(block.slot) && !hasChainPassedTurn(after: block) && !isOfStoppedRegion(block, facts)
    }

    private func isOfStoppedRegion(_ block: Sighting, _ facts: Facts) -> Bool {
        facts.replica.regions.heard.values.contains {
            $0.report.activity != .active && $0.report.head?.blockNumber ?? 0 >= block.height
        }
    }

    /// A block that proves that another nodeos has the key, unless the alarm is raised already. Call this regularly.
    mutating func findBlockSignedElsewhere(_ facts: Facts) -> BlockID? {
        let (state, ids) = (facts.state, committedIDs)
        // Two regions have signed until one of them stopped. The alarm would keep production from failing back.
        for other in facts.replica.regions.heard.values.map(\.report) where other.activity != .active || !facts.isActive
        {
            if let head = other.head { elsewhere.excuse(upTo: head.blockNumber) }
        }
        // That region's head is lower again once it has taken over from a block that the chain has dropped.
        if let rival = elsewhere.rivals.decisive, isOfStoppedRegion(rival, facts) { elsewhere.excuse(upTo: rival.slot) }
        if let block = elsewhere.latest?.block, isOfStoppedRegion(block, facts) { elsewhere.excuse(upTo: block.slot) }
        elsewhere.follow(confirmedAt: state.region.confirmedAt)
        guard let head = state.head?.block, state.region.activity == .active else { return nil }
        // A leader with a lease has applied everything that was ever committed.
        let completeUpTo = [nil, .askingMembers, .otherSigner].contains(facts.groupObstacle) ? .max : head.number
        return elsewhere.judge(completeUpTo: completeUpTo, committed: { ids[$0] }, at: facts.now)
    }
}
