// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Glibc
import POSIX

/// A temporary copy of one peer's files, because SQLite writes to a database even if it only reads it.
struct StoreCopy {
    private let directory: String

    var databasePath: String { directory + "/prodha.db" }

    /// No process may use the files meanwhile, or the copies would not fit together.
    init(of source: String) throws(StoreError) {
        let lock = open(source + "/lock", O_RDONLY | O_CLOEXEC)
        guard lock >= 0 || errno == ENOENT else { throw .fromErrno(source + "/lock") }
        defer { if lock >= 0 { close(lock) } }
        if lock >= 0, flock(lock, LOCK_SH | LOCK_NB) != 0 { throw .inUse(directory: source) }
        let place = getenv("TMPDIR").map { String(cString: $0) } ?? "/tmp"
        var template = Array("\(place)/prodha-log-XXXXXX".utf8CString)
        guard mkdtemp(&template) != nil else { throw .fromErrno(place) }
        directory = String(decoding: template.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)
        do {
            try Self.copy(source + "/prodha.db", to: databasePath, mustExist: true)
            try Self.copy(source + "/prodha.db-wal", to: databasePath + "-wal", mustExist: false)
        } catch {
            remove()
            throw error
        }
    }

    func remove() {
        for name in ["/prodha.db", "/prodha.db-wal", "/prodha.db-journal"] { unlink(directory + name) }
        rmdir(directory)
    }

    private static func copy(_ source: String, to target: String, mustExist: Bool) throws(StoreError) {
        let from = open(source, O_RDONLY | O_CLOEXEC)
        if from < 0, errno == ENOENT, !mustExist { return }
        guard from >= 0 else { throw .fromErrno(source) }
        defer { close(from) }
        let to = open(target, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard to >= 0 else { throw .fromErrno(target) }
        defer { close(to) }
        while true {
            let count = sendfile(to, from, nil, 1 << 20)
            if count == 0 { return }
            if count > 0 || errno == EINTR { continue }
            if errno == ENOSPC || errno == EDQUOT { throw .full(path: target) }
            throw .failed(operation: "copying \(source)", reason: errorText())
        }
    }
}
