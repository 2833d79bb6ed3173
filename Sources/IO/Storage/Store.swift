// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import ReplicatedState

/// The part of the configuration that an edit of the file cannot change once a group has run.
public struct GroupShape: Hashable, Sendable {
    public var id: PeerID
    public var peers: [PeerID]
    public var quorum: Int

    public init(id: PeerID, peers: [PeerID], quorum: Int) {
        self.id = id
        self.peers = peers.sorted()
        self.quorum = quorum
    }
}

/// How much of each payload a reader of the log needs.
public enum EntryDetail: Sendable {
    case noPayload
    /// Of a block, at least the whole header; of any other entry, everything. What is cut is not checked for damage.
    case header
    case whole
}

/// An entry with as much of its payload as was asked for, and the size of all of it.
public struct EntryOutline: Sendable {
    public var entry: Entry
    public var size: Int
    public var height: UInt32?
}

/// The durable data of one peer. Used from one thread at a time.
public final class Store {
    /// The sizes of the write-ahead log, in pages, at which a checkpoint is made: when idle, and at the latest before a
    /// write. These checkpoints take about 5 and 25 ms (Documentation/internals/architecture.md).
    private static let idleCheckpoint = 250
    private static let urgentCheckpoint = 1_000
    /// Each write deletes at most this many more entries and bytes than it adds, so that compaction is incremental.
    private static let droppedAtOnce = 256
    private static let droppedBytesAtOnce = 1 << 20

    /// Locked while the store is open; nil for a store on its own VFS.
    private let directory: DataDirectory?
    let database: Database
    private let format: Int
    private let insert, truncate, drop, droppable, setPeer, setSnapshot: Statement
    /// Nil until they are needed, because their tables may not exist.
    private var setRefusals, setWatermarks: Statement?
    let selectOldestFirst, selectNewestFirst: Statement
    var peer: PeerRow
    /// The oldest entry in the table. Entries up to the base are no longer part of the log.
    private var oldest: LogIndex
    private(set) var newest: LogIndex
    /// After a checkpoint that found the disk full, the next one is due at this many pages.
    private var postponedCheckpoint = 0
    private var wasFull = false
    /// Set if the configured members differ from those that the group began with. `Recovery` decides if that matters.
    let changedShape: StoreError?

    /// Opens or creates the data in `directory`.
    /// - Parameter format: differs from this version's only in tests of upgrades.
    public convenience init(
        directory: DataDirectory, shape: GroupShape, format: Int = Store.currentFormat
    ) throws(StoreError) {
        try self.init(try Database(path: directory.databasePath), directory, shape, format: format)
    }

    /// For tests: opens or creates the data on a registered VFS of SQLite, without a lock.
    package convenience init(path: String, vfs: String, shape: GroupShape) throws(StoreError) {
        try self.init(try Database(path: path, vfs: vfs), nil, shape)
    }

    /// Reads the data of a stopped peer in place, and changes nothing. Damage is reported when it is read.
    public convenience init(reading path: String) throws(StoreError) {
        let directory: DataDirectory = try DataDirectory(reading: path)
        try self.init(try Database(reading: directory.databasePath), directory, nil)
    }

