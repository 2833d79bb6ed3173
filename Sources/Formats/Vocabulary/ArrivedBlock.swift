// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// A block of the group's producer that a nodeos has accepted from elsewhere.
public struct ArrivedBlock: Codable, Hashable, Sendable {
    /// Blocks have stopped when so many of the producer's slots have stayed empty. A change of leader costs fewer, and so do
    /// the blocks that the chain drops at the end of a turn.
    public static let emptySlots = 6
    /// A block's slot can be this much later than its signature, and a running producer leaves no longer gap.
    public static let leadMS = 1000.0

    public var blockNum: UInt32
    /// Negative until its time slot has come.
    public var slotAgeMS: Milliseconds
    /// The time since it became nodeos's head.
    public var acceptedAgeMS: Milliseconds

    public init(blockNum: UInt32, slotAgeMS: Milliseconds, acceptedAgeMS: Milliseconds) {
        (self.blockNum, self.slotAgeMS, self.acceptedAgeMS) = (blockNum, slotAgeMS, acceptedAgeMS)
    }

    // A block that nodeos has only just fetched may be old, and a slot may lie ahead, so both ages count.

    /// - Parameter dueAgeMS: how far the producer's last `emptySlots` slots reach into the past.
    public func isOfLastSlots(dueAgeMS: Milliseconds) -> Bool { min(slotAgeMS, acceptedAgeMS) <= dueAgeMS }

    /// Whether it was certainly signed within this time.
    public func isYounger(thanMS time: Double) -> Bool { max(slotAgeMS, acceptedAgeMS).value < time }
}
