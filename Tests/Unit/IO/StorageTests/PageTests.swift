// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Foundation
import Raft
import ReplicatedState
import Testing
import Vocabulary

@testable import Storage

/// The store reads its log in pages of bounded cost, at any size of blocks.
@Suite struct PageTests {
    let place = try! Place()

    private func block(_ index: LogIndex, size: Int) throws -> Entry {
        let header = try BlockBuilder(
            startingAt: UInt32(index), timestamp: BlockTimestamp(slot: 1), producer: Name(rawValue: 1)
        ).build()
        let filling = [UInt8](repeating: UInt8(truncatingIfNeeded: index), count: size - header.count)
        return Entry(index: index, term: 1, kind: .block, payload: header + filling)
    }

    private func store(with log: [Entry]) throws -> Store {
        let store = try place.open()
        try store.write([.persist(Persist(state(term: 1), log))])
        return store
    }

    /// What this thread has read from files so far.
    private func bytesRead() throws -> Int {
        let file = try #require(FileHandle(forReadingAtPath: "/proc/thread-self/io"))
        let text = String(decoding: try file.read(upToCount: 4096) ?? Data(), as: UTF8.self)
        return try #require(text.firstMatch(of: /rchar: (\d+)/).flatMap { Int($0.1) })
    }

    @Test(arguments: [(400, 3000), (40_000, 120), (1_000_000, 6), (8 << 20, 2)], [false, true])
    func pagesAreBoundedAndCoverTheLog(blocks: (size: Int, count: Int), isNewestFirst: Bool) throws {
        let log = try (1...LogIndex(blocks.count)).map { try block($0, size: blocks.size) }
        let store = try store(with: log)
        var rest = log[...]
        while let first = rest.first, let last = rest.last {
            let page = try store.page(of: first.index...last.index, .whole, isNewestFirst: isNewestFirst).map(\.entry)
            try #require(!page.isEmpty && (page.count - 1) * blocks.size < Store.pageBytes)
            let isNext = page == Array(isNewestFirst ? rest.suffix(page.count) : rest.prefix(page.count))
            try #require(isNext)
            rest = isNewestFirst ? rest.dropLast(page.count) : rest.dropFirst(page.count)
        }
    }

    @Test func headersAreReadWithoutTheRestOfTheirBlocks() throws {
        let log = try (1...12).map { try block($0, size: 1_000_000) }
        let store = try store(with: log)
        let before = try bytesRead()
        let page = try store.page(of: 1...12, .header)
        #expect(try bytesRead() - before < 12 * 20_000)
        #expect(page.map(\.entry.blockID) == log.map(\.blockID))
        #expect(page.allSatisfy { $0.size == 1_000_000 })
    }

    /// A new schedule of 21 producers makes a header longer than 1 KB.
    @Test func aLongHeaderIsComplete() throws {
        var long = try block(1, size: 40_000)
        // The number of extensions, and one with the type 1 and 2048 bytes.
        long.payload.replaceSubrange(115...115, with: [1, 1, 0, 0x80, 0x10] + [UInt8](repeating: 7, count: 2048))
        try #require(try BlockHeader(parsingPrefixOf: long.payload).packedSize > 2048)
        #expect(try store(with: [long]).page(of: 1...1, .header).map(\.entry.blockID) == [long.blockID])
    }

    @Test func aChangeOfTheRegionWithALargeBaseIsComplete() throws {
        let base = try block(1, size: 1_000_000)
        let change = RegionChange(expects: 0, epoch: 1, activity: .active, isPaused: false, base: base.payload)
        let store = try store(with: [Entry(index: 1, term: 1, kind: .region, payload: change.encoded())])
        #expect(try store.page(of: 1...1, .header).map(\.entry.blockID) == [base.blockID])
    }

    @Test func aPageHasNoEntryOutsideTheLog() throws {
        let store = try store(with: entries(1...1000))
        try store.write([.keep(Snapshot(index: 990, term: 1, state: []), dropThrough: 990, droppedTerm: 1)])
        #expect(try store.page(of: 1...1000, .whole, isNewestFirst: true).map(\.entry) == entries(991...1000))
        #expect(try store.page(of: 1...1000, .whole).isEmpty)
        #expect(try store.page(of: 1...990, .whole, isNewestFirst: true).isEmpty)
        #expect(try store.page(of: 995...1001, .whole, isNewestFirst: true).isEmpty)
    }

    @Test(arguments: ["DELETE FROM entry", "UPDATE entry SET payload = 7", "UPDATE entry SET payload = x'00'"])
    func damageIsReportedInEitherOrder(statement: String) throws {
        let store = try store(with: try (1...3).map { try block($0, size: 40_000) })
        try store.database.execute("\(statement) WHERE i = 2")
        for isNewestFirst in [false, true] {
            let error = #expect(throws: StoreError.self) {
                try store.page(of: 1...3, .header, isNewestFirst: isNewestFirst)
            }
            if case .damaged? = error { continue }
            Issue.record("\(String(describing: error))")
        }
    }

    /// Otherwise a peer that is often restarted would replay more at each start.
    @Test func replayedEntriesCountTowardsTheNextSnapshot() throws {
        let store = try place.open()
        try store.write([.persist(Persist(state(term: 1, commit: 3), entries(1...3, bytes: 1000)))])
        let shape = GroupShape.three
        for (bytes, snapshotIndex) in [(3000, 3), (3001, 0)] as [(Int, LogIndex)] {
            var options = Replica.Options(
                newGroupID: try #require(GroupID(bytes: [UInt8](1...16))), members: .init([], quorum: 0))
            options.snapshotBytes = bytes
            var replica = try Recovery(
                from: store, settings: Settings(id: shape.id, peers: shape.peers, quorum: shape.quorum),
                options: options, randomSeed: 1, at: Instant(nanoseconds: 1)
            ).replica
            _ = replica.step(.tick, at: Instant(nanoseconds: 2))
            #expect(replica.snapshotIndex == snapshotIndex)
        }
    }
}
