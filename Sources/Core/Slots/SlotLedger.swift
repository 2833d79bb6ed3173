// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import ReplicatedState
import Vocabulary

/// Judges every slot of the group's producer: made, missed, or dropped by a fork. Status, metrics, history, events and the
/// log all read the result. It has no clock and no I/O; `SlotWatch` feeds it.
///
/// A slot is missed on one of three proofs: the log has a later block; the log is up to date and the slot's time has
/// passed; or nodeos's chain has passed the slot without a block. A peer that has none of them, because it has neither a
/// quorum nor new blocks, may be the only one that is cut off. It shows such slots as unconfirmed, and counts them later.
/// While the region is out of service, or the schedule is unknown, only the chain gives proof: see `DeferredSlots`.
package struct SlotLedger: Sendable {
    /// How far this peer's log can be trusted to have all blocks of the producer.
    enum LogState {
        case complete
        /// Other peers know more, and this one will.
        case behind
        /// Another region may produce.
        case partial
        case withoutQuorum
    }

    /// What the peer knows at one moment.
    struct Moment {
        var slot: UInt32
        var log: LogState
        /// For each turn of nodeos's schedule, whether it is the group's.
        var round: [Bool]?
        /// False if the clock is off, or if nodeos is behind another peer's and its schedule may be outdated.
        var trustsClock = true
        var isOtherRegionActive = false
        /// The log has entries that are not committed yet. One may be the block of a slot that seems empty.
        var hasOpenEntries = false
        /// This region or another one has been activated at some time.
        var hasProductionBegun = true
        var hearsAllRegions = true
    }

    private enum Service {
        /// The region is paused or standby.
        case off
        case on
        /// After `survive` the region is standby until it is activated, and the outage goes on.
        case surviving
    }

    /// A commit, or an election, may take this many slots.
    static let patience: UInt32 = 6
    /// A week. A longer gap is taken for a jump of the clock, and only its end is counted.
    private static let longestGap: UInt32 = 7 * 86400 * 2
    /// Bounds the work of one tick after nodeos has caught up with a long chain. The next tick goes on.
    private static let mostChainSteps = 1000

    package private(set) var accounts: SlotAccounts
    /// The first slot that has not been judged; nil while none is due.
    private(set) var next: UInt32?
    /// The slot of the last `tick`.
    private(set) var present: UInt32
    /// The group's last block, if the chain has dropped it, and the slot in which that was found.
    private(set) var droppedHead: (id: BlockID, foundAt: UInt32)?

    private(set) var deferred = DeferredSlots()

    private var service: Service
    /// Why the service is off, if it is.
    private var idleReason: DeferredSlots.Reason
    private var lastMoment: Moment?
    private var duty: SlotDuty
    private var leadership: LeadershipChanges
    private var chain = ChainSamples()
    private var group: GroupID?
    private var lastEntry: (index: LogIndex, term: Term)
    private var lastBlock: BlockID?
    /// With a backlog it is ahead of the clock, and counting must not begin before it.
    private var lastBlockSlot: UInt32
    /// When the last block or change of the region arrived. While those come, more may be on their way.
    private var lastNewsAt: UInt32
    private var withoutQuorumSince: UInt32?
    /// The slots before these are judged by the chain, and shown as unconfirmed, because the log cannot tell.
    private var chainEnd: UInt32?
    private var unconfirmedEnd: UInt32?
    /// The rest of the last turn before a change of schedule. The block of this height shows how much of it is empty.
    private var openEnd: (height: UInt32, slots: Range<UInt32>)?
    /// The same slots, while the log may lack blocks of them.
    private var endAwaitingLog: Range<UInt32>?

    /// The first slot of the last turn before a change of schedule, until its end is judged.
    var unfinishedTurn: UInt32? { (openEnd?.slots ?? endAwaitingLog).map { TurnRecord.start(of: $0.lowerBound) } }

    /// - Parameters:
    ///   - start: the slot in which the peer started.
    ///   - state: the group's state before the first entry that the ledger sees.
    package init(start: UInt32, producers: ChainProducers, state: GroupState) {
        accounts = SlotAccounts(start: start)
        (present, lastNewsAt) = (start, start)
        (group, lastEntry) = (state.groupID, (state.index, state.term))
        service = state.region.isInService ? .on : .off
        idleReason = state.region.activity.idleReason
        lastBlockSlot = state.head?.block.slot.slot ?? 0
        let head = state.headOfPresentService
        duty = SlotDuty(isSoleProducer: producers == .sole, lastBlock: head?.block.slot.slot)
        leadership = LeadershipChanges(after: head?.term)
        if service == .on { begin(at: (head?.block.slot.slot ?? max(start, lastBlockSlot)) &+ 1) }
    }

    /// Lists the gaps that another ledger has found in the entries before this one's first.
    mutating func add(older: SlotLedger) { accounts.add(older: older.accounts.gaps) }

    mutating func note(handedOver terms: Set<Term>) { leadership.handedOver = terms }

    // MARK: - The log

    /// Call this for each accepted entry.
    /// - Parameters:
    ///   - block: the entry's block.
    ///   - mayBeDropped: other producers could drop that block, so nodeos will be asked about it.
    ///   - now: later slots are in the future; nil if that is unknown.
    package mutating func saw(_ entry: Entry, _ block: BlockRef?, mayBeDropped: Bool = false, now: UInt32? = nil) {
        lastEntry = (entry.index, entry.term)
        leadership.saw(entry)
        switch entry.kind {
        case .block:
            if let block {
                committed(block, as: mayBeDropped ? .committed(block.id, previous: block.previous) : .kept, now)
            }
        case .region: if let change = RegionChange(encoded: entry.payload) { changed(change) }
        case .settings: group = GroupSettings(encoded: entry.payload)?.groupID
        default: break
        }
    }

    /// A snapshot has replaced the log.
    mutating func restored(_ state: GroupState) {
        let continuesGroup = group.map { state.groupID?.supersedes($0) == true } ?? false
        (group, lastEntry) = (state.groupID, (state.index, state.term))
        lastBlockSlot = state.head?.block.slot.slot ?? 0
        idleReason = state.region.activity.idleReason
        // The entries that the snapshot replaces may have had blocks in those slots.
        deferred.discard(.noSchedule)
        if continuesGroup, service != .off, state.region.activity != .active {
            service = .surviving
        } else {
            restart(state.region.isInService ? .on : .off)
        }
    }

    private mutating func committed(_ block: BlockRef, as state: TurnRecord.Slot, _ now: UInt32?) {
        let slot = block.slot.slot
        if service != .off { begin(at: slot) }
        if duty.accepts(blockIn: slot) { miss(until: slot, horizon: slot, now: now) }
        if let rest = endAwaitingLog, rest.contains(slot) {
            for own in rest.lowerBound..<slot { accounts.miss(own, because: cause(of: own, slot), now: now) }
            endAwaitingLog = slot + 1 < rest.upperBound ? slot + 1..<rest.upperBound : nil
        }
        accounts.set(slot, to: state)
        if slot >= accounts.openSince ?? 0 { accounts.closeGaps(at: place(slot, height: block.number)) }
        (lastBlockSlot, openEnd) = (slot, nil)
        leadership.blockWasMade(in: slot)
        next = max(next ?? 0, slot &+ 1)
        (lastBlock, lastNewsAt, droppedHead, unconfirmedEnd) = (block.id, present, nil, nil)
    }

    private mutating func changed(_ change: RegionChange) {
        accounts.forgetSkipped()
        idleReason = change.activity.idleReason
        if service == .surviving, change.activity == .activating { return }
        guard change.activity == .active, !change.isPaused else { return restart(.off) }
        guard service != .off, let first = next else { return restart(.on) }
        service = .on
        // The region goes on from a block that its log lacked, so only the chain knows the slots before it.
        guard let base = change.base.flatMap({ try? BlockHeader(parsingPrefixOf: $0) }), base.timestamp.slot >= first
        else { return }
        chain.saw(head: .init(number: base.number, slot: base.timestamp.slot), isPublic: true)
        judgeByChain(until: base.timestamp.slot &+ 1, trustsOwnTurn: true)
        next = base.timestamp.slot &+ 1
    }

    /// Nothing is due until the next block or tick says so.
    private mutating func restart(_ new: Service) {
        accounts.closeGaps(at: place(next ?? present, height: nil))
        leadership = LeadershipChanges(after: lastEntry.term)
        if new == .off, service != .off || deferred.lastingReason != nil {
            deferred.change(to: idleReason, at: max(next ?? present, accounts.start &+ 1))
        }
        (next, endAwaitingLog) = (nil, nil)
        (service, lastNewsAt, chainEnd, unconfirmedEnd) = (new, present, nil, nil)
    }

    /// The log judges the slots from this one on, unless it has begun already.
    private mutating func begin(at slot: UInt32) {
        guard next == nil else { return }
        let counted = max(slot, accounts.start &+ 1)
        let first = deferred.change(to: duty.awaitsFirstSchedule ? .noSchedule : nil, at: counted)
        next = first > counted ? first : slot
    }

    private func place(_ slot: UInt32, height: UInt32?) -> SlotGap.Place {
        .init(index: lastEntry.index, term: lastEntry.term, slot: slot, height: height)
    }

    // MARK: - Time

    /// Judges the slots that have passed without a block. Call this once a second.
    mutating func tick(_ now: Moment) {
        (present, chainEnd, unconfirmedEnd) = (now.slot, nil, nil)
        // The clock may have been set back.
        lastNewsAt = min(lastNewsAt, present)
        let head = chain.head?.slot ?? 0
        let (byClock, byChain) = (Self.settled(at: present), Self.settled(at: min(head, present)))
        accounts.countSkipped(before: now.trustsClock ? byClock : byChain)
        let lackedSchedule = duty.awaitsFirstSchedule
        if let round = now.round, duty.follow(round, head: head, at: present) {
            if now.log == .complete {
                missEndOfLastTurn()
            } else if let next, next != TurnRecord.start(of: next) {
                endAwaitingLog = endAwaitingLog ?? next..<TurnRecord.end(of: next)
            }
            next = next.map { max($0, present) }
        }
        if lackedSchedule, !duty.awaitsFirstSchedule { firstScheduleArrived() }
        tickDeferred(now)
        resumeEndOfLastTurn(now.log)
        if service == .surviving, now.isOtherRegionActive { restart(.off) }
        let log = service == .surviving ? .withoutQuorum : now.log
        withoutQuorumSince = log == .withoutQuorum ? min(withoutQuorumSince ?? present, present) : nil
        if let withoutQuorumSince {
            guard service == .surviving || present - withoutQuorumSince >= Self.patience else { return }
            leadership.lastSlotWithoutQuorum = present
        }
        guard service != .off, log != .behind, present - lastNewsAt >= Self.patience else { return }
        if now.trustsClock { begin(at: max(present, lastBlockSlot &+ 1)) }

        if log == .complete, now.hasOpenEntries { return }
        guard log != .complete else { return miss(until: now.trustsClock ? byClock : byChain, horizon: present) }
        chainEnd = byChain
        judgeByChain(until: byChain)
        // A chain that moves will soon tell.
        let hasChainStopped = head < byClock
        if hasChainStopped, now.trustsClock, !now.isOtherRegionActive { unconfirmedEnd = byClock }
    }

    /// The schedule has changed. Empty slots that follow the group's last block in its turn were still the group's.
    private mutating func missEndOfLastTurn() {
        let end = TurnRecord.end(of: lastBlockSlot)
        guard let next, next == lastBlockSlot &+ 1, next < end else { return }
        switch chain.finding(at: next) {
        case .empty(let block): miss(until: min(block, end), horizon: present)
        case .ask: openEnd = lastBlock.map { ($0.blockNumber &+ 1, next..<end) }
        case .filled, .unknown: break
        }
    }

    /// Once the log has all blocks of that turn, the chain shows how many of the slots after them are empty. A partial log
    /// may stay so, and those slots are then not judged.
    private mutating func resumeEndOfLastTurn(_ log: LogState) {
        guard log == .complete || log == .partial, let slots = endAwaitingLog.take() else { return }
        guard log == .complete, slots.lowerBound == lastBlockSlot &+ 1 else { return }
        openEnd = lastBlock.map { ($0.blockNumber &+ 1, slots) }
    }

    private static func settled(at slot: UInt32) -> UInt32 { slot - min(slot, patience) }

    /// The ledger as it will be if the unconfirmed slots turn out to be missed.
    var withUnconfirmed: SlotLedger {
        var ledger = self
        guard let unconfirmedEnd else { return ledger }
        if let chainEnd { ledger.judgeByChain(until: chainEnd, trustsOwnTurn: true) }
        ledger.miss(until: unconfirmedEnd, horizon: present)
        return ledger
    }

    /// No block will come for the slots from `next` up to `end`.
    /// - Parameter horizon: the slot of the next block, or else the present one.
    private mutating func miss(until end: UInt32, horizon: UInt32, now: UInt32? = nil) {
        guard let first = next, first < end else { return }
        var slot = max(first, end - min(end, Self.longestGap))
        while slot < end {
            let turnEnd = min(end, TurnRecord.end(of: slot))
            for own in slot..<turnEnd where duty.contains(own) {
                accounts.miss(own, because: cause(of: own, horizon), now: now)
            }
            slot = missWholeRounds(from: turnEnd, until: end, horizon: horizon)
        }
        next = end
    }

    /// Bounds the work for a long gap: it counts all rounds at once but the last ones, whose turns are kept.
    /// - Returns: the slot after those rounds.
    private mutating func missWholeRounds(from slot: UInt32, until end: UInt32, horizon: UInt32) -> UInt32 {
        // Slots count differently on the two sides of these.
        let limit = [accounts.start, duty.since].filter { $0 >= slot }.reduce(end, min)
        let round = duty.round.isEmpty || slot < duty.since ? [false] : duty.round
        let length = round.count * Int(TurnRecord.length)
        let rounds = max(0, Int(limit - slot) / length - SlotAccounts.keptTurns)
        let turns = rounds * round.count { $0 }
        if turns > 0 { accounts.miss(turns: turns, from: slot, because: cause(of: slot, horizon)) }
        return slot + UInt32(rounds * length)
    }

    private func cause(of slot: UInt32, _ horizon: UInt32) -> MissedSlotCause {
        let turnEnd = TurnRecord.end(of: slot)
        let end = duty.contains(turnEnd) ? horizon : min(horizon, turnEnd)
        return leadership.cause(of: slot, in: min(accounts.openSince ?? slot, slot)..<max(end, slot), horizon: horizon)
    }

    // MARK: - The chain

    /// nodeos has reported its head.
    /// - Parameter isOwn: it is a block of the group's producer.
    mutating func saw(head: BlockID, slot: UInt32, isOwn: Bool) {
        chain.forget(before: min(next ?? slot, deferred.oldest?.next ?? .max))
        // A standby gets only committed blocks, and nobody drops those of a sole producer.
        let isFinal = service == .off && idleReason == .standby && !duty.isAmongOthers
        let block = ChainSamples.Block(number: head.blockNumber, slot: slot)
        let isPublic = !isOwn || head == lastBlock || isFinal
        if duty.isAmongOthers { chain.forgetOtherBranch(before: block, isPublic: isPublic) }
        chain.saw(head: block, isPublic: isPublic)
    }

    /// - Parameter trustsOwnTurn: count the blocks of nodeos's current turn as kept, too. Usually they wait for a block of a
    ///   later turn, because the other producers may never have got them.
    private mutating func judgeByChain(until end: UInt32, trustsOwnTurn: Bool = false) {
        guard let first = next, max(first, accounts.start) < end else { return }
        next = max(first, accounts.start, end - min(end, Self.longestGap))
        for _ in 0..<Self.mostChainSteps {
            guard let slot = next, slot < end else { return }
            switch duty.contains(slot) ? chain.finding(at: slot) : .empty(until: slot + 1) {
            case .empty(let block): miss(until: min(block, end), horizon: present)
            case .filled:
                if isTurnOpen(at: slot), !trustsOwnTurn { return }
                accounts.set(slot, to: .kept)
                accounts.closeGaps(at: place(slot, height: nil))
                next = slot + 1
            case .ask, .unknown: return
            }
        }
    }

    private func isTurnOpen(at slot: UInt32) -> Bool {
        duty.isAmongOthers && chain.head?.slot ?? 0 < TurnRecord.end(of: slot)
    }

    /// The height of a block whose slot the ledger needs to know. Report it with `found`.
    var wantedHeight: UInt32? { heightForNext ?? heightForDeferred }

    private var heightForNext: UInt32? {
        if let openEnd { return openEnd.height }
        guard let next, let chainEnd, max(next, accounts.start) < chainEnd, duty.contains(next),
            case .ask(let height) = chain.finding(at: next)
        else { return nil }
        return height
    }

    /// - Parameter slot: nil if nodeos keeps no such block. The rest of the turn is then not judged.
    mutating func found(height: UInt32, slot: UInt32?) {
        if height == openEnd?.height, let slots = openEnd.take()?.slots {
            for own in slots where own < slot ?? 0 { accounts.miss(own, because: cause(of: own, present)) }
            return
        }
        guard height == heightForNext, let chainEnd else { return foundForDeferred(height: height, slot: slot) }
        if let slot { chain.add(.init(number: height, slot: slot)) } else { next = next.map(TurnRecord.end) }
        judgeByChain(until: chainEnd)
    }

    /// The newest of the group's blocks of which it is unknown whether the chain has it. Asking from the newest backwards
    /// takes one call for a whole turn, and one more for each dropped block.
    var unverified: (id: BlockID, slot: UInt32)? {
        accounts.turns.reversed().lazy.compactMap(\.unverified.last).first.map { ($0.id, $0.slot) }
    }

    /// - Parameter chainHas: the chain's block of that height; nil if nodeos keeps no such block.
    /// - Returns: whether the block shows a fork that was not known.
    mutating func verified(_ id: BlockID, chainHas: BlockID?) -> Bool {
        guard let blocks = accounts.turns.map(\.unverified).last(where: { $0.contains { $0.id == id } }),
            let slot = blocks.first(where: { $0.id == id })?.slot
        else { return false }
        if let chainHas, chainHas != id {
            if id == lastBlock { droppedHead = (id, present) }
            return accounts.drop(blockAt: place(slot, height: id.blockNumber))
        }
        // With a block, the chain has its ancestors. After a change of leader, the turn may have continued on another branch.
        var ancestor = id
        for block in blocks.reversed() where block.id == ancestor {
            ancestor = block.previous
            accounts.set(block.slot, to: chainHas == nil ? .unverifiable : .kept)
        }
        return false
    }
}

