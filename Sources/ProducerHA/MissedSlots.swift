// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft

/// Time slots in which this group should have made a block, and made none.
public struct MissedSlots: Hashable, Sendable {
    /// What happened between the two blocks.
    public enum Cause: String, Hashable, Sendable, CaseIterable {
        /// Another peer took over by itself.
        case failover
        /// Leadership was handed over.
        case transfer
        /// The same peer led all the time.
        case production

        public var text: String {
            switch self {
            case .failover: "the leader was lost, and another peer took over"
            case .transfer: "leadership was handed over"
            case .production: "the leader made no block"
            }
        }
    }

    public var count: UInt32
    public var cause: Cause
    /// The first block after the gap, and its entry.
    public var next: BlockRef
    public var index: LogIndex
    public var term: Term
}

/// Finds missed slots in the committed entries, one after the other.
public struct MissedSlotWatch: Sendable {
    private static let turn = ProducerSchedule.turn

    public let producers: ChainProducers
    private var last: (slot: UInt32, term: Term)?
    private var isHandedOver = false
    /// Which turns of the chain's schedule are the group's; empty if unknown. Only with it are turns without any block
    /// counted.
    public var ownTurns: [Bool] = [] {
        didSet { if ownTurns != oldValue { scheduleHasChanged = true } }
    }
    /// The schedule changed since the last block, so it is unknown which turns were the group's.
    private var scheduleHasChanged = false

    /// - Parameter head: the last block before the first entry that is looked at.
    public init(_ producers: ChainProducers, after head: Head? = nil) {
        self.producers = producers
        last = head.map { ($0.block.slot.slot, $0.term) }
    }

    /// - Parameter block: of an accepted block entry.
    public mutating func saw(_ entry: Entry, _ block: BlockRef?) -> MissedSlots? {
        switch entry.kind {
        case .block: return block.flatMap { saw($0, entry) }
        // A region that is paused or standby makes no blocks on purpose.
        case .region: last = nil
        case .operation: if case .transfer = Record(encoded: entry.payload) { isHandedOver = true }
        default: break
        }
        return nil
    }

    private mutating func saw(_ block: BlockRef, _ entry: Entry) -> MissedSlots? {
        let slot = block.slot.slot
        defer { (last, isHandedOver, scheduleHasChanged) = ((slot, entry.term), false, false) }
        guard let last, slot > last.slot else { return nil }
        let count: UInt32 =
            producers == .sole || slot / Self.turn == last.slot / Self.turn
            ? slot - last.slot - 1
            : Self.turn - 1 - last.slot % Self.turn + slot % Self.turn + wholeTurns(from: last.slot, to: slot)
        guard count > 0 else { return nil }
        let cause: MissedSlots.Cause = last.term == entry.term ? .production : isHandedOver ? .transfer : .failover
        return MissedSlots(count: count, cause: cause, next: block, index: entry.index, term: entry.term)
    }

    /// The slots of the group's turns between those of two slots.
    private func wholeTurns(from first: UInt32, to last: UInt32) -> UInt32 {
        guard !ownTurns.isEmpty, !scheduleHasChanged else { return 0 }
        func own(before turn: UInt32) -> Int {
            let (rounds, rest) = Int(turn).quotientAndRemainder(dividingBy: ownTurns.count)
            return rounds * ownTurns.count { $0 } + ownTurns.prefix(rest).count { $0 }
        }
        return UInt32(own(before: last / Self.turn) - own(before: first / Self.turn + 1)) * Self.turn
    }
}