    /// - Parameter shape: nil for a store that is only read.
    private init(
        _ database: Database, _ directory: DataDirectory?, _ shape: GroupShape?, format: Int = Store.currentFormat
    ) throws(StoreError) {
        self.directory = directory
        self.database = database
        self.format = format
        try database.execute(
            """
            PRAGMA page_size=4096; PRAGMA locking_mode=EXCLUSIVE; PRAGMA temp_store=MEMORY; PRAGMA cache_size=-1024;
            PRAGMA secure_delete=OFF;
            """)
        if let shape {
            try Self.prepareForWriting(database, format: format)
            peer = try PeerRow(database)
            changedShape = try Self.check(shape, database)
        } else {
            try Self.checkFormat(database, known: format)
            // The log may be sound although this row is damaged.
            peer = (try? PeerRow(database)) ?? PeerRow()
            changedShape = nil
        }
        (oldest, newest) = try database.entryBounds() ?? (peer.base.index + 1, peer.base.index)
        insert = try database.prepare("INSERT INTO entry VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10)")
        truncate = try database.prepare("DELETE FROM entry WHERE i >= ?1")
        drop = try database.prepare("DELETE FROM entry WHERE i <= ?1")
        droppable = try database.prepare("SELECT i, size FROM entry WHERE i <= ?1 ORDER BY i LIMIT ?2")
        let select = "SELECT \(Self.outlineColumns) FROM entry WHERE i BETWEEN ?1 AND ?2 ORDER BY i"
        selectOldestFirst = try database.prepare(select)
        selectNewestFirst = try database.prepare(select + " DESC")
        setPeer = try database.prepare(
            """
            UPDATE peer SET term = ?1, vote = ?2, promise_ns = ?3, votes_from = ?4, commit_index = ?5, base_index = ?6,
            base_term = ?7, flag = ?8, edit_flag = ?9, edit_epoch = ?10, writes = ?11, sum = ?12
            """)
        setSnapshot = try database.prepare("INSERT OR REPLACE INTO snapshot VALUES (1, ?1, ?2, ?3, ?4, ?5)")
        guard shape != nil else { return }
        database.watchLog()
        // The log may end with a part of a failed transaction. If the next one fails in the same place, the two parts
        // could form a complete transaction. After a checkpoint, the log starts from its beginning.
        try checkpoint(at: 0)
    }

    private static func prepareForWriting(_ database: Database, format: Int) throws(StoreError) {
        var mode = ""
        try database.query("PRAGMA journal_mode=WAL") { row in
            mode = row.text(0)
            return true
        }
        guard mode == "wal" else { throw .cannotOpen(path: database.path, reason: "it has no write-ahead log") }
        try database.execute(
            "PRAGMA synchronous=FULL; PRAGMA wal_autocheckpoint=0; PRAGMA journal_size_limit=-1;")
        try makeTables(database, format: format)
    }

    /// The last column is the checksum of those before it.
    static let outlineColumns = "i, term, kind, height, size, payload_sum, commit_index, writes, sum"

    /// Writes all of these in order, as one transaction with one sync. On an error, nothing is written.
    public func write(_ writes: [StoreWrite]) throws(StoreError) { try write(writes, isTest: false) }

    /// Writes and syncs one page, like a small commit, and changes no data.
    func testWrite() throws(StoreError) { try write([], isTest: true) }

    private func write(_ writes: [StoreWrite], isTest: Bool) throws(StoreError) {
        // On a full disk, the database may have room although the log cannot grow.
        try checkpoint(at: wasFull ? 1 : max(Self.urgentCheckpoint, postponedCheckpoint))
        let before = (peer, oldest, newest)
        do {
            try database.transaction { () throws(StoreError) in
                // SQLite skips an update that leaves a row as it is, but always writes its header.
                if isTest { try database.execute("PRAGMA user_version = \(format)") }
                var (added, addedBytes) = (0, 0)
                var last: HardState?
                for write in writes {
                    switch write {
                    case .persist(let persist):
                        try self.write(persist)
                        peer.state = persist.hardState
                        if !persist.entries.isEmpty { last = persist.hardState }
                        added += persist.entries.count
                        addedBytes += persist.entries.reduce(0) { $0 + $1.payload.count }
                    case .keep(let snapshot, let dropThrough, let term):
                        try save(snapshot)
                        if dropThrough > peer.base.index { peer.base = (dropThrough, term) }
                    case .flag(let record): peer.flag = record
                    case .watermarks(let watermarks): try save(watermarks)
                    case .commit(let index): peer.state.commit = max(peer.state.commit, index)
                    }
                }
                if !peer.isImplied(by: before.0, lastEntry: last) {
                    let values = peer.values
                    try setPeer.run(values + [Checksum.of(values)])
                }
                try dropSome(
                    atMost: added + Self.droppedAtOnce, bytes: addedBytes + Self.droppedBytesAtOnce)
            }
            wasFull = false
        } catch {
            (peer, oldest, newest) = before
            if case .full = error { wasFull = true }
            throw error
        }
    }

