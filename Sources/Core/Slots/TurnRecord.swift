// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Vocabulary

/// A turn of the group's producer that has ended.
package struct SettledTurn: Hashable, Sendable {
    /// The time of its first slot, which is the same on all peers.
    package var at: UTCInstant
    /// Fewer than twelve if the peer started, or the region stopped, during the turn.
    package var slots: Int
    package var made: Int
    /// Nil if this peer cannot tell which blocks the chain has.
    package var kept: Int?
    /// Why most of its lost slots were lost; nil if none was.
    package var cause: MissedSlotCause?

    var isShort: Bool { cause != nil }
}

/// What has become of each slot of one turn.
package struct TurnRecord: Sendable {
    package enum Slot: Hashable, Sendable {
        case notJudged
        case lost(MissedSlotCause)
        /// The group has committed this block, and nodeos has not said yet whether the chain has it.
        case committed(BlockID, previous: BlockID)
        case kept
        /// The group has committed a block, and no nodeos can say whether the chain has it.
        case unverifiable
    }

    static let length = ProducerSchedule.turn

    static func start(of slot: UInt32) -> UInt32 { slot - slot % length }
    /// The first slot of the next turn.
    static func end(of slot: UInt32) -> UInt32 { UInt32(clamping: UInt64(start(of: slot)) + UInt64(length)) }

    package let start: UInt32
    package private(set) var slots = [Slot](repeating: .notJudged, count: Int(length))
    /// A block can be committed after its slot was counted as lost, and then be dropped. It counts once.
    package private(set) var counted: [UInt32: MissedSlotCause] = [:]
    /// The judged slots in which the region was paused or standby.
    private(set) var outOfService: Set<UInt32> = []

    init(containing slot: UInt32) { start = Self.start(of: slot) }

    var end: UInt32 { Self.end(of: start) }
    /// The chain has no block of it.
    var isLost: Bool { causes.count(where: \.isCounted) == slots.count }

    /// The part for which this region was responsible; nil if there is none.
    var partInService: TurnRecord? {
        guard outOfService.count < slots.count else { return nil }
        var part = self
        for slot in outOfService { part.slots[Int(slot - start)] = .notJudged }
        return part.slots.contains { $0 != .notJudged } ? part : nil
    }

    /// - Returns: whether the slot is lost, for the first time.
    mutating func set(_ slot: UInt32, to state: Slot, isInService: Bool) -> Bool {
        if isInService { outOfService.remove(slot) } else { outOfService.insert(slot) }
        // Only proof that the chain has a late block undoes a loss.
        slots[Int(slot - start)] = state == .unverifiable ? counted[slot].map(Slot.lost) ?? state : state
        guard case .lost(let cause) = state, cause.isCounted else { return false }
        return counted.updateValue(cause, forKey: slot) == nil
    }

    /// Oldest first.
    var unverified: [(slot: UInt32, id: BlockID, previous: BlockID)] {
        slots.indices.compactMap {
            if case .committed(let id, let previous) = slots[$0] { (start + UInt32($0), id, previous) } else { nil }
        }
    }

    private var causes: [MissedSlotCause] { slots.compactMap { if case .lost(let cause) = $0 { cause } else { nil } } }

    var summary: SettledTurn {
        let causes = causes
        let judged = slots.count { $0 != .notJudged }
        let isKnown = unverified.isEmpty && !slots.contains(.unverifiable)
        return SettledTurn(
            at: BlockTimestamp(slot: start).instant, slots: judged, made: judged - causes.count { $0 != .dropped },
            kept: isKnown ? judged - causes.count : nil,
            cause: causes.max { a, b in causes.count { $0 == a } < causes.count { $0 == b } })
    }
}
