// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Raft

/// Consecutive slots of the group that were lost for one cause.
struct SlotGap: Hashable {
    /// Where it stands in the history.
    struct Place: Hashable {
        var index: LogIndex
        var term: Term
        var slot: UInt32
        /// Of the first block after the gap, or of the first dropped block.
        var height: UInt32?
    }

    var cause: MissedSlotCause
    var count: Int
    /// Its first slot had passed when this peer started, so only the stored log tells of it.
    var predatesStart = false
    /// Nil while no block has followed.
    var place: Place?
}

/// The results of `SlotLedger`: each judged slot enters the counts, its turn and the list of gaps together.
package struct SlotAccounts: Sendable {
    /// About an hour among 21 producers. Blocks of older turns are not found to be dropped.
    static let keptTurns = 32
    static let keptGaps = HistoryDocument.kept
    /// A minute. Skipped slots that are further ahead count at once.
    private static let furthestSkip: UInt32 = 120

    /// The slot in which the peer started. Slots up to it are listed, but not counted.
    package let start: UInt32
    package private(set) var counts: [MissedSlotCause: UInt64] = [:]
    /// Whole turns of which the chain has no block.
    package private(set) var missedTurns: UInt64 = 0
    /// Oldest first, like the gaps.
    package private(set) var turns: [TurnRecord] = []
    private(set) var gaps: [SlotGap] = []
    /// The first slot that was missed since the last block.
    private(set) var openSince: UInt32?
    /// Future slots that a leader with a fast clock has skipped. They are listed, but count only when their time has passed,
    /// because an activation can still go back to an earlier block.
    private(set) var skipped: [UInt32: MissedSlotCause] = [:]

    init(start: UInt32) { self.start = start }

    /// False also for a slot whose turn is too old to be kept, because it may have been counted.
    func lacksVerdict(on slot: UInt32) -> Bool {
        guard slot > start, skipped[slot] == nil else { return false }
        guard let turn = turns.last(where: { $0.start <= slot }) else { return turns.count < Self.keptTurns }
        return slot >= turn.end || turn.slots[Int(slot - turn.start)] == .notJudged
    }

    mutating func set(_ slot: UInt32, to state: TurnRecord.Slot, isInService: Bool = true) {
        guard slot > start else { return }
        let known = turns.lastIndex { $0.start == TurnRecord.start(of: slot) }
        let index = known ?? turns.count { $0.start < slot }
        if known == nil { turns.insert(TurnRecord(containing: slot), at: index) }
        if turns[index].set(slot, to: state, isInService: isInService), case .lost(let cause) = state {
            counts[cause, default: 0] += 1
            if turns[index].isLost { missedTurns += 1 }
        }
        if turns.count > Self.keptTurns { turns.removeFirst() }
    }

    mutating func miss(_ slot: UInt32, because cause: MissedSlotCause, now: UInt32? = nil) {
        let isAhead = now.map { slot > $0 && slot - $0 <= Self.furthestSkip } ?? false
        if isAhead { skipped[slot] = cause } else { set(slot, to: .lost(cause)) }
        list(1, from: slot, because: cause)
    }

    mutating func countSkipped(before end: UInt32) {
        for (slot, cause) in skipped.sorted(by: { $0.key < $1.key }) where slot < end {
            skipped[slot] = nil
            set(slot, to: .lost(cause))
        }
    }

    mutating func forgetSkipped() { skipped = [:] }

    /// For turns that are too old to be kept. Either all of them are after `start`, or none.
    mutating func miss(turns count: Int, from slot: UInt32, because cause: MissedSlotCause) {
        let slots = count * Int(TurnRecord.length)
        list(slots, from: slot, because: cause)
        guard slot > start else { return }
        counts[cause, default: 0] += UInt64(slots)
        missedTurns += UInt64(count)
    }

    private mutating func list(_ count: Int, from slot: UInt32, because cause: MissedSlotCause) {
        openSince = openSince ?? slot
        if let open = gaps.lastIndex(where: { $0.place == nil && $0.cause == cause }) {
            gaps[open].count += count
        } else {
            gaps = (gaps + [SlotGap(cause: cause, count: count, predatesStart: slot <= start)]).suffix(Self.keptGaps)
        }
    }

    /// Lists one slot that was judged late, apart from the open gaps.
    /// - Parameter previous: where the gap that it continues has ended so far.
    mutating func list(endingAt place: SlotGap.Place, after previous: UInt32?, because cause: MissedSlotCause) {
        if let previous, let known = gaps.lastIndex(where: { $0.cause == cause && $0.place?.slot == previous }) {
            gaps[known].count += 1
            gaps[known].place = place
        } else if cause.isCounted {
            gaps = (gaps + [SlotGap(cause: cause, count: 1, place: place)]).suffix(Self.keptGaps)
        }
    }

    mutating func closeGaps(at place: SlotGap.Place) {
        guard openSince.take() != nil else { return }
        for index in gaps.indices where gaps[index].place == nil { gaps[index].place = place }
    }

    /// Dropped blocks are found from the newest backwards.
    /// - Returns: whether this is the first that was found of its fork.
    mutating func drop(blockAt place: SlotGap.Place) -> Bool {
        set(place.slot, to: .lost(.dropped))
        if let last = gaps.lastIndex(where: { $0.cause == .dropped }),
            gaps[last].place?.height == place.height.map({ $0 &+ 1 })
        {
            gaps[last].count += 1
            gaps[last].place?.height = place.height
            return false
        }
        gaps = (gaps + [SlotGap(cause: .dropped, count: 1, place: place)]).suffix(Self.keptGaps)
        return true
    }

    mutating func add(older: [SlotGap]) { gaps = (older + gaps).suffix(Self.keptGaps) }
}
