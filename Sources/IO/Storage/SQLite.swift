// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CSQLite
import Glibc

/// A connection to an SQLite database. Only one thread at a time may use it.
final class Database {
    let path: String
    private var handle: OpaquePointer?
    private var statements: [Statement] = []
    /// Pages in the write-ahead log after the last commit.
    private(set) var logPages = 0
    /// After this error the state of the disk is unknown, so nothing more is written.
    private var fatalFailure: StoreError?
    private var begin, commit: Statement?

    /// - Parameter vfs: the name of a registered VFS; nil for the system's files.
    init(path: String, vfs: String? = nil) throws(StoreError) {
        self.path = path
        // SQLite takes a file of at most one byte for a new database, and would delete its log.
        if let log = try File(path + "-wal", vfs: vfs, writable: true) {
            guard let database = try File(path, vfs: vfs, writable: false), try database.size() > 1 else {
                throw .damaged(path: path, reason: "it is empty or missing, but \(path)-wal is not")
            }
            // A killed process may have left data in the system's cache that is not on the disk yet.
            try log.rewrite()
            // SQLite deletes the journal of a new database, but not durably. If it came back, it would undo everything.
            try File.delete(path + "-journal", vfs: vfs)
        }
        let flags = SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_EXRESCODE
        guard sqlite3_open_v2(path, &handle, flags, vfs) == SQLITE_OK else {
            let reason = handle.map { String(cString: sqlite3_errmsg($0)) } ?? "out of memory"
            throw .cannotOpen(path: path, reason: reason)
        }
        var keep: CInt = 1
        sqlite3_file_control(handle, nil, SQLITE_FCNTL_PERSIST_WAL, &keep)
    }