    private func write(_ persist: Persist) throws(StoreError) {
        if let snapshot = persist.snapshot {
            // `dropSome` deletes the entries below the snapshot.
            try cut(from: snapshot.index + 1)
            try save(snapshot)
            peer.base = (snapshot.index, snapshot.term)
        }
        if let first = persist.entries.first { try cut(from: first.index) }
        for entry in persist.entries {
            let values: [Int64?] = [
                Int64(bitPattern: entry.index), Int64(bitPattern: entry.term), Int64(entry.kind.rawValue),
                entry.blockHeight.map { Int64($0) }, Int64(entry.payload.count), Checksum.of(entry.payload),
                Int64(bitPattern: persist.hardState.commit), Int64(bitPattern: persist.hardState.writes),
            ]
            try insert.run(values + [Checksum.of(values)], blob: entry.payload)
            newest = entry.index
        }
    }

    private func cut(from first: LogIndex) throws(StoreError) {
        guard first <= newest else { return }
        try truncate.run([Int64(bitPattern: first)])
        newest = first - 1
    }

    /// In format 4, the queue's refusals have a table of their own.
    private func save(_ snapshot: Snapshot) throws(StoreError) {
        func save(_ part: [UInt8], by statement: Statement) throws(StoreError) {
            let values: [Int64?] = [
                Int64(bitPattern: snapshot.index), Int64(bitPattern: snapshot.term), Checksum.of(part),
            ]
            try statement.run(values + [Checksum.of(values)], blob: part)
        }
        let (refusals, rest) = snapshot.splittingOffRefusals()
        try save(rest.state, by: setSnapshot)
        guard !refusals.isEmpty else { return }
        try database.execute("CREATE TABLE IF NOT EXISTS refusals (\(Self.snapshotColumns))")
        if setRefusals == nil {
            setRefusals = try database.prepare("INSERT OR REPLACE INTO refusals VALUES (1, ?1, ?2, ?3, ?4, ?5)")
        }
        if let setRefusals { try save(refusals, by: setRefusals) }
    }

    private func save(_ watermarks: StoredWatermarks) throws(StoreError) {
        try database.execute("CREATE TABLE IF NOT EXISTS watermarks (\(Self.watermarkColumns))")
        if setWatermarks == nil {
            setWatermarks = try database.prepare("INSERT OR REPLACE INTO watermarks VALUES (1, ?1, ?2)")
        }
        let bytes: [UInt8] = watermarks.encoded()
        try setWatermarks?.run([Checksum.of(bytes)], blob: bytes)
    }

    /// Deletes some of the entries that are no longer part of the log.
    private func dropSome(atMost limit: Int, bytes: Int) throws(StoreError) {
        guard oldest <= peer.base.index else { return }
        var through = peer.base.index
        var (count, size) = (0, 0)
        try droppable.query([Int64(bitPattern: peer.base.index), Int64(limit)]) { row in
            count += 1
            size += Int(clamping: row.number(1))
            guard count < limit, size < bytes else {
                through = row.number(0)
                return false
            }
            return true
        }
        try drop.run([Int64(bitPattern: through)])
        oldest = through + 1
    }

    /// Makes a checkpoint if one is due. To be called in idle moments.
    public func tidy() throws(StoreError) { try checkpoint(at: max(Self.idleCheckpoint, postponedCheckpoint)) }

    var isTidy: Bool { database.logPages < max(Self.idleCheckpoint, postponedCheckpoint) }

    /// Copies the write-ahead log into the database if it has at least this many pages. If the disk is full, everything
    /// is still in the log, which grows until a write finds no room either.
    private func checkpoint(at pages: Int) throws(StoreError) {
        guard database.logPages >= pages else { return }
        do {
            try database.checkpoint()
            postponedCheckpoint = 0
        } catch {
            guard case .full = error else { throw error }
            postponedCheckpoint = database.logPages + Self.urgentCheckpoint
        }
    }
}