// MARK: - Deferred slots

extension SlotLedger {
    private mutating func firstScheduleArrived() {
        // After a change of the schedule it is unknown whose those slots were.
        if !duty.fitsLastBlock { deferred.discard(.noSchedule) }
        if deferred.lastingReason == .noSchedule { deferred.change(to: nil, at: present) }
    }

    private mutating func tickDeferred(_ now: Moment) {
        lastMoment = now
        // A new chain has no turns before its first activation, after which the first block takes a moment.
        let areTurnsDue = now.hasProductionBegun || duty.isAmongOthers
        if service == .off, deferred.lastingReason == nil, now.log != .behind, areTurnsDue {
            deferred.change(to: idleReason, at: present &+ Self.patience)
        }
        judgeDeferred(until: settledInChain)
    }

    private var settledInChain: UInt32 { Self.settled(at: min(chain.head?.slot ?? 0, present)) }

    /// The oldest deferred slots before `end`, as far as they are in one turn. Nil if none can be judged yet.
    private func dueSlots(before end: UInt32) -> Range<UInt32>? {
        guard let span = deferred.oldest, !duty.round.isEmpty else { return nil }
        // The log comes first, because it knows dropped blocks and causes.
        let logEnd = span.reason == .noSchedule ? next : nil
        let limit = min(end, span.end ?? .max, logEnd ?? .max, TurnRecord.end(of: span.next))
        return span.next < limit ? span.next..<limit : nil
    }

