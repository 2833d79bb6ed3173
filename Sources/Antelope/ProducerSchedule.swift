// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// Who makes the blocks of which time slots: each producer has a turn of twelve slots, one after the other
/// (`config::producer_repetitions`, `get_scheduled_producer`).
public struct ProducerSchedule: Hashable, Sendable {
    /// The slots of one turn.
    public static let turn: UInt32 = 12

    public let producers: [Name]

    public init(_ producers: [Name]) { self.producers = producers }

    /// The first slot of these producers after `last`; nil if they have none.
    public func nextSlot(of own: (Name) -> Bool, after last: BlockTimestamp) -> BlockTimestamp? {
        let (first, length) = (Int(last.slot) + 1, Int(Self.turn))
        let turns = first / length..<first / length + producers.count
        guard let turn = turns.first(where: { own(producers[$0 % producers.count]) }) else { return nil }
        return UInt32(exactly: max(first, turn * length)).map(BlockTimestamp.init(slot:))
    }

    /// For how many milliseconds a stop of these producers would leave slots empty; 0: not at this moment.
    ///
    /// Nil if there never is such a moment.
    /// - Parameters:
    ///   - now: in milliseconds since 1970.
    ///   - room: for how long the moment must last.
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
        // It was put off until the last turn that was looked at.
        return free - now > Int64(producers.count) * Int64(Self.turn) * BlockTimestamp.slotMilliseconds
            ? nil : free - now
    }

    /// How long the last block of a turn may take until all have it, in milliseconds.
    private static let settling: Int64 = 300
}