    /// Opens the files of a stopped peer so that none is changed or created. The caller holds the directory's lock, and sets
    /// the locking mode `EXCLUSIVE`, in which SQLite indexes the write-ahead log in memory.
    init(reading path: String) throws(StoreError) {
        self.path = path
        guard access(path, R_OK) == 0 else { throw .fromErrno(path) }
        let hasLog: Bool = try File(path + "-wal", vfs: nil, writable: false) != nil
        // SQLite would delete the log of such a file.
        if hasLog, try File(path, vfs: nil, writable: false)?.size() ?? 0 <= 1 {
            throw .damaged(path: path, reason: "it is empty or missing, but \(path)-wal is not")
        }
        // `immutable` ignores the log, and so creates none. `unix-none` takes no lock, which a read-only file would refuse.
        let escaped: String = path.utf8.map { "%" + ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
        let uri: String = "file:\(escaped)?" + (hasLog ? "vfs=unix-none" : "immutable=1")
        let flags: CInt = SQLITE_OPEN_READONLY | SQLITE_OPEN_URI | SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_EXRESCODE
        guard sqlite3_open_v2(uri, &handle, flags, nil) == SQLITE_OK else {
            let reason: String = handle.map { String(cString: sqlite3_errmsg($0)) } ?? "out of memory"
            throw .cannotOpen(path: path, reason: reason)
        }
        csqlite_close_without_checkpoint(handle)
    }

    deinit {
        // Closing a database makes a checkpoint with a sync. A failed sync must not be repeated.
        if fatalFailure != nil { csqlite_close_without_checkpoint(handle) }
        for statement in statements { statement.finalize() }
        sqlite3_close_v2(handle)
    }

    func execute(_ sql: String) throws(StoreError) {
        guard sqlite3_exec(handle, sql, nil, nil, nil) == SQLITE_OK else { throw failure(sql) }
    }

    /// The statement stays valid as long as the connection.
    func prepare(_ sql: String) throws(StoreError) -> Statement {
        let statement = try compile(sql, SQLITE_PREPARE_PERSISTENT)
        statements.append(statement)
        return statement
    }

    /// Runs a statement once, and calls `body` for each row until it returns false.
    func query(_ sql: String, _ body: (Row) throws(StoreError) -> Bool) throws(StoreError) {
        let statement = try compile(sql, 0)
        defer { statement.finalize() }
        try statement.query([], body)
    }

    /// Runs a statement once, and converts its first row. Nil if there is none.
    func firstRow<Value>(_ sql: String, _ convert: (Row) throws(StoreError) -> Value?) throws(StoreError) -> Value? {
        var value: Value?
        try query(sql) { (row) throws(StoreError) in
            value = try convert(row)
            return false
        }
        return value
    }

    /// Reads the first bytes of a value, and no page of the rest. In SQL, even `substr` reads the whole value.
    /// - Returns: at most `limit` bytes, and the size of the whole value.
    func prefix(
        _ limit: Int, of column: String, in table: String, row: Int64
    ) throws(StoreError) -> (bytes: [UInt8], size: Int) {
        var blob: OpaquePointer?
        defer { sqlite3_blob_close(blob) }
        var code = sqlite3_blob_open(handle, "main", table, column, row, 0, &blob)
        if code == SQLITE_OK {
            let size = Int(sqlite3_blob_bytes(blob))
            let count = min(limit, size)
            let bytes = [UInt8](unsafeUninitializedCapacity: count) { buffer, filled in
                if count > 0 { code = sqlite3_blob_read(blob, buffer.baseAddress, CInt(count), 0) }
                filled = code == SQLITE_OK ? count : 0
            }
            if code == SQLITE_OK { return (bytes, size) }
        }
        // The row is missing, or its value is no blob.
        if code == SQLITE_ERROR { throw .damaged(path: path, reason: String(cString: sqlite3_errmsg(handle))) }
        throw failure("reading \(column) of \(table) \(row)")
    }

    private func compile(_ sql: String, _ flags: CInt) throws(StoreError) -> Statement {
        var pointer: OpaquePointer?
        let code = sqlite3_prepare_v3(handle, sql, -1, CUnsignedInt(flags), &pointer, nil)
        guard code == SQLITE_OK else {
            // The SQL is correct, so the tables are not those of this program.
            if code == SQLITE_ERROR { throw .damaged(path: path, reason: String(cString: sqlite3_errmsg(handle))) }
            throw failure(sql)
        }
        return Statement(pointer, sql: sql, of: self)
    }

    /// Runs `body` as one durable transaction. On an error, it has no effect.
    func transaction(_ body: () throws(StoreError) -> Void) throws(StoreError) {
        if let fatalFailure { throw fatalFailure }
        if begin == nil { begin = try prepare("BEGIN IMMEDIATE") }
        if commit == nil { commit = try prepare("COMMIT") }
        try begin?.run([])
        do throws(StoreError) {
            try body()
            guard let log = openFile(SQLITE_FCNTL_JOURNAL_POINTER) else {
                throw StoreError.failed(operation: "COMMIT", reason: "there is no write-ahead log")
            }
            try JoinedWrites.during({ () throws(StoreError) in try commit?.run([]) }, to: log)
        } catch {
            // Fails if SQLite has rolled back by itself.
            sqlite3_exec(handle, "ROLLBACK", nil, nil, nil)
            throw error
        }
    }

    /// Keeps `logPages` up to date. The hook also replaces SQLite's automatic checkpoints.
    func watchLog() {
        sqlite3_wal_hook(
            handle,
            { context, _, _, pages in
                if let context { Unmanaged<Database>.fromOpaque(context).takeUnretainedValue().logPages = Int(pages) }
                return SQLITE_OK
            }, Unmanaged.passUnretained(self).toOpaque())
    }

    /// Copies the write-ahead log into the database. The next write starts the log from its beginning.
    func checkpoint() throws(StoreError) {
        if let fatalFailure { throw fatalFailure }
        let code = sqlite3_wal_checkpoint_v2(handle, nil, SQLITE_CHECKPOINT_PASSIVE, nil, nil)
        guard code == SQLITE_OK else { throw failure("checkpoint", writing: SQLITE_FCNTL_FILE_POINTER) }
        logPages = 0
    }

    /// Translates SQLite's last error. Except in checkpoints, all writes go to the write-ahead log, SQLite's "journal".
    func failure(_ operation: String, writing file: CInt = SQLITE_FCNTL_JOURNAL_POINTER) -> StoreError {
        let reason = String(cString: sqlite3_errmsg(handle))
        let code = sqlite3_extended_errcode(handle)
        switch code & 0xFF {
        case SQLITE_FULL: return .full(path: path)
        case SQLITE_CORRUPT, SQLITE_NOTADB: return .damaged(path: path, reason: reason)
        case SQLITE_CANTOPEN, SQLITE_PERM, SQLITE_READONLY, SQLITE_AUTH: return .cannotOpen(path: path, reason: reason)
        case SQLITE_BUSY: return .inUse(directory: path)
        default:
            let number = lastErrno(file)
            // SQLite does not treat an exhausted quota as a full disk. A failed sync is fatal, whatever its cause.
            if code == Self.failedWrite && (number == EDQUOT || number == ENOSPC) { return .full(path: path) }
            let error = StoreError.failed(operation: operation, reason: "\(reason) (SQLite \(code), errno \(number))")
            fatalFailure = error
            return error
        }
    }

    /// SQLITE_IOERR_WRITE, a macro that Swift does not see.
    private static let failedWrite = SQLITE_IOERR | 3 << 8

    private func openFile(_ which: CInt) -> UnsafeMutablePointer<sqlite3_file>? {
        var found: UnsafeMutablePointer<sqlite3_file>?
        sqlite3_file_control(handle, nil, which, &found)
        return found?.pointee.pMethods == nil ? nil : found
    }

    /// The errno of the call that last failed on the database's file or the write-ahead log.
    private func lastErrno(_ file: CInt) -> CInt {
        let found = openFile(file)
        var number: CInt = 0
        _ = found?.pointee.pMethods?.pointee.xFileControl?(found, SQLITE_FCNTL_LAST_ERRNO, &number)
        return number
    }
}

/// A prepared statement.
final class Statement {
    private let pointer: OpaquePointer?
    private let sql: String
    private unowned let database: Database

