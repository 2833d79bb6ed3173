// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// Reads a `LogRange` through the route `log`, from a peer of any version. The caller sends `query` and passes the answer to
/// `take`, until there is no query left. The first answer shows which entries the range means.
public struct LogPager: Sendable {
    private let range: LogRange
    private let order: LogCursor.Order
    private let follows: Bool
    /// Nil before the first answer.
    private var cursor: LogCursor?

    public init(_ range: LogRange, _ order: LogCursor.Order = .oldestFirst) {
        self.range = range
        self.order = order
        follows = false
    }

    /// Also reads entries that are committed later. Only a range with `from` and `limit` has an end.
    public init(following range: LogRange) {
        self.range = range
        order = .oldestFirst
        follows = true
    }

    /// The query for the next page. Nil when all is read.
    public var query: String? {
        guard let cursor else { return range.pageQuery }
        return cursor.nextPage.map {
            LogRange(from: $0.lowerBound, to: $0.upperBound, limit: UInt64($0.count)).pageQuery
        }
    }

    /// The oldest entry that is still wanted, if that is known.
    public var oldestUnread: UInt64? { cursor.map { $0.unread?.lowerBound } ?? range.from }

    /// Returns the entries that come next, oldest first. There may be none, although more will follow.
    public mutating func take(_ page: LogDocument) throws(MissingLogEntries) -> [LogEntryDocument] {
        // The first request was not the cursor's, so its answer may be of no use.
        let isFirst = cursor == nil
        var cursor = cursor ?? LogCursor(indices(in: page), order)
        defer { self.cursor = cursor }
        if let entries = cursor.take(page.entries, oldestKept: page.firstIndex, index: \.index) { return entries }
        guard !isFirst, !follows, let unread = cursor.unread else { return [] }
        throw MissingLogEntries(unread)
    }

    private func indices(in page: LogDocument) -> ClosedRange<UInt64>? {
        let present = range.indices(oldest: page.firstIndex, newest: page.commitIndex)
        guard follows else { return present }
        guard range.from == nil else { return range.indices(oldest: page.firstIndex, newest: .max) }
        return (present?.lowerBound ?? page.commitIndex &+ 1)...UInt64.max
    }
}