    private mutating func judgeDeferred(until end: UInt32) {
        skipDeferred(before: end - min(end, Self.longestGap))
        for _ in 0..<Self.mostChainSteps {
            guard let slots = dueSlots(before: end) else { return }
            for slot in slots {
                guard isOpenAndOwn(slot) else {
                    skipDeferred(before: slot + 1)
                    continue
                }
                switch chain.finding(at: slot) {
                case .empty: settleDeferred(slot, isFilled: false)
                case .filled where !isTurnOpen(at: slot): settleDeferred(slot, isFilled: true)
                case .filled, .ask, .unknown: return
                }
            }
        }
    }

    private func isOpenAndOwn(_ slot: UInt32) -> Bool {
        duty.presumablyContains(slot) && accounts.lacksVerdict(on: slot)
    }

    private mutating func skipDeferred(before slot: UInt32) {
        deferred.advance(to: slot, gapEnd: deferred.oldest?.gapEnd)
    }

    private mutating func settleDeferred(_ slot: UInt32, isFilled: Bool) {
        guard let span = deferred.oldest else { return }
        let (cause, isInService) = (span.reason.cause, span.reason == .noSchedule)
        if !isFilled {
            accounts.set(slot, to: .lost(cause), isInService: isInService)
            accounts.list(endingAt: place(slot + 1, height: nil), after: span.gapEnd, because: cause)
        } else if !isInService {
            // In service, a block that the log lacks may be another producer's, under an earlier schedule.
            accounts.set(slot, to: .kept, isInService: false)
        }
        deferred.advance(to: slot + 1, gapEnd: isFilled ? nil : slot + 1)
    }