    fileprivate init(_ pointer: OpaquePointer?, sql: String, of database: Database) {
        self.pointer = pointer
        self.sql = sql
        self.database = database
    }

    fileprivate func finalize() { sqlite3_finalize(pointer) }

    /// - Parameter blob: bound to the parameter that follows `values`.
    func run(_ values: [Int64?], blob: [UInt8]? = nil) throws(StoreError) {
        defer {
            sqlite3_reset(pointer)
            sqlite3_clear_bindings(pointer)
        }
        try bind(values)
        let code: CInt
        if let blob {
            code = blob.withUnsafeBytes { bytes in
                let at = CInt(values.count + 1)
                // The bytes stay in place until the statement has run. An empty array has no address.
                let bound =
                    bytes.isEmpty
                    ? sqlite3_bind_zeroblob(pointer, at, 0)
                    : sqlite3_bind_blob64(pointer, at, bytes.baseAddress, sqlite3_uint64(bytes.count), nil)
                return bound == SQLITE_OK ? sqlite3_step(pointer) : bound
            }
        } else {
            code = sqlite3_step(pointer)
        }
        guard code == SQLITE_DONE else { throw database.failure(sql) }
    }

    /// Calls `body` for each row until it returns false.
    func query(_ values: [Int64?], _ body: (Row) throws(StoreError) -> Bool) throws(StoreError) {
        defer {
            sqlite3_reset(pointer)
            sqlite3_clear_bindings(pointer)
        }
        try bind(values)
        while true {
            switch sqlite3_step(pointer) {
            case SQLITE_DONE: return
            case SQLITE_ROW: if try !body(Row(pointer: pointer)) { return }
            default: throw database.failure(sql)
            }
        }
    }

    private func bind(_ values: [Int64?]) throws(StoreError) {
        for (at, value) in values.enumerated() {
            let at = CInt(at + 1)
            let code = value.map { sqlite3_bind_int64(pointer, at, $0) } ?? sqlite3_bind_null(pointer, at)
            guard code == SQLITE_OK else { throw database.failure(sql) }
        }
    }
}

/// The current row of a query, columns counted from 0.
struct Row {
    fileprivate let pointer: OpaquePointer?

    /// An unsigned number, which was written by `Int64(bitPattern:)`.
    func number(_ column: CInt) -> UInt64 { UInt64(bitPattern: sqlite3_column_int64(pointer, column)) }

    func signed(_ column: CInt) -> Int64? {
        sqlite3_column_type(pointer, column) == SQLITE_NULL ? nil : sqlite3_column_int64(pointer, column)
    }

    func text(_ column: CInt) -> String { sqlite3_column_text(pointer, column).map { String(cString: $0) } ?? "" }

    func blob(_ column: CInt) -> [UInt8] {
        guard let bytes = sqlite3_column_blob(pointer, column) else { return [] }
        return [UInt8](UnsafeRawBufferPointer(start: bytes, count: Int(sqlite3_column_bytes(pointer, column))))
    }

    /// The checksum of these columns, all of them numbers.
    func checksum(_ columns: Range<CInt>) -> Int64 { Checksum.of(columns.map(signed)) }
}
