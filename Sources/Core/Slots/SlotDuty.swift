// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// Which slots are the group's.
struct SlotDuty {
    /// For each turn of a round, whether it is the group's; empty if that is unknown.
    private(set) var round: [Bool]
    /// The first slot for which `round` is known to hold.
    private(set) var since: UInt32 = 0
    /// The slots of the blocks before and after the gap that is judged. Without a schedule, only their turns are known to
    /// be the group's.
    private var blocks: (before: UInt32?, after: UInt32?)
    /// The slot of a block that did not fit the schedule. A nodeos whose head is older still reports that schedule.
    private var refutedAt: UInt32 = 0
    /// How many schedules this peer has known.
    private var schedules: Int

    init(isSoleProducer: Bool, lastBlock: UInt32?) {
        round = isSoleProducer ? [true] : []
        schedules = round.count
        blocks = (nil, lastBlock)
    }

    var awaitsFirstSchedule: Bool { schedules == 0 }
    var isAmongOthers: Bool { round.contains(false) }
    /// False if the schedule has changed since the group's last block.
    var fitsLastBlock: Bool { blocks.after.map(isInRound) ?? true }

    private func isInRound(_ slot: UInt32) -> Bool {
        !round.isEmpty && round[Int(slot / TurnRecord.length) % round.count]
    }

    /// Like `contains`, but takes the first schedule to have held since the peer's start.
    func presumablyContains(_ slot: UInt32) -> Bool { schedules == 1 ? isInRound(slot) : contains(slot) }

    func contains(_ slot: UInt32) -> Bool {
        guard round.isEmpty || slot < since else { return isInRound(slot) }
        return [blocks.before, blocks.after].contains { $0.map(TurnRecord.start) == TurnRecord.start(of: slot) }
    }

    /// - Returns: whether this replaces another schedule. It is then unknown whose the last slots were.
    mutating func follow(_ new: [Bool], head: UInt32, at present: UInt32) -> Bool {
        guard new != round, head >= refutedAt else { return false }
        schedules += 1
        // The block that begins a schedule arrives before its slot.
        defer { (round, since) = (new, round.isEmpty ? present : max(present &+ 1, head)) }
        return !round.isEmpty
    }

    /// - Returns: false if the block shows that the schedule has changed.
    mutating func accepts(blockIn slot: UInt32) -> Bool {
        blocks = (blocks.after, slot)
        if contains(slot) { return true }
        (round, refutedAt) = ([], slot)
        return false
    }
}
