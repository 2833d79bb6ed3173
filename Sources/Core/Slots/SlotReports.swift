// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Raft
import ReplicatedState
import Vocabulary

// The ledger in status, metrics, history and events.

extension SlotLedger {
    private static let shownTurns = 3
    /// For how many slots after its end a turn waits for nodeos to say which of its blocks the chain has.
    private static let verifyingSlots = 2 * TurnRecord.length
    /// For how many slots a dropped block is reported, unless the group commits another before: ten minutes.
    private static let droppedHeadSlots = 1200

    package var countsByName: [String: UInt64] {
        Dictionary(uniqueKeysWithValues: MissedSlotCause.counted.map { ($0.rawValue, accounts.counts[$0] ?? 0) })
    }

    /// For the status of a peer that does not count: scripts expect the same members from every peer.
    package static var noCounts: [String: UInt64] {
        Dictionary(uniqueKeysWithValues: MissedSlotCause.counted.map { ($0.rawValue, 0) })
    }

    package var unconfirmedSlots: Int {
        Int(withUnconfirmed.accounts.counts.values.reduce(0, +) - accounts.counts.values.reduce(0, +))
    }

    /// The turns that have ended, oldest first, as far as this region was in service. Other regions announce their own.
    var endedTurns: [(turn: SettledTurn, isSettled: Bool)] {
        withUnconfirmed.endedRecords.compactMap(\.partInService).compactMap(report)
    }

    private var endedRecords: [TurnRecord] {
        let firstOpen = min(firstOpenSlot, accounts.skipped.keys.min() ?? .max)
        return accounts.turns.filter { $0.end <= firstOpen && !deferred.holds(partOf: $0, for: .noSchedule) }
    }

    /// A turn that has lost nothing so far appears when nodeos has verified it, or has had the time for that.
    private func report(_ record: TurnRecord) -> (turn: SettledTurn, isSettled: Bool)? {
        var turn = record.summary
        if record.end > firstOpenSlot { turn.kept = nil }
        let isRecent = present - min(present, record.end) < Self.verifyingSlots
        if isRecent, !record.unverified.isEmpty { return turn.isShort ? (turn, false) : nil }
        // Only the group's first announcement is sent, so a peer that knows more gets the time to make it.
        let staysUnknown = !isRecent && record.unverified.isEmpty && record.slots.contains(.unverifiable)
        return (turn, turn.isShort || turn.kept != nil || staysUnknown)
    }

    /// The producer's last turns in the chain, whichever region was active, or none.
    package var lastTurns: [StatusDocument.Turn] {
        let shown = withUnconfirmed.withStandstill(turns: Self.shownTurns)
        let turns = shown.endedRecords.compactMap { record -> StatusDocument.Turn? in
            guard !shown.deferred.holds(partOf: record, for: .standby, .paused), let turn = report(record)?.turn else {
                return nil
            }
            var document = StatusDocument.Turn(at: turn.at, slots: turn.slots, made: turn.made, kept: turn.kept)
            if !record.outOfService.isEmpty { document.outOfService = true }
            if turn.isShort, record.outOfService.contains(where: accounts.lacksVerdict) { document.kept = nil }
            return document
        }
        return turns.suffix(Self.shownTurns)
    }

    package static func text(ofDropped id: BlockID) -> String {
        "the chain has continued without the group's block \(id.blockNumber), \(id.hex)"
    }

    package var droppedHeadText: String? {
        droppedHead.flatMap {
            Int(present) - Int($0.foundAt) < Self.droppedHeadSlots ? Self.text(ofDropped: $0.id) : nil
        }
    }

    package func historyEntries(_ replica: Replica, handedOver: Set<Term>, at now: UTCInstant) -> [HistoryEntry] {
        let history = replica.state.history.items
        let sequel = unconfirmedSlots > 0 ? "no block has reached this peer since" : "no block has been made since"
        func why(_ gap: SlotGap) -> String {
            guard let place = gap.place else {
                return gap.cause == .production ? sequel : "\(gap.cause.text); \(sequel)"
            }
            // The stored log was read before the other peers could report why its leaders left.
            guard gap.cause == .failover, gap.predatesStart else { return gap.cause.text }
            if place.slot <= accounts.start, let ended = history.last(where: { $0.term < place.term })?.term,
                handedOver.contains(ended)
            {
                return (gap.count <= LeadershipChanges.startingSlots ? MissedSlotCause.transfer : .production).text
            }
            // After a power failure of all machines, the log also shows only a new term.
            return gap.count <= 2 * LeadershipChanges.startingSlots
                ? gap.cause.text
                : "no peer produced for longer than a change of leader takes; this peer has been restarted since it began"
        }
        return withUnconfirmed.accounts.gaps.map { gap in
            let index = gap.place?.index ?? replica.state.index + 1
            return HistoryEntry(
                index: index, term: gap.place?.term ?? replica.raft.term,
                epoch: history.last { $0.index < index }?.epoch ?? replica.state.region.epoch,
                at: gap.place.map { BlockTimestamp(slot: $0.slot).instant } ?? now, event: .missedSlots,
                base: gap.place?.height, about: counted(gap.count, "time slot"), slots: gap.count, outcome: why(gap))
        }.sorted { $0.index < $1.index }
    }
}

/// Picks each ended turn once. A turn that has lost nothing so far waits for nodeos's answers about its blocks.
struct TurnAnnouncements {
    /// In milliseconds since 1970. Turns before `oldest` have left the ledger.
    private var announced: Set<Int64> = []
    private var oldest = Int64.min

    mutating func due(in ledger: SlotLedger) -> [SettledTurn] {
        let ended = ledger.endedTurns
        if let first = ledger.withUnconfirmed.accounts.turns.first {
            oldest = max(oldest, BlockTimestamp(slot: first.start).unixMilliseconds)
        }
        announced = announced.filter { $0 >= oldest }
        let open = ledger.unfinishedTurn.map { BlockTimestamp(slot: $0).unixMilliseconds }
        return ended.filter { $0.isSettled && $0.turn.at.unixMilliseconds != open }.map(\.turn).filter {
            $0.at.unixMilliseconds >= oldest && announced.insert($0.at.unixMilliseconds).inserted
        }
    }
}
