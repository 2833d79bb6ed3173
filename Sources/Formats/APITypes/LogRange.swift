// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// A selection of log entries, as the route `log` and the command `log` take it.
public struct LogRange: Hashable, Sendable {
    /// Nil selects the newest `limit` entries.
    public var from: UInt64?
    public var to: UInt64?
    public var limit: UInt64?

    public init(from: UInt64? = nil, to: UInt64? = nil, limit: UInt64? = nil) {
        self.from = from
        self.to = to
        self.limit = limit
    }

    /// The selected entries of a log that holds those from `oldest` to `newest`. Nil if there are none.
    public func indices(oldest: UInt64, newest: UInt64) -> ClosedRange<UInt64>? {
        let (count, end) = (limit ?? .max, min(to ?? .max, newest))
        guard count > 0 else { return nil }
        let first = max(from ?? end - min(end, count - 1), oldest)
        return first <= end ? first...first + min(end - first, count - 1) : nil
    }

    /// The query for one page of this range.
    public var pageQuery: String {
        var query = "limit=\(min(limit ?? .max, LogCursor.largestPage))"
        if let from { query += "&from=\(from)" }
        if let to { query += "&to=\(to)" }
        return query
    }
}
