// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

/// Picks each of the ledger's gaps once for the timeline. The ledger itself is rebuilt from the log at a start, and the
/// log reaches back only so far.
struct GapRecord {
    /// Longer than the ledger takes to add further slots to a gap that continues.
    static let interval: Duration = .seconds(5)

    private let start: UTCInstant
    private var previous: Set<HistoryEntry> = []
    private var taken: Set<HistoryEntry> = []

    /// - Parameter start: gaps that had ended by then belong to an earlier run.
    init(startingAt start: UTCInstant) { self.start = start }

    /// The gaps that have not changed since the last call. The time of one that continues always changes.
    mutating func takeEnded(of gaps: [HistoryEntry]) -> [HistoryEntry] {
        let ended: [HistoryEntry] = gaps.filter {
            previous.contains($0) && !taken.contains($0) && $0.at ?? start > start
        }
        previous = Set(gaps)
        taken = taken.union(ended).intersection(previous)
        return ended
    }

    static func announcement(of gap: HistoryEntry) -> Announcement {
        let place: String = gap.base.map { ", at block \($0)" } ?? ""
        return Announcement(
            .gap, "\(gap.about ?? "time slots") without a block\(place)" + (gap.outcome.map { ": \($0)" } ?? ""),
            ["index": JSONValue(gap.index), "slots": .integer(Int64(gap.slots ?? 0))])
    }
}
