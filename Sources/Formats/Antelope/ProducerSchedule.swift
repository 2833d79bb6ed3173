// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// Assigns time slots to producers: they take turns of twelve slots each (`config::producer_repetitions`,
/// `get_scheduled_producer`).
public struct ProducerSchedule: Hashable, Sendable {
    /// The slots of one turn.
    public static let turn: UInt32 = 12

    public let producers: [Name]

    public init(_ producers: [Name]) { self.producers = producers }

    /// The first slot after `last` that belongs to a producer selected by `own`; nil if there is none.
    public func nextSlot(of own: (Name) -> Bool, after last: BlockTimestamp) -> BlockTimestamp? {
        let (first, length) = (Int(last.slot) + 1, Int(Self.turn))
        let turns = first / length..<first / length + producers.count
        guard let turn = turns.first(where: { own(producers[$0 % producers.count]) }) else { return nil }
        return UInt32(exactly: max(first, turn * length)).map(BlockTimestamp.init(slot:))
    }

    /// The earliest of the last `count` slots up to `last` that belong to a producer selected by `own`; nil if there is none.
    /// - Parameter count: at most the length of a turn.
    public func earliest(ofLast count: Int, slotsOf own: (Name) -> Bool, upTo last: BlockTimestamp) -> BlockTimestamp? {
        let round = (0...last.slot).reversed().prefix(producers.count * Int(Self.turn))
        let slots = round.filter { own(producers[Int($0 / Self.turn) % producers.count]) }
        return slots.prefix(count).last.map(BlockTimestamp.init(slot:))
    }

    /// The milliseconds to wait until the producers selected by `own` can stop without missing a slot.
    ///
    /// Nil if the schedule has no gap that is long enough.
    /// - Parameters:
    ///   - now: in milliseconds since 1970.
    ///   - room: how long the producers will be stopped, in milliseconds.
    public func wait(of own: (Name) -> Bool, at now: Int64, room: Int64) -> Int64? {
        let isOwn = producers.map(own)
        guard isOwn.contains(false), let slot = BlockTimestamp(containingUnixMilliseconds: now)?.slot else {
            return nil
        }
        let present = Int64(slot / Self.turn)
        var free = now
        for turn in max(0, present - 1)...present + Int64(producers.count) + 1
        where isOwn[Int(turn % Int64(producers.count))] {
            // A block is made in the time before its slot, and committed soon after.
            let length = Int64(Self.turn) * BlockTimestamp.slotMilliseconds
            let begin = BlockTimestamp.epochUnixMilliseconds + turn * length - BlockTimestamp.slotMilliseconds
            if free + room > begin { free = max(free, begin + length + Self.settling) }
        }
        // A wait of more than one round means that no gap was long enough.
        return free - now > Int64(producers.count) * Int64(Self.turn) * BlockTimestamp.slotMilliseconds
            ? nil : free - now
    }

    /// Milliseconds allowed for the last block of a turn to reach all nodes.
    private static let settling: Int64 = 300
}
