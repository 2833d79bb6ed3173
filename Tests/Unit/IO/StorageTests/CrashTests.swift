// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Foundation
import LongProofs
import Raft
import ReplicatedState
import Testing

@testable import Storage

/// A process is killed while it writes, 18 times `PRODHA_ROUNDS`. Every write that was reported durable must survive.
/// This cannot show that syncs happen, because the system still writes out a killed process's data.
@Suite struct CrashTests {
    @Test(arguments: [1, 2, 3] as [UInt64])
    func acknowledgedWritesSurviveAKill(seed: UInt64) async throws {
        let place = try Place()
        var random = SplitMix64(seed: seed)
        var acknowledged: UInt64 = 0
        for round in 0..<6 * rounds {
            let lifetime = UInt32.random(in: 1_000...120_000, using: &random)
            await #expect(processExitsWith: .signal(SIGKILL)) {
                [place = place.path as String, lifetime = lifetime as UInt32] in
                try CrashTests.writeUntilKilled(place, microseconds: lifetime)
            }
            let told = FileManager.default.contents(atPath: place.path + "/acks") ?? Data()
            if told.count == 8 { acknowledged = told.reversed().reduce(0) { $0 << 8 | UInt64($1) } }
            let found = try Model(try place.open())
            try #require(found == Self.model(after: found.state.grant.inNanoseconds), "seed \(seed), round \(round)")
            try #require(found.state.grant.inNanoseconds >= acknowledged, "seed \(seed), round \(round)")
        }
        #expect(acknowledged > 0)
    }

    /// The `number`th write, counted from 1: appends, overwrites and snapshots by turns.
    private static func write(_ number: Int64, after model: Model) -> StoreWrite {
        var random = SplitMix64(seed: UInt64(number))
        // Compact the log regularly, so that its model stays quick to build.
        if number % 50 == 0 {
            let drop = model.base + (model.lastIndex - model.base) / 2
            let term = model.log.first { $0.index == drop }?.term ?? model.baseTerm
            var hardState = model.state
            hardState.grant = .nanoseconds(number)
            hardState.commit = max(hardState.commit, drop)
            return .persist(
                Persist(hardState, snapshot: Snapshot(index: drop, term: term, state: random.bytes(0...100))))
        }
        var hardState = model.state
        hardState.grant = .nanoseconds(number)
        hardState.term = UInt64(number)
        let first = max(model.base + 1, model.lastIndex - min(model.lastIndex, random.next() % 3))
        return .persist(Persist(hardState, entries(first...first + 4, term: UInt64(number), bytes: 700)))
    }

    private static func model(after number: Int64) -> Model {
        var model = Model()
        for number in stride(from: 1, through: number, by: 1) { model.apply(write(number, after: model)) }
        return model
    }

    private static func writeUntilKilled(_ place: String, microseconds: UInt32) throws {
        let store = try Store(directory: try DataDirectory(path: place + "/data"), shape: .three)
        let file = open(place + "/acks", O_RDWR | O_CREAT, 0o600)
        Thread.detachNewThread {
            usleep(microseconds)
            kill(getpid(), SIGKILL)
        }
        var model = try Model(store)
        while true {
            let next = Self.write(model.state.grant.inNanoseconds + 1, after: model)
            try store.write([next])
            model.apply(next)
            var number = UInt64(model.state.grant.inNanoseconds).littleEndian
            pwrite(file, &number, 8, 0)
            if number % 20 == 0 { try store.tidy() }
        }
    }
}

/// Damaged files yield an error or data that was written, and nothing else.
@Suite(.longProof) struct DamageTests {
    enum Damage: CaseIterable {
        case flippedBits, garbage, zeros, truncation, swappedPages
    }

    /// Writes a random history to a new store, and returns every state that the store had.
    private static func history(_ place: Place, _ random: inout SplitMix64) throws -> [Model] {
        var models = [Model()]
        let store = try place.open()
        try store.database.execute("PRAGMA synchronous=OFF")
        for step in 0..<60 {
            var model = models[models.count - 1]
            let write = model.randomWrite(&random)
            model.apply(write)
            try store.write([write])
            models.append(model)
            if step == 30 { try store.database.checkpoint() }
        }
        return models
    }

    private static func harm(_ path: String, _ damage: Damage, _ random: inout SplitMix64) throws {
        var bytes = [UInt8](try Data(contentsOf: URL(fileURLWithPath: path)))
        let at = Int.random(in: 0..<bytes.count, using: &random)
        let length = min(bytes.count - at, Int.random(in: 1...8192, using: &random))
        switch damage {
        case .flippedBits: bytes[at] ^= 1 << UInt8.random(in: 0..<8, using: &random)
        case .garbage: bytes.replaceSubrange(at..<at + length, with: random.bytes(length...length))
        case .zeros: bytes.replaceSubrange(at..<at + length, with: [UInt8](repeating: 0, count: length))
        case .truncation: bytes.removeLast(bytes.count - at)
        case .swappedPages:
            let pages = bytes.count / 4096
            try #require(pages > 2, "\(path) has no two pages to swap")
            let first = Int.random(in: 1..<pages, using: &random)
            var second = first
            while second == first { second = Int.random(in: 1..<pages, using: &random) }
            let (a, b) = (first * 4096, second * 4096)
            let kept = Array(bytes[a..<a + 4096])
            bytes.replaceSubrange(a..<a + 4096, with: bytes[b..<b + 4096])
            bytes.replaceSubrange(b..<b + 4096, with: kept)
        }
        try Data(bytes).write(to: URL(fileURLWithPath: path))
    }

