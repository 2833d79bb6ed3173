// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import ReplicatedState

/// Reads the snapshot and the log, and verifies their checksums.
extension Store {
    /// Everything in the store except the entries.
    public struct Contents: Sendable {
        public var hardState: HardState
        public var base: (index: LogIndex, term: Term)
        public var terms: [TermRun]
        public var lastIndex: LogIndex
        public var snapshot: Snapshot?
        public var flag: FlagRecord
    }

    /// Reads everything once, and checks that it is consistent. After an error, the snapshot and entries that were
    /// passed on must not be used.
    /// - Parameters:
    ///   - restore: gets the snapshot, before any entry.
    ///   - visit: gets each entry above the snapshot, in order.
    public func contents(
        restoring restore: (Snapshot?) throws(StoreError) -> Void = { (_) throws(StoreError) in },
        _ visit: (Entry) throws(StoreError) -> Void = { (_) throws(StoreError) in }
    ) throws(StoreError) -> Contents {
        let (state, base) = (peer.state, peer.base)
        let snapshot = try snapshot()
        let snapshotIndex = snapshot?.index ?? 0
        guard snapshotIndex >= base.index else {
            throw damaged("entries from above \(base.index), snapshot at \(snapshotIndex)")
        }
        try restore(snapshot)
        var terms: [TermRun] = []
        var (lastIndex, lastTerm) = base
        func note(_ entry: Entry) {
            if entry.term != terms.last?.term { terms.append(TermRun(first: entry.index, term: entry.term)) }
            (lastIndex, lastTerm) = (entry.index, max(lastTerm, entry.term))
        }
        try outlines(from: base.index + 1, through: snapshotIndex, .noPayload) { outline in
            note(outline.entry)
            return true
        }
        try outlines(from: snapshotIndex + 1, through: .max, .whole) { (outline) throws(StoreError) in
            note(outline.entry)
            try visit(outline.entry)
            return true
        }
        let areAscending = zip(terms, terms.dropFirst()).allSatisfy { $0.term < $1.term }
        guard areAscending, terms.first.map({ $0.term >= base.term }) ?? true, lastTerm <= state.term else {
            throw damaged(
                "the terms of the log, from \(base.term) to \(lastTerm), do not fit the peer's, \(state.term)")
        }
        guard state.commit <= lastIndex, snapshotIndex <= lastIndex else {
            throw damaged(
                "entries from above \(base.index) to \(lastIndex), commit index \(state.commit), "
                    + "snapshot at \(snapshotIndex)")
        }
        return Contents(
            hardState: state, base: base, terms: terms, lastIndex: lastIndex, snapshot: snapshot, flag: peer.flag)
    }

    /// The newest snapshot; nil if there is none.
    public func snapshot() throws(StoreError) -> Snapshot? {
        guard let rest = try partOfSnapshot(in: "snapshot") else { return nil }
        // A snapshot without refusals leaves the row of an earlier one in place.
        guard try database.hasTable("refusals"), let refusals = try partOfSnapshot(in: "refusals"),
            (refusals.index, refusals.term) == (rest.index, rest.term)
        else { return rest }
        return Snapshot(index: rest.index, term: rest.term, state: refusals.state + rest.state)
    }

    private func partOfSnapshot(in table: String) throws(StoreError) -> Snapshot? {
        try database.firstRow("SELECT i, term, state_sum, sum, state FROM \(table)") { (row) throws(StoreError) in
            let found = Snapshot(index: row.number(0), term: row.number(1), state: row.blob(4))
            guard row.signed(3) == row.checksum(0..<3), row.signed(2) == Checksum.of(found.state) else {
                throw damaged("the snapshot is not what was written")
            }
            return found
        }
    }

    /// nil if none were ever written.
    public func watermarks() throws(StoreError) -> StoredWatermarks? {
        guard try database.hasTable("watermarks") else { return nil }
        return try database.firstRow("SELECT sum, peers FROM watermarks") { (row) throws(StoreError) in
            let bytes: [UInt8] = row.blob(1)
            guard row.signed(0) == Checksum.of(bytes), let watermarks = StoredWatermarks(encoded: bytes) else {
                throw damaged("the other peers' counts of writes are not what was written")
            }
            return watermarks
        }
    }

    /// The hard state as it was last written.
    public var ownState: HardState { peer.state }

    /// The indices of the log's entries; nil if it is empty.
    public func keptRange() throws(StoreError) -> ClosedRange<LogIndex>? {
        let bounds = try database.entryBounds("WHERE i > \(Int64(clamping: peer.base.index))")
        return bounds.flatMap { $0.first <= $0.last ? $0.first...$0.last : nil }
    }

