// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

/// The time slots without a block between two blocks that are this far apart in time and in height.
func emptySlots(inMS time: Int64, blocks: Int64 = 1) -> Int64 { max(0, time / Incident.slot - max(1, blocks)) }

extension [LogEntryDocument] {
    /// Stands in for the missed slots of the history, which the first build of 0.1.0 lacks. The log shows neither their
    /// cause nor whose slots they were.
    var gaps: [HistoryEntry] {
        let blocks = compactMap { entry in entry.block.map { (entry: entry, block: $0) } }
        return zip(blocks, blocks.dropFirst()).compactMap { before, after -> HistoryEntry? in
            let time = after.block.timestamp.unixMilliseconds - before.block.timestamp.unixMilliseconds
            let slots = Int(emptySlots(inMS: time, blocks: Int64(after.block.number) - Int64(before.block.number)))
            guard slots > 0 else { return nil }
            return HistoryEntry(
                index: after.entry.index, term: after.entry.term, epoch: 0, at: after.block.timestamp,
                event: .missedSlots, base: after.block.number, about: Vocabulary.counted(slots, "time slot"),
                slots: slots)
        }
    }

    /// The missed slots that this block of the log has ended. Nil if neither the history nor the log shows them.
    func missedSlots(before entry: LogEntryDocument, history: HistoryDocument?) -> Int? {
        if let reported = history?.missedSlots(before: entry) { return reported }
        guard contains(where: { $0.block != nil && $0.index < entry.index }) else { return nil }
        return gaps.first { $0.ends(at: entry) }?.slots ?? 0
    }
}
