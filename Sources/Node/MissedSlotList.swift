// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import ProducerHA
import Raft

/// The latest time slots in which the group made no block, and their count by cause since the process started.
struct MissedSlotList: MetricValue {
    static let kept = 100

    var watch: MissedSlotWatch
    private(set) var latest: [MissedSlots] = []
    private(set) var counts: [MissedSlots.Cause: UInt64] = [:]

    init(_ producers: ChainProducers, after head: Head? = nil) { watch = MissedSlotWatch(producers, after: head) }

    mutating func saw(_ entry: Entry, _ block: BlockRef?) {
        guard let missed = watch.saw(entry, block) else { return }
        latest = (latest + [missed]).suffix(Self.kept)
        counts[missed.cause, default: 0] += UInt64(missed.count)
    }

    /// Adds slots that were missed before this process started. They are listed but not counted.
    mutating func add(older: MissedSlotList) { latest = (older.latest + latest).suffix(Self.kept) }

    var countsByName: [String: UInt64] {
        Dictionary(uniqueKeysWithValues: MissedSlots.Cause.allCases.map { ($0.rawValue, counts[$0] ?? 0) })
    }

    func samples(_ name: String, _ labels: String) -> String {
        MissedSlots.Cause.allCases.map { "\(name){\(labels),cause=\"\($0.rawValue)\"} \(counts[$0] ?? 0)\n" }.joined()
    }
}

extension Node {
    var missedSlotEntries: [HistoryEntry] {
        let history = replica.state.history.items
        return missedSlots.latest.map { missed in
            HistoryEntry(
                index: missed.index, term: missed.term,
                epoch: history.last { $0.index < missed.index }?.epoch ?? replica.state.region.epoch,
                at: missed.next.slot.instant, event: .missedSlots,
                base: missed.next.number,
                about: counted(Int(missed.count), "time slot"), outcome: missed.cause.text)
        }
    }
}
