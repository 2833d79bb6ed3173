// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// The position of a reader in a range of log entries. Every reader of a running peer's log pages with it: the peer itself
/// over its store, and the commands over the API.
///
/// A source may return fewer entries than it was asked for, because it bounds its pages by bytes, and the log may be
/// compacted between two pages. So the cursor moves by the entries that have arrived, never by those that were asked for.
public struct LogCursor: Hashable, Sendable {
    public enum Order: Sendable {
        case oldestFirst, newestFirst
    }

    /// The most entries in one page.
    public static let largestPage: UInt64 = 1000

    public let order: Order
    /// Nil when the reader has every entry of the range that the log still holds.
    public private(set) var unread: ClosedRange<UInt64>?

    /// - Parameter range: nil is the empty range.
    public init(_ range: ClosedRange<UInt64>?, _ order: Order = .oldestFirst) {
        unread = range
        self.order = order
    }

    /// The entries to ask for next.
    public var nextPage: ClosedRange<UInt64>? {
        guard let unread else { return nil }
        let span = min(unread.upperBound - unread.lowerBound, Self.largestPage - 1)
        switch order {
        case .oldestFirst: return unread.lowerBound...unread.lowerBound + span
        case .newestFirst: return unread.upperBound - span...unread.upperBound
        }
    }

    /// Takes the answer to `nextPage`.
    /// - Parameters:
    ///   - page: oldest first, in either order of reading.
    ///   - oldestKept: the first entry that the log still holds. Older ones are skipped.
    /// - Returns: the consecutive entries that come next, oldest first; none if the log has dropped them. Nil if the source has none of
    ///   the entries that it should have, so that the same request would get the same answer.
    public mutating func take<Entry>(_ page: [Entry], oldestKept: UInt64, index: (Entry) -> UInt64) -> [Entry]? {
        guard let asked = nextPage, let before = unread else { return [] }
        unread = Self.range(max(before.lowerBound, oldestKept), before.upperBound)
        guard let unread else { return [] }
        let found = page.filter { asked.contains(index($0)) && index($0) >= oldestKept }
        let isConsecutive = zip(found, found.dropFirst()).allSatisfy { index($0) &+ 1 == index($1) }
        guard isConsecutive, let first = found.first.map(index), let last = found.last.map(index) else {
            return oldestKept > asked.lowerBound && found.isEmpty ? [] : nil
        }
        switch order {
        case .oldestFirst:
            guard first == unread.lowerBound else { return nil }
            self.unread = last < unread.upperBound ? last + 1...unread.upperBound : nil
        case .newestFirst:
            guard last == unread.upperBound else { return nil }
            self.unread = first > unread.lowerBound ? unread.lowerBound...first - 1 : nil
        }
        return found
    }

    /// Nil if `first` is above `last`.
    public static func range(_ first: UInt64, _ last: UInt64) -> ClosedRange<UInt64>? {
        first <= last ? first...last : nil
    }
}

/// A source has not returned entries that its log holds.
public struct MissingLogEntries: Error, Hashable, Sendable, CustomStringConvertible {
    public let range: ClosedRange<UInt64>

    public init(_ range: ClosedRange<UInt64>) { self.range = range }

    public var description: String { "entries \(range.lowerBound) to \(range.upperBound) were not returned" }
}
