// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Antelope
import Gate
import ProducerHA
import Raft

/// The time slots in which the chain has no block of the group. The list has the latest gaps of the log, also those from
/// before this process started. The counts start with the process.
struct MissedSlotList: MetricValue {
    static let kept = 100
    /// A commit may take this many slots.
    static let patience: UInt32 = 6
    private static let causes = MissedSlots.Cause.allCases.map(\.rawValue) + [SlotLedger.dropped]

    var watch: MissedSlotWatch
    var ledger: SlotLedger
    private(set) var latest: [MissedSlots] = []
    /// The heights of dropped blocks, and the index and term of the log's head when that was found.
    fileprivate var drops: [(heights: ClosedRange<UInt32>, index: LogIndex, term: Term, at: UTCInstant)] = []
    /// The term of the last block, and whether a transfer was recorded since.
    fileprivate var last: (term: Term, isHandedOver: Bool)?
    /// Since when this peer has been in a working quorum of a producing region without getting a block.
    fileprivate var idleSince: Instant?

    init(_ producers: ChainProducers, after head: Head? = nil, isDue: Bool = false) {
        watch = MissedSlotWatch(producers, after: head)
        ledger = SlotLedger(start: Self.presentSlot, duty: producers == .sole ? .all : .unknown, isDue: isDue)
        last = head.map { ($0.term, false) }
    }

    static var presentSlot: UInt32 { BlockTimestamp(containingUnixMilliseconds: Clock.unixMilliseconds())?.slot ?? 0 }

    /// Lists the gap before this entry, if there is one.
    mutating func saw(_ entry: Entry, _ block: BlockRef?) {
        guard let missed = watch.saw(entry, block) else { return }
        latest = (latest + [missed]).suffix(Self.kept)
    }

    /// A snapshot has replaced entries that this peer never saw.
    mutating func skip(to head: Head?) {
        let ownTurns = watch.ownTurns
        watch = MissedSlotWatch(watch.producers)
        watch.ownTurns = ownTurns
        ledger.suspend()
        (last, idleSince) = (head.map { ($0.term, false) }, nil)
    }

    /// Adds slots that were missed before this process started. They are listed but not counted.
    mutating func add(older: MissedSlotList) { latest = (older.latest + latest).suffix(Self.kept) }

    var countsByName: [String: UInt64] {
        Dictionary(uniqueKeysWithValues: Self.causes.map { ($0, ledger.counts[$0] ?? 0) })
    }

    func samples(_ name: String, _ labels: String) -> String {
        Self.causes.map { "\(name){\(labels),cause=\"\($0)\"} \(ledger.counts[$0] ?? 0)\n" }.joined()
    }
}

extension MissedSlotList {
    func historyEntries(_ replica: Replica, departures: Departures, at now: UTCInstant) -> [HistoryEntry] {
        let history = replica.state.history.items
        func entry(_ index: LogIndex, _ term: Term, at: UTCInstant, base: UInt32?, count: Int, _ why: String)
            -> HistoryEntry
        {
            HistoryEntry(
                index: index, term: term, epoch: history.last { $0.index < index }?.epoch ?? replica.state.region.epoch,
                at: at, event: .missedSlots, base: base, about: counted(count, "time slot"), outcome: why)
        }
        var entries = latest.map { missed in
            let ended = history.last { $0.term < missed.term }?.term
            let wasHandedOver = missed.cause == .failover && ended.flatMap { departures[$0]?.isHandOver } == true
            return entry(
                missed.index, missed.term, at: missed.next.slot.instant, base: missed.next.number,
                count: Int(missed.count), (wasHandedOver ? .transfer : missed.cause).text)
        }
        entries += drops.map {
            entry(
                $0.index, $0.term, at: $0.at, base: $0.heights.lowerBound, count: $0.heights.count,
                "the chain dropped the group's blocks")
        }
        if ledger.openGap > 0 {
            entries.append(
                entry(
                    replica.state.index + 1, replica.raft.term,
                    at: now,
                    base: nil, count: ledger.openGap, "no block has been made since"))
        }
        return entries.sorted { $0.index < $1.index }.suffix(MissedSlotList.kept)
    }
}

/// Keeps `MissedSlotList` up to date, from the log, the clock and the answers of nodeos.
final class SlotCounter {
    private let group: any Group
    private let attachment: NodeosAttachment?
    private let leaders: LeaderHistory
    private(set) var list: MissedSlotList
    private var isVerifying = false

