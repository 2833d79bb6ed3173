// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Testing

/// A reader of the route `log` gets exactly the entries that it selects, also while the log changes.
@Suite struct LogPagerTests {
    private struct Peer {
        var oldest: UInt64 = 1
        var newest: UInt64 = 2500
        /// A peer that returns fewer cuts its answer at the newest end.
        var mostEntries = Int.max
        private(set) var requests = 0

        /// Selects entries as the API reference says, and not with `LogRange`.
        mutating func answer(_ query: String) -> LogDocument {
            requests += 1
            func number(_ name: String) -> UInt64? {
                query.split(separator: "&").first { $0.hasPrefix("\(name)=") }
                    .flatMap { UInt64($0.dropFirst(name.count + 1)) }
            }
            let limit = min(number("limit") ?? 100, 1000)
            let end = min(number("to") ?? .max, newest)
            let first = max(number("from") ?? (end >= limit ? end - limit + 1 : 1), oldest)
            let indices = first <= end ? Array((first...end).prefix(min(Int(limit), mostEntries))) : []
            return LogDocument(
                firstIndex: oldest, lastIndex: newest, commitIndex: newest,
                entries: indices.map { LogEntryDocument(index: $0, term: 1, kind: .block, size: 1) })
        }
    }

    /// The indices in the order of reading.
    private func read(
        _ range: LogRange, _ order: LogCursor.Order, from peer: inout Peer,
        betweenPages: (inout Peer) -> Void = { _ in }
    ) throws -> [UInt64] {
        var pager = LogPager(range, order)
        var indices: [UInt64] = []
        while let query = pager.query {
            try #require(peer.requests < 3000, "the reader does not end")
            let page = try pager.take(peer.answer(query)).map(\.index)
            indices += order == .oldestFirst ? page : page.reversed()
            betweenPages(&peer)
        }
        return indices
    }

    @Test(
        arguments: zip(
            [Int.max, 104, 4, .max], [LogCursor.Order.oldestFirst, .oldestFirst, .oldestFirst, .newestFirst]))
    func everySelectedEntryArrivesOnceAndInOrder(mostEntries: Int, order: LogCursor.Order) throws {
        let selections: [(LogRange, ClosedRange<UInt64>?)] = [
            (LogRange(limit: 1), 2500...2500), (LogRange(limit: 50), 2451...2500),
            (LogRange(limit: 1500), 1001...2500), (LogRange(limit: .max), 300...2500),
            (LogRange(from: 1), 300...2500), (LogRange(from: 1, limit: 1001), 300...1300),
            (LogRange(from: 400, to: 1700), 400...1700), (LogRange(to: 1700, limit: 1200), 501...1700),
            (LogRange(from: 2400, to: .max), 2400...2500), (LogRange(from: 2501), nil), (LogRange(to: 299), nil),
            (LogRange(from: .max), nil), (LogRange(limit: 0), nil),
        ]
        for (range, expected) in selections {
            var peer = Peer(oldest: 300, mostEntries: mostEntries)
            let indices = expected.map(Array.init) ?? []
            #expect(
                try read(range, order, from: &peer) == (order == .oldestFirst ? indices : indices.reversed()),
                "\(range)")
        }
    }

    @Test func aReaderFromTheEndRefusesAPageThatLacksItsNewestEntries() {
        var cursor = LogCursor(1...3, .newestFirst)
        #expect(cursor.take([1, 2], oldestKept: 1) { $0 } == nil)
        #expect(cursor.unread == 1...3)
    }

    @Test func aReaderFromTheStartContinuesAfterCompactedEntries() throws {
        var peer = Peer(mostEntries: 104)
        let indices = try read(LogRange(from: 1), .oldestFirst, from: &peer) { $0.oldest = 1800 }
        #expect(indices == Array(1...104) + Array(1800...2500))
    }

    @Test func aReaderFromTheEndStopsAtCompactedEntries() throws {
        var peer = Peer()
        let indices = try read(LogRange(limit: 2500), .newestFirst, from: &peer) { $0.oldest = 1200 }
        #expect(indices == (1200...2500).reversed())
    }

    @Test(arguments: [LogCursor.Order.oldestFirst, .newestFirst])
    func entriesThatAPeerWithholdsAreAnError(order: LogCursor.Order) throws {
        var peer = Peer()
        #expect(throws: MissingLogEntries(order == .oldestFirst ? 1001...2500 : 1...1500)) {
            let range = order == .oldestFirst ? LogRange(from: 1) : LogRange(limit: 2500)
            return try read(range, order, from: &peer) { $0.mostEntries = 0 }
        }
    }

    @Test(arguments: [[2, 3], [1, 3], [1, 1], [2, 1]] as [[UInt64]]) func aPageWithAHoleIsRefused(page: [UInt64]) {
        var cursor = LogCursor(1...3)
        #expect(cursor.take(page, oldestKept: 1) { $0 } == nil)
        #expect(cursor.unread == 1...3)
    }

    @Test func aFollowerGetsTheNewestEntriesAndThenEachNewOne() throws {
        var (peer, pager) = (Peer(mostEntries: 4), LogPager(following: LogRange(limit: 10)))
        var indices: [UInt64] = []
        for round in 0..<20 {
            if round == 10 { peer.newest += 9 }
            indices += try pager.take(peer.answer(try #require(pager.query))).map(\.index)
        }
        #expect(indices == Array(2491...2509))
    }
}