    /// Ends the judgement of these slots, which `dueSlots` has returned, without the chain.
    private mutating func closeDeferred(_ slots: Range<UInt32>, areEmpty: Bool) {
        for slot in slots {
            if areEmpty, isOpenAndOwn(slot) {
                settleDeferred(slot, isFilled: false)
            } else {
                skipDeferred(before: slot + 1)
            }
        }
    }

    private var heightForDeferred: UInt32? {
        guard let slot = dueSlots(before: settledInChain)?.first, isOpenAndOwn(slot),
            case .ask(let height) = chain.finding(at: slot)
        else { return nil }
        return height
    }

    private mutating func foundForDeferred(height: UInt32, slot: UInt32?) {
        guard height == heightForDeferred, let slots = dueSlots(before: settledInChain) else { return }
        if let slot {
            chain.add(.init(number: height, slot: slot))
        } else {
            // nodeos has no block log, but the complete log of a region in service would have the blocks.
            closeDeferred(slots, areEmpty: deferred.oldest?.reason == .noSchedule && lastMoment?.log == .complete)
        }
        judgeDeferred(until: settledInChain)
    }

    /// A sole producer's chain stands still while no region produces, and so proves nothing. This is the ledger with the
    /// last turns as they will be if no block turns up.
    func withStandstill(turns: Int) -> SlotLedger {
        var ledger = self
        let end = Self.settled(at: present)
        guard service == .off, !duty.isAmongOthers, let head = chain.head?.slot, head < end, let now = lastMoment,
            now.trustsClock, !(now.isOtherRegionActive && now.hearsAllRegions)
        else { return ledger }
        ledger.judgeDeferred(until: head + 1)
        let first = TurnRecord.start(of: end - min(end, UInt32(turns) * TurnRecord.length))
        while let slots = ledger.dueSlots(before: end), slots.lowerBound > head {
            if slots.lowerBound < first {
                ledger.skipDeferred(before: first)
            } else {
                ledger.closeDeferred(slots, areEmpty: true)
            }
        }
        return ledger
    }

    /// The first slot that the log has yet to judge.
    var firstOpenSlot: UInt32 { service == .off ? .max : next ?? .max }
}

extension RegionActivity {
    fileprivate var idleReason: DeferredSlots.Reason { self == .active ? .paused : .standby }
}

extension RegionState {
    fileprivate var isInService: Bool { activity == .active && !isPaused }
}

extension GroupState {
    /// The last block, unless the region has changed since.
    fileprivate var headOfPresentService: Head? {
        let change = history.items.last { if case .region = $0.event { true } else { false } }
        return head.flatMap { $0.index > change?.index ?? region.activatedAt ? $0 : nil }
    }
}