    init(_ group: any Group, attachment: NodeosAttachment?, leaders: LeaderHistory) {
        self.group = group
        self.attachment = attachment
        self.leaders = leaders
        let (state, producers) = (group.replica.state, group.replica.options.producers)
        list = MissedSlotList(
            producers, after: state.head, isDue: state.region.activity == .active && !state.region.isPaused)
    }

    func add(older: MissedSlotList) { list.add(older: older) }

    /// The state was restored from a snapshot.
    func restored() { list.skip(to: group.replica.state.head) }

    /// - Parameter ownTurns: for each turn of the new schedule, whether it is the group's.
    func scheduleChanged(ownTurns: [Bool]) { list.watch.ownTurns = ownTurns }

    /// Call this for each applied entry, after its block has been released.
    func countSlots(_ entry: Entry, _ block: BlockRef?) {
        list.saw(entry, block)
        switch entry.kind {
        case .block:
            guard let block else { return }
            list.ledger.committed(
                block.id, slot: block.slot.slot, cause: causeOfGap(before: entry.term).rawValue,
                mayBeDropped: attachment?.isAmongOthers ?? false)
            (list.last, list.idleSince) = ((entry.term, false), nil)
        // A region that is paused or standby makes no blocks on purpose.
        case .region:
            list.ledger.suspend()
            list.idleSince = nil
        case .operation: if case .transfer = Record(encoded: entry.payload) { list.last?.isHandedOver = true }
        default: break
        }
    }

    /// Counts the slots that have passed without a block. Call this once a second.
    func countIdleSlots(at now: Instant) {
        guard let attachment else { return }
        let present = MissedSlotList.presentSlot
        let ownTurns = list.watch.ownTurns
        if !ownTurns.isEmpty { list.ledger.follow(.turns(ownTurns), from: present) }
        // A peer that is cut off, or does not hear another region, cannot tell whether blocks are made.
        let region = group.replica.state.region
        let isAlone =
            group.replica.regionsHeard(at: now) == group.replica.regions.others.count
            && group.replica.regions.heard.values.allSatisfy { $0.report.activity != .active }
        let shouldProduce = region.activity == .active && !region.isPaused
        guard shouldProduce, group.replica.isInQuorum(at: Clock.now()), isAlone else {
            list.idleSince = nil
            return
        }
        let since = list.idleSince ?? now
        list.idleSince = since
        guard now - since > .seconds(2), abs(group.clockLead?.inSeconds ?? 0) < 1 else { return }
        list.ledger.expect(from: present)
        // Among others, the schedule is only as recent as nodeos's head.
        let head = attachment.isAmongOthers ? attachment.status.headTime?.slot ?? 0 : present
        let end = min(head, present)
        list.ledger.pass(
            end - min(end, MissedSlotList.patience), cause: causeOfGap(before: group.replica.raft.term).rawValue)
    }

    private func causeOfGap(before term: Term) -> MissedSlots.Cause {
        guard let last = list.last, last.term != term else { return .production }
        return last.isHandedOver || leaders.departures[last.term]?.isHandOver == true ? .transfer : .failover
    }

    /// Asks nodeos which of the group's blocks the chain has kept, from the newest backwards: one call for a whole turn,
    /// and one more for each dropped block.
    func verifyBlocks() {
        guard let attachment else { return }
        let status = attachment.status
        guard !isVerifying, status.hasHead(ofOtherThan: attachment.settings.producers),
            let own = list.ledger.unverified, status.head?.blockNumber ?? 0 > own.blockNumber + 1
        else { return }
        isVerifying = true
        attachment.client.call(.blockID(own.blockNumber)).assumeIsolated().whenComplete { [weak self] answer in
            guard let self else { return }
            isVerifying = false
            guard case .success(.blockID(let found)) = answer else { return }
            list.ledger.verified(own, chainHas: found)
            if let found, found != own { listDropped(own.blockNumber) }
            verifyBlocks()
        }
    }

    private func listDropped(_ height: UInt32) {
        if let last = list.drops.last, last.heights.lowerBound == height + 1 {
            list.drops[list.drops.count - 1].heights = height...last.heights.upperBound
            return
        }
        let now = UTCInstant(unixMilliseconds: Clock.unixMilliseconds())
        list.drops.append((height...height, group.replica.state.index, group.replica.raft.term, now))
        list.drops = list.drops.suffix(MissedSlotList.kept)
    }
}
