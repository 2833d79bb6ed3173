// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Glibc
import POSIX

/// The directory of one peer's data. Only one process at a time can use it.
public final class DataDirectory {
    public let path: String
    /// Nil for a reader of a directory that no peer has used, such as `former`.
    private let lock: CInt?

    public var databasePath: String { path + "/prodha.db" }

    /// Creates the directory if necessary, and locks it as long as this object exists.
    public init(path: String) throws(StoreError) {
        try Self.make(path)
        let file = path + "/lock"
        let descriptor = open(file, O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw .fromErrno(file) }
        guard flock(descriptor, LOCK_EX | LOCK_NB) == 0 else {
            let error: StoreError = errno == EWOULDBLOCK ? .inUse(directory: path) : .fromErrno(file)
            close(descriptor)
            throw error
        }
        self.path = path
        // Last, because `deinit` also runs when an init throws after all properties are set.
        lock = descriptor
    }

    /// Keeps a peer from starting as long as this object exists, and creates nothing.
    init(reading path: String) throws(StoreError) {
        let descriptor: CInt = open(path + "/lock", O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 || errno == ENOENT else { throw .fromErrno(path + "/lock") }
        if descriptor >= 0, flock(descriptor, LOCK_SH | LOCK_NB) != 0 {
            close(descriptor)
            throw .inUse(directory: path)
        }
        self.path = path
        lock = descriptor >= 0 ? descriptor : nil
    }

    deinit {
        guard let lock else { return }
        // A child process shares the lock until it calls exec.
        flock(lock, LOCK_UN)
        close(lock)
    }

    /// Makes the absolute path `link` lead to this directory, unless something is there already.
    public func link(from link: String) throws(StoreError) {
        let parent: String = link.parentFolder
        try Self.make(parent)
        guard symlink(path, link) == 0 || errno == EEXIST else { throw .fromErrno(link) }
        do { try syncFolder(parent) } catch { throw .cannotOpen(path: parent, reason: "\(error)") }
    }

    private static func make(_ path: String) throws(StoreError) {
        guard !path.isEmpty else { throw .cannotOpen(path: path, reason: "the path is empty") }
        var made = path.hasPrefix("/") ? "" : "."
        for part in path.split(separator: "/") {
            let parent = made.isEmpty ? "/" : made
            made += "/" + part
            if mkdir(made, 0o750) == 0 {
                // SQLite syncs only the directory of its own files.
                do { try syncFolder(parent) } catch { throw .cannotOpen(path: parent, reason: "\(error)") }
            } else if errno != EEXIST {
                throw .fromErrno(path)
            }
        }
    }
}