    /// Consecutive entries with at most `bytes` of payload, but at least one. Empty if `first` was dropped.
    public func entries(from first: LogIndex, through last: LogIndex, bytes: Int = .max) throws(StoreError) -> [Entry] {
        var entries: [Entry] = []
        var size = 0
        try outlines(from: first, through: last, .whole) { outline in
            size += outline.size
            if size > bytes && !entries.isEmpty { return false }
            entries.append(outline.entry)
            return true
        }
        return entries
    }

    /// A page ends with the entry that brings its cost to this many bytes. Writes wait while a page is read.
    static let pageBytes = 1 << 20
    /// The cost of reading only the beginning of a large entry: on a cold disk, each is a read at another place.
    private static let seekBytes = 32 << 10
    /// Holds a block's header, unless that has a new schedule or finalizer policy.
    private static let usualHeaderBytes = 1024

    /// One page of a range: at least one entry, and oldest first. Empty if the entry at which it would begin is not in
    /// the log.
    /// - Parameter isNewestFirst: the page has the end of the range, and not its beginning.
    public func page(
        of range: ClosedRange<LogIndex>, _ detail: EntryDetail, isNewestFirst: Bool = false
    ) throws(StoreError) -> [EntryOutline] {
        var page: [EntryOutline] = []
        var cost = 0
        func add(_ outline: EntryOutline) -> Bool {
            page.append(outline)
            cost += max(outline.entry.payload.count, min(outline.size, Self.seekBytes))
            return cost < Self.pageBytes
        }
        guard isNewestFirst else {
            try outlines(from: range.lowerBound, through: range.upperBound, detail, add)
            return page
        }
        let (first, last) = (max(range.lowerBound, peer.base.index + 1), range.upperBound)
        guard first <= last, last <= newest else { return [] }
        try read(selectNewestFirst, first...last, from: last, step: { $0 &- 1 }, detail, add)
        return page.reversed()
    }

    /// Passes on consecutive entries until `body` returns false. There are none if `first` was dropped.
    public func outlines(
        from first: LogIndex, through last: LogIndex, _ detail: EntryDetail,
        _ body: (EntryOutline) throws(StoreError) -> Bool
    ) throws(StoreError) {
        guard first <= last, first > peer.base.index else { return }
        try read(selectOldestFirst, first...last, from: first, step: { $0 &+ 1 }, detail, body)
    }

    private func read(
        _ statement: Statement, _ range: ClosedRange<LogIndex>, from start: LogIndex, step: (LogIndex) -> LogIndex,
        _ detail: EntryDetail, _ body: (EntryOutline) throws(StoreError) -> Bool
    ) throws(StoreError) {
        var index = start
        let bounds = [Int64(clamping: range.lowerBound), Int64(clamping: range.upperBound)]
        try statement.query(bounds) { (row) throws(StoreError) in
            defer { index = step(index) }
            guard row.number(0) == index, row.signed(8) == row.checksum(0..<8) else {
                throw damaged("entry \(index) is not what was written")
            }
            let kind = EntryKind(rawValue: UInt8(truncatingIfNeeded: row.number(2)))
            let size = Int(clamping: row.number(4))
            let bytes = try payload(at: index, kind, size: size, sum: row.signed(5), detail)
            let entry = Entry(index: index, term: row.number(1), kind: kind, payload: bytes)
            let height = row.signed(3).map { UInt32(truncatingIfNeeded: $0) }
            return try body(EntryOutline(entry: entry, size: size, height: height))
        }
    }

    private func payload(
        at index: LogIndex, _ kind: EntryKind, size: Int, sum: Int64?, _ detail: EntryDetail
    ) throws(StoreError) -> [UInt8] {
        func prefix(_ limit: Int) throws(StoreError) -> [UInt8] {
            let found = try database.prefix(limit, of: "payload", in: "entry", row: Int64(bitPattern: index))
            guard found.size == size, limit < size || Checksum.of(found.bytes) == sum else {
                throw damaged("the payload of entry \(index) is not what was written")
            }
            return found.bytes
        }
        switch detail {
        case .noPayload: return []
        case .header where kind == .block && size > Self.usualHeaderBytes:
            let start = try prefix(Self.usualHeaderBytes)
            let hasWholeHeader = Entry(index: index, term: 0, kind: kind, payload: start).blockID != nil
            return hasWholeHeader ? start : try prefix(size)
        case .header, .whole: return try prefix(size)
        }
    }

    private func damaged(_ reason: String) -> StoreError { .damaged(path: database.path, reason: reason) }
}
