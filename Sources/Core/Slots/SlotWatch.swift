// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

// What has become of each slot of the group's producer, without I/O, clock or threads.
//
// Read in this order: SlotWatch, SlotLedger, DeferredSlots, SlotAccounts, SlotReports.

import Antelope
import Guard
import Raft
import ReplicatedState
import Vocabulary

/// Feeds `SlotLedger` from the replica and the guard, and decides what to ask nodeos. Its driver calls `nextQuestion`
/// after each tick, each change of nodeos's status and each answer.
package struct SlotWatch {
    /// What the peer's clocks and links show.
    package struct Facts {
        let now: Instant
        let slot: UInt32
        let otherClocks: [ClockLead.Link]
        /// When the last Raft message of each peer arrived.
        let lastContact: [PeerID: Instant]

        package init(now: Instant, slot: UInt32, otherClocks: [ClockLead.Link], lastContact: [PeerID: Instant]) {
            (self.now, self.slot, self.otherClocks, self.lastContact) = (now, slot, otherClocks, lastContact)
        }
    }

    private enum Question {
        case slot(ofHeight: UInt32)
        case isKept(BlockID)
    }

    /// A leader sends a report each second. Its follower's log may lack blocks long before an election begins.
    private static let longestSilence = Duration.seconds(2)
    /// A nodeos that is this many slots behind another peer's may have missed a change of the schedule.
    private static let toleratedLag = Int(ProducerSchedule.turn)
    private static let toleratedClockLead = Duration.seconds(1)

    package private(set) var ledger: SlotLedger
    private var announcements = TurnAnnouncements()
    private var question: Question?
    /// After this process has stood still, the leader's old messages arrive first, and make the log seem complete.
    private var catchingUp: Range<UInt32> = 0..<0
    /// By the clocks of most peers, because this one's may be ahead.
    private var slotOfNextTick: UInt32?

    /// - Parameter start: the slot in which the peer started.
    package init(start: UInt32, _ replica: Replica) {
        ledger = SlotLedger(start: start, producers: replica.options.producers, state: replica.state)
    }

    // MARK: - The log

    package mutating func add(older: SlotLedger) { ledger.add(older: older) }

    package mutating func restored(_ state: GroupState) { ledger.restored(state) }

    package mutating func note(handedOver terms: Set<Term>) { ledger.note(handedOver: terms) }

    /// Call this for each accepted entry.
    /// - Parameter mayBeDropped: see `NodeosGuard.mayBlocksBeDropped`.
    package mutating func applied(_ entry: Entry, _ block: BlockRef?, mayBeDropped: Bool) {
        // The slot of a provisional block was not missed.
        let made = block ?? (entry.kind == .block ? try? BlockRef(BlockHeader(parsingPrefixOf: entry.payload)) : nil)
        ledger.saw(entry, made, mayBeDropped: mayBeDropped, now: slotOfNextTick ?? ledger.present)
    }

    // MARK: - Time

    /// Call this once a second.
    /// - Returns: each of the producer's turns once, also without a quorum. Only a turn whose last slots the log has
    ///   yet to explain, before a change of schedule, waits for a quorum.
    package mutating func tick(_ replica: Replica, _ nodeos: NodeosGuard, _ facts: Facts) -> [SettledTurn] {
        let newest = nodeos.peers.values.compactMap { $0.chain?.head?.slot.slot }.max() ?? 0
        let isLagging = nodeos.isAmongOthers && Int(newest) - Int(nodeos.status.headTime?.slot ?? 0) > Self.toleratedLag
        let isClockRight = ClockLead.isNearMedian(facts.otherClocks, within: Self.toleratedClockLead)
        let untilNextTick = Duration.seconds(1) - (ClockLead.of(facts.otherClocks) ?? .zero)
        let slots = untilNextTick / .milliseconds(BlockTimestamp.slotMilliseconds)
        slotOfNextTick = UInt32(clamping: Int(facts.slot) + Int(slots.rounded()))
        let isOtherRegionActive = replica.regions.heard.values.contains {
            $0.report.activity == .active && $0.report.activatedEpoch >= replica.state.region.activatedEpoch
        }
        let producers = nodeos.producers
        // A nodeos that has started from a snapshot reports the schedule of that time.
        let knownSlot = max(newest, replica.state.head?.block.slot.slot ?? 0)
        let isScheduleOld = Int(knownSlot) - Int(nodeos.status.headTime?.slot ?? 0) > Int(TurnRecord.length)
        let schedule = producers == .all || isScheduleOld ? nil : nodeos.turns.schedule
        if Int(facts.slot) - Int(ledger.present) > SlotLedger.patience {
            catchingUp = facts.slot..<UInt32(clamping: Int(facts.slot) + Int(SlotLedger.patience))
        }
        let log = Self.logState(of: replica, facts, isOtherRegionActive: isOtherRegionActive)
        let activations =
            [replica.state.region.activatedEpoch] + replica.regions.heard.values.map(\.report.activatedEpoch)
        ledger.tick(
            .init(
                slot: facts.slot, log: catchingUp.contains(facts.slot) ? .behind : log,
                round: schedule?.producers.map(producers.contains),
                trustsClock: isClockRight && !isLagging, isOtherRegionActive: isOtherRegionActive,
                hasOpenEntries: replica.raft.lastIndex > replica.state.index,
                hasProductionBegun: activations.contains { $0 != .unset },
                hearsAllRegions: replica.regionsHeard(at: facts.now) == replica.regions.others.count))
        return announcements.due(in: ledger)
    }

    private static func logState(of replica: Replica, _ facts: Facts, isOtherRegionActive: Bool) -> SlotLedger.LogState
    {
        let (now, isLeader) = (facts.now, replica.raft.role == .leader)
        guard replica.supersededBy == nil else { return .behind }
        guard replica.isInQuorum(at: now) else { return .withoutQuorum }
        let silence = replica.raft.leader.flatMap { facts.lastContact[$0] }.map { now - $0 }
        let followsLeader = replica.isCurrent(at: now) && silence.map { $0 < longestSilence } == true
        // A leader that cannot commit has no lease, and its log may lack the last blocks of the one before it.
        guard isLeader ? replica.isCurrent(at: now) : followsLeader else { return isLeader ? .partial : .behind }
        return replica.regionsHeard(at: now) == replica.regions.others.count && !isOtherRegionActive
            ? .complete : .partial
    }

    // MARK: - nodeos

    package mutating func saw(_ status: NodeosStatus, of nodeos: NodeosGuard, _ facts: NodeosGuard.Facts) {
        guard nodeos.hasTheGroupsChain(facts), let head = status.reportedHead, let time = status.headTime else {
            return
        }
        ledger.saw(head: head, slot: time.slot, isOwn: !status.hasHead(ofOtherThan: nodeos.producers))
    }

    /// The height of a block to ask nodeos for now. Report the result with `answered` or `questionFailed`.
    package mutating func nextQuestion(to nodeos: NodeosGuard, _ facts: NodeosGuard.Facts) -> UInt32? {
        guard question == nil, nodeos.hasTheGroupsChain(facts) else { return nil }
        if let height = ledger.wantedHeight {
            question = .slot(ofHeight: height)
            return height
        }
        let status = nodeos.status
        let haveOthersProduced = status.hasHead(ofOtherThan: nodeos.producers)
        guard haveOthersProduced || !nodeos.mayBlocksBeDropped, let own = ledger.unverified,
            Int(status.head?.blockNumber ?? 0) > Int(own.id.blockNumber) + 1
        else { return nil }
        // The previous producer's late blocks are the longer branch only until the group's turn has overtaken them.
        guard status.headTime?.slot ?? 0 > own.slot else { return nil }
        question = .isKept(own.id)
        return own.id.blockNumber
    }

    /// - Parameter block: nil if nodeos keeps no block of that height.
    /// - Returns: the group's block, if the answer shows a fork that was not known.
    package mutating func answered(_ block: (id: BlockID, slot: BlockTimestamp)?) -> BlockID? {
        switch question.take() {
        case .slot(let height): ledger.found(height: height, slot: block?.slot.slot)
        case .isKept(let own): if ledger.verified(own, chainHas: block?.id) { return own }
        case nil: break
        }
        return nil
    }

    package mutating func questionFailed() { question = nil }
}

extension NodeosGuard {
    /// The chain has other producers, or nodeos has not said yet that it has none.
    package var mayBlocksBeDropped: Bool { producers != .all && (isAmongOthers || turns.active == nil) }
}

extension SettledTurn {
    /// What the guard must hear of this turn.
    package var guardEvent: NodeosGuard.Event? {
        guard let kept, made > 0 else { return nil }
        return .group(.turnSettled(start: at.unixMilliseconds, dropped: made - kept))
    }
}
