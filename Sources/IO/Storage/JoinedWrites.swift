// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CSQLite

/// Joins the consecutive writes with which SQLite commits a transaction to its write-ahead log. It makes two for each page,
/// and for a large block those take longer than the sync. The bytes, their order and the errors stay the same.
final class JoinedWrites {
    private typealias Handle = UnsafeMutablePointer<sqlite3_file>

    /// The file's methods during a commit. They stand first, so that the file leads to this object.
    private struct Table {
        var methods: sqlite3_io_methods
        let owner: Unmanaged<JoinedWrites>
    }

    private let file: Handle
    private let original: UnsafePointer<sqlite3_io_methods>
    private var bytes: [UInt8] = []
    private var offset: sqlite3_int64 = 0

    private init(_ file: Handle) { (self.file, original) = (file, file.pointee.pMethods) }

    /// If `commit` fails, the bytes that still wait are dropped.
    static func during(_ commit: () throws(StoreError) -> Void, to log: UnsafeMutablePointer<sqlite3_file>)
        throws(StoreError)
    {
        let writes = JoinedWrites(log)
        var table = Table(methods: writes.original.pointee, owner: .passRetained(writes))
        defer { table.owner.release() }
        table.methods.xWrite = { JoinedWrites.of($0).write(UnsafeRawBufferPointer(start: $1, count: Int($2)), at: $3) }
        table.methods.xSync = { file, flags in JoinedWrites.of(file).end { $0.xSync(file, flags) } }
        table.methods.xRead = { file, to, count, at in JoinedWrites.of(file).end { $0.xRead(file, to, count, at) } }
        table.methods.xTruncate = { file, size in JoinedWrites.of(file).end { $0.xTruncate(file, size) } }
        table.methods.xFileSize = { file, size in JoinedWrites.of(file).end { $0.xFileSize(file, size) } }
        try withUnsafePointer(to: table) { (table) throws(StoreError) in
            log.pointee.pMethods = UnsafeRawPointer(table).assumingMemoryBound(to: sqlite3_io_methods.self)
            defer { log.pointee.pMethods = writes.original }
            try commit()
        }
        // Bytes are left only if syncs are turned off.
        guard writes.flush() == SQLITE_OK else {
            throw .failed(operation: "COMMIT", reason: "the log cannot be written")
        }
    }

    private static func of(_ file: Handle?) -> JoinedWrites {
        guard let methods = file?.pointee.pMethods else { preconditionFailure("SQLite uses a closed file") }
        return UnsafeRawPointer(methods).assumingMemoryBound(to: Table.self).pointee.owner.takeUnretainedValue()
    }

    private func write(_ new: UnsafeRawBufferPointer, at start: sqlite3_int64) -> CInt {
        if start != offset + Int64(bytes.count) || bytes.count + new.count > File.pieceBytes {
            let code = flush()
            guard code == SQLITE_OK else { return code }
            offset = start
        }
        bytes.append(contentsOf: new)
        // The log's header has a sync of its own, which must not end the joining.
        return start == 0 ? flush() : SQLITE_OK
    }

    /// Any other call finds all bytes written, and what follows it is written at once.
    private func end(before call: (sqlite3_io_methods) -> CInt) -> CInt {
        if !bytes.isEmpty { file.pointee.pMethods = original }
        let code = flush()
        return code == SQLITE_OK ? call(original.pointee) : code
    }

    private func flush() -> CInt {
        defer { bytes.removeAll(keepingCapacity: true) }
        return bytes.isEmpty ? SQLITE_OK : original.pointee.xWrite(file, bytes, CInt(bytes.count), offset)
    }
}