    @Test(arguments: Damage.allCases, 1...40 as ClosedRange<UInt64>)
    func aDamagedDatabaseIsNeverSilentlyWrong(damage: Damage, seed: UInt64) throws {
        var random = SplitMix64(seed: seed)
        let place = try Place()
        let models = try Self.history(place, &random)
        // The database has all the data by now. Remove the write-ahead log, which would hide the damage.
        try FileManager.default.removeItem(atPath: place.log)
        try Self.harm(place.database, damage, &random)
        // SQLite takes a file of at most one byte for a new database. No other damage may yield an empty store.
        let expected = Place.size(place.database) <= 1 ? Model() : models[models.count - 1]
        do {
            let found = try Model(try place.open())
            #expect(found == expected, "seed \(seed)")
        } catch let error as StoreError {
            #expect(!error.description.isEmpty)
        }
    }

    /// SQLite treats a damaged frame as the end of its log. Parts of the result may then be older, but each part was
    /// written, and together they form a valid log.
    @Test(arguments: Damage.allCases, 1...40 as ClosedRange<UInt64>)
    func aDamagedLogGivesOnlyWhatWasWritten(damage: Damage, seed: UInt64) throws {
        var random = SplitMix64(seed: seed)
        let place = try Place()
        let models = try Self.history(place, &random)
        try Self.harm(place.log, damage, &random)
        do {
            let found = try Model(try place.open())
            let known = Set(models.flatMap(\.log))
            #expect(found.log.allSatisfy { known.contains($0) }, "seed \(seed)")
            #expect(models.contains { $0.state == found.state && $0.flag == found.flag }, "seed \(seed)")
            #expect(models.contains { $0.snapshot == found.snapshot }, "seed \(seed)")
            #expect(models.contains { $0.base == found.base && $0.baseTerm == found.baseTerm }, "seed \(seed)")
        } catch let error as StoreError {
            #expect(!error.description.isEmpty)
        }
    }

    @Test(arguments: [0, 1, 99, 4096, 4097, 20_000])
    func aShortenedDatabaseIsRefused(length: Int) throws {
        let place = try Place()
        try place.open().write([.persist(Persist(state(term: 1), entries(1...500, bytes: 1000)))])
        let file = try #require(FileHandle(forUpdatingAtPath: place.database))
        try file.truncate(atOffset: UInt64(length))
        try file.close()
        if length > 1 { try FileManager.default.removeItem(atPath: place.log) }
        #expect { try Model(try place.open()) } throws: { if case StoreError.damaged = $0 { true } else { false } }
    }

    @Test func anotherProgramsDatabaseIsRefused() throws {
        let place = try Place()
        _ = try DataDirectory(path: place.data)
        try Database(path: place.database).execute("CREATE TABLE entry (id INTEGER)")
        #expect { try place.open() } throws: { if case StoreError.damaged = $0 { true } else { false } }
    }

    @Test(arguments: [
        "UPDATE entry SET term = 2 WHERE i = 3", "UPDATE entry SET kind = 3 WHERE i = 2",
        "UPDATE entry SET height = 5 WHERE i = 2", "UPDATE entry SET payload = zeroblob(20) WHERE i = 2",
        "UPDATE entry SET writes = 9 WHERE i = 3", "UPDATE entry SET commit_index = 2 WHERE i = 2",
        "DELETE FROM entry WHERE i = 2", "UPDATE peer SET vote = 2", "UPDATE peer SET votes_from = -1",
        "UPDATE peer SET promise_ns = 0, commit_index = 0", "DELETE FROM peer", "DELETE FROM shape",
        "UPDATE snapshot SET i = 2", "UPDATE snapshot SET state = zeroblob(2)", "DELETE FROM snapshot",
    ])
    func tamperedDataIsReportedAsDamage(change: String) throws {
        let place = try Place()
        do {
            let store = try place.open()
            try store.write([
                .persist(Persist(state(term: 2, commit: 3), entries(1...3))),
                .keep(Snapshot(index: 3, term: 1, state: [1, 2]), dropThrough: 1, droppedTerm: 1),
            ])
            try store.database.execute(change)
        }
        #expect { try Model(try place.open()) } throws: { if case StoreError.damaged = $0 { true } else { false } }
    }
}
