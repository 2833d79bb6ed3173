// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import ReplicatedState

/// Why the chain has no block in one of the group's slots. The raw value is the name in status and metrics.
package enum MissedSlotCause: String, Hashable, Sendable, CaseIterable {
    case failover, transfer, production, dropped
    case noQuorum = "no_quorum"
    case standby, paused

    /// An operator has asked for the empty slots of a pause. They show in their turns, and raise no alert.
    package var isCounted: Bool { self != .paused }
    package static var counted: [Self] { allCases.filter(\.isCounted) }

    package var text: String {
        switch self {
        case .failover: "the leader was lost, and another peer took over"
        case .transfer: "leadership was handed over"
        case .production: "the leader made no block"
        case .dropped: "the chain dropped the group's blocks"
        case .noQuorum: "no quorum of the peers answered"
        case .standby: "this region was standby, and no other one made a block"
        case .paused: "the region was paused"
        }
    }
}

/// What has happened to the group's leadership since its last block, and which empty slots that explains. A change of
/// leader explains only the slots around it: a leader that cannot produce often hands over, which is then an effect of
/// the gap and not its cause.
struct LeadershipChanges {
    private struct Change {
        var endedTerm: Term
        var wasRequested: Bool
        /// When the new leader began; nil until it has recorded that.
        var slot: UInt32?
    }

    /// A new leader that can produce has done so within this many slots.
    static let startingSlots = 6
    /// The most slots from the start of a hand-over until the next leader begins.
    private static let handOverSlots = 2
    private static let mostChanges = 8

    /// The terms whose leaders handed over by themselves, which the log does not show.
    var handedOver: Set<Term> = []
    /// The last slot in which this peer had been without a quorum for longer than an election takes.
    var lastSlotWithoutQuorum: UInt32?
    private var changes: [Change] = []
    private var term: Term?
    private var isTransferOpen = false

    init(after term: Term?) { self.term = term }

    mutating func saw(_ entry: Entry) {
        if let term, term != entry.term {
            changes = (changes + [Change(endedTerm: term, wasRequested: isTransferOpen)]).suffix(Self.mostChanges)
            isTransferOpen = false
        }
        term = entry.term
        guard entry.kind == .operation else { return }
        switch Record(encoded: entry.payload) {
        case .transfer: isTransferOpen = true
        case .transferFailed: isTransferOpen = false
        case .leads(_, let time) where !changes.isEmpty:
            changes[changes.count - 1].slot = BlockTimestamp(containingUnixMilliseconds: time)?.slot
        default: break
        }
    }

    mutating func blockWasMade(in slot: UInt32) {
        changes = []
        if let last = lastSlotWithoutQuorum, slot >= last { lastSlotWithoutQuorum = nil }
    }

    /// - Parameters:
    ///   - gap: from the first empty slot since the last block, to the end of the group's empty slots that follow `slot`.
    ///   - horizon: the slot of the next block, or else the present one.
    func cause(of slot: UInt32, in gap: Range<UInt32>, horizon: UInt32) -> MissedSlotCause {
        func isCovered(_ slot: UInt32, by event: UInt32) -> Bool { Int(slot) <= Int(event) + Self.startingSlots }
        // A block from the time without a quorum shows that only this peer was cut off.
        if let last = lastSlotWithoutQuorum, horizon >= last, isCovered(slot, by: last) { return .noQuorum }
        var handOvers = 0
        for change in changes {
            let began = min(change.slot ?? horizon, horizon)
            let isHandOver = change.wasRequested || handedOver.contains(change.endedTerm)
            if !isHandOver, isCovered(slot, by: began) { return .failover }
            // A leader whose nodeos hangs leaves slots empty before it hands over.
            let isEffect = !change.wasRequested && Int(change.slot ?? 0) - Int(gap.lowerBound) > Self.handOverSlots
            if isHandOver, !isEffect, began <= gap.upperBound, isCovered(gap.lowerBound, by: began) { handOvers += 1 }
        }
        // Leadership goes round while no peer can produce.
        if handOvers == 1, gap.count <= Self.startingSlots { return .transfer }
        return .production
    }
}
