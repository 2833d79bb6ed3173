// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Antelope

/// Accounts for every slot of the group's producer since this peer started: made, missed, or dropped by a fork.
///
/// A slot is judged when a later block is committed, or when the chain has passed it. So a producer that makes no block
/// at all is counted, too.
struct SlotLedger {
    /// Which slots are the group's.
    enum Duty: Hashable {
        case all
        /// For each turn of the schedule, whether it is the group's.
        case turns([Bool])
        /// Only the turns in which the group has made a block are known to be its own.
        case unknown
    }

    private struct Turn {
        var number: UInt32
        var made = 0
        var missed = 0
        var dropped = 0
        /// Blocks of which nodeos has not said yet whether the chain has them.
        var unverified: [BlockID] = []
        var isKnown = true
        var isCountedAsMissed = false
    }

    /// The cause of slots whose block a fork has dropped.
    static let dropped = "dropped"
    private static let length = ProducerSchedule.turn
    private static let keptTurns = 8
    private static let shownTurns = 3
    /// A week. A longer gap is taken for a jump of the clock, and only its end is counted.
    private static let longestGap: UInt32 = 7 * 86400 * 2

    private let start: UInt32
    private var duty: Duty
    /// The first slot that has not been judged; nil while none is due.
    private var next: UInt32?
    private var turns: [Turn] = []
    private(set) var counts: [String: UInt64] = [:]
    /// Whole turns of which the chain has no block.
    private(set) var missedTurns: UInt64 = 0
    /// The slots that were missed since the last block.
    private(set) var openGap = 0

    /// - Parameters:
    ///   - start: the slot in which the peer started.
    ///   - isDue: the region was producing then.
    init(start: UInt32, duty: Duty, isDue: Bool) {
        self.start = start
        self.duty = duty
        next = isDue ? start + 1 : nil
    }

    /// The slots before `slot` followed another schedule, so they are not judged.
    mutating func follow(_ duty: Duty, from slot: UInt32) {
        guard duty != self.duty else { return }
        self.duty = duty
        next = next.map { max($0, slot) }
    }

    /// The region has changed its state, or the log has a gap: nothing is due until a block or `expect` says so.
    mutating func suspend() { (next, openGap) = (nil, 0) }

    /// The slots from this one on are due, unless earlier ones already are.
    mutating func expect(from slot: UInt32) { next = next ?? max(slot, start + 1) }

    /// - Parameter mayBeDropped: other producers could drop the block, so nodeos will be asked about it.
    mutating func committed(_ id: BlockID, slot: UInt32, cause: String, mayBeDropped: Bool) {
        guard slot > start else { return }
        let wasJudged = next.map { slot < $0 } ?? false
        if duty == .unknown { update(slot / Self.length) { _ in } }
        pass(slot, cause: cause)
        update(slot / Self.length) { turn in
            turn.made += 1
            if wasJudged, turn.missed > 0 { turn.missed -= 1 }
            if mayBeDropped { turn.unverified.append(id) }
        }
        (next, openGap) = (max(next ?? 0, slot &+ 1), 0)
    }

    /// No more blocks will come for the slots before this one.
    mutating func pass(_ end: UInt32, cause: String) {
        guard let first = next, first < end else { return }
        var slot = max(first, end - min(end, Self.longestGap))
        while slot < end {
            if slot > first { slot += missWholeRounds(within: end - slot, cause: cause) }
            let number = slot / Self.length
            let count = min(end - slot, Self.length - slot % Self.length)
            if isOwn(number) {
                update(number) { $0.missed += Int(count) }
                counts[cause, default: 0] += UInt64(count)
                openGap += Int(count)
            }
            slot += count
        }
        next = end
    }

    /// Counts the rounds of the schedule that fit into so many slots at once, except for the last ones, whose turns are
    /// kept. Returns their slots.
    private mutating func missWholeRounds(within slots: UInt32, cause: String) -> UInt32 {
        let (period, own) =
            switch duty {
            case .all: (1, 1)
            case .turns(let own): (own.count, own.count { $0 })
            case .unknown: (1, 0)
            }
        let length = Int(Self.length)
        let rounds = max(0, Int(slots) / (period * length) - Self.keptTurns)
        if rounds * own > 0 {
            counts[cause, default: 0] += UInt64(rounds * own * length)
            openGap += rounds * own * length
            missedTurns += UInt64(rounds * own)
        }
        return UInt32(rounds * period * length)
    }

    private func isOwn(_ turn: UInt32) -> Bool {
        switch duty {
        case .all: true
        case .turns(let own): own[Int(turn) % own.count]
        case .unknown: turns.contains { $0.number == turn }
        }
    }

    private mutating func update(_ number: UInt32, _ change: (inout Turn) -> Void) {
        let place = turns.lastIndex { $0.number <= number }
        let index = place.map { turns[$0].number == number ? $0 : $0 + 1 } ?? 0
        if index != place { turns.insert(Turn(number: number), at: index) }
        change(&turns[index])
        if turns[index].missed + turns[index].dropped == Self.length, !turns[index].isCountedAsMissed {
            turns[index].isCountedAsMissed = true
            missedTurns += 1
        }
        if turns.count > Self.keptTurns { turns.removeFirst() }
    }

    // MARK: - Forks

    /// The newest block to ask nodeos about.
    var unverified: BlockID? { turns.last { !$0.unverified.isEmpty }?.unverified.last }

    /// - Parameter chainHas: the chain's block of that height; nil if nodeos keeps no such block.
    mutating func verified(_ id: BlockID, chainHas: BlockID?) {
        guard let turn = turns.last(where: { $0.unverified.contains(id) }) else { return }
        let isDropped = chainHas != nil && chainHas != id
        if isDropped { counts[Self.dropped, default: 0] += 1 }
        update(turn.number) { turn in
            if isDropped { turn.dropped += 1 }
            if chainHas == nil { turn.isKnown = false }
            // With a block, the chain has those before it.
            turn.unverified.removeAll { isDropped ? $0 == id : $0.blockNumber <= id.blockNumber }
        }
    }

    var lastTurns: [StatusDocument.Turn] {
        let ended = turns.filter { turn in next.map { $0 / Self.length > turn.number } ?? true }
        return ended.suffix(Self.shownTurns).map { turn in
            .init(
                at: BlockTimestamp(slot: turn.number * Self.length).instant, slots: turn.made + turn.missed,
                made: turn.made, kept: turn.unverified.isEmpty && turn.isKnown ? turn.made - turn.dropped : nil)
        }
    }
}
