// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CSQLite
import Glibc

/// Direct access to a database's file, through the VFS that SQLite uses.
final class File {
    /// SQLite's unix VFS takes less than 128 KiB at a time.
    static let pieceBytes = 64 << 10

    private let path: String
    private let file: UnsafeMutablePointer<sqlite3_file>

    /// - Parameter vfs: the name of a registered VFS; nil for the system's files.
    /// - Returns: nil if the file is missing or empty.
    init?(_ path: String, vfs: String?, writable: Bool) throws(StoreError) {
        let mode = writable ? SQLITE_OPEN_READWRITE : SQLITE_OPEN_READONLY
        guard let system = sqlite3_vfs_find(vfs) else { throw .cannotOpen(path: path, reason: "there is no such VFS") }
        // Opened as a log: closing a database's file would release the locks of other connections.
        let memory = UnsafeMutableRawPointer.allocate(byteCount: Int(system.pointee.szOsFile), alignment: 16)
        let file = memory.initializeMemory(as: sqlite3_file.self, to: sqlite3_file())
        var opened: CInt = 0
        let code = system.pointee.xOpen?(system, path, file, mode | SQLITE_OPEN_WAL, &opened) ?? SQLITE_MISUSE
        guard code == SQLITE_OK else {
            memory.deallocate()
            var exists: CInt = 0
            let known = system.pointee.xAccess?(system, path, SQLITE_ACCESS_EXISTS, &exists)
            if known == SQLITE_OK && exists == 0 { return nil }
            throw .cannotOpen(path: path, reason: String(cString: sqlite3_errstr(code)))
        }
        self.path = path
        self.file = file
        // From here on, `deinit` closes the file. SQLite opens a file for reading if it may not be written.
        guard opened & mode != 0 else { throw .cannotOpen(path: path, reason: "it may not be written") }
        if try size() == 0 { return nil }
    }

    deinit {
        _ = file.pointee.pMethods.pointee.xClose?(file)
        UnsafeMutableRawPointer(file).deallocate()
    }

    /// In bytes.
    func size() throws(StoreError) -> Int {
        var size: sqlite3_int64 = 0
        try check(file.pointee.pMethods.pointee.xFileSize?(file, &size), "looking at the size of")
        return Int(size)
    }

    /// Makes the present content durable by writing it again. A sync alone is not enough: after a failed sync, the
    /// kernel may consider pages clean that never reached the disk.
    func rewrite() throws(StoreError) {
        let size = try size()
        let pieceBytes = Self.pieceBytes
        let piece = UnsafeMutableRawPointer.allocate(byteCount: min(size, pieceBytes), alignment: 16)
        defer { piece.deallocate() }
        for at in stride(from: 0, to: size, by: pieceBytes) {
            let count = CInt(min(size - at, pieceBytes))
            try check(file.pointee.pMethods.pointee.xRead?(file, piece, count, sqlite3_int64(at)), "reading")
            try check(file.pointee.pMethods.pointee.xWrite?(file, piece, count, sqlite3_int64(at)), "writing")
        }
        if size > 0 { try check(file.pointee.pMethods.pointee.xSync?(file, SQLITE_SYNC_NORMAL), "syncing") }
    }

    /// Deletes a file durably, if it exists.
    static func delete(_ path: String, vfs: String?) throws(StoreError) {
        guard let system = sqlite3_vfs_find(vfs) else { return }
        var exists: CInt = 0
        guard system.pointee.xAccess?(system, path, SQLITE_ACCESS_EXISTS, &exists) == SQLITE_OK, exists != 0 else {
            return
        }
        let code = system.pointee.xDelete?(system, path, 1) ?? SQLITE_MISUSE
        guard code == SQLITE_OK else {
            throw .failed(operation: "deleting \(path)", reason: String(cString: sqlite3_errstr(code)))
        }
    }

    private func check(_ code: CInt?, _ operation: String) throws(StoreError) {
        let code = code ?? SQLITE_MISUSE
        if code == SQLITE_OK { return }
        var number: CInt = 0
        _ = file.pointee.pMethods.pointee.xFileControl?(file, SQLITE_FCNTL_LAST_ERRNO, &number)
        // Nothing has been read from it yet, so the next start may repeat a sync that failed for lack of room.
        if code == SQLITE_FULL || number == ENOSPC || number == EDQUOT { throw .full(path: path) }
        let reason = "\(String(cString: sqlite3_errstr(code))) (SQLite \(code), errno \(number))"
        throw .failed(operation: "\(operation) \(path)", reason: reason)
    }
}
