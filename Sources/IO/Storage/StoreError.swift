// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

// What a peer keeps on disk: one SQLite database with the log, the hard state and the last snapshot. One thread owns
// it, and each batch of writes takes one sync. Documentation/internals/architecture.md shows why it is SQLite, and
// Documentation/internals/lease.md has the rules for syncs.

import POSIX

public enum StoreError: Error, Hashable, Sendable, CustomStringConvertible {
    case inUse(directory: String)
    case cannotOpen(path: String, reason: String)
    /// The data belongs to another peer, or to a group with other members or another quorum.
    case otherGroup(path: String, what: String, stored: String, configured: String)
    /// Written by a newer version.
    case newerFormat(path: String, found: Int, known: Int)
    case damaged(path: String, reason: String)
    /// Nothing was written. A later attempt may succeed.
    case full(path: String)
    /// A read, write or sync failed. It is unknown what reached the disk, so the peer must stop.
    case failed(operation: String, reason: String)

    /// `cannotOpen`, for the system call that has just failed.
    static func fromErrno(_ path: String) -> StoreError {
        .cannotOpen(path: path, reason: errorText())
    }

    public var description: String {
        switch self {
        case .inUse(let directory):
            "\(directory) is in use by another process. Stop that one first, or give this peer its own data_dir."
        case .cannotOpen(let path, let reason):
            "cannot open \(path): \(reason). Check that the directory exists and that this user may write to it."
        case .otherGroup(let path, let what, let stored, let configured):
            "\(path) was written with \(what) \(stored), the configuration says \(configured). "
                + "Put the old value back, or start a new group with empty data. To change the members, use prodha member."
        case .newerFormat(let path, let found, let known):
            "\(path) has format \(found), and this version of prodha knows formats up to \(known). Use a newer prodha."
        case .damaged(let path, let reason):
            "\(path) is damaged: \(reason). Move the directory away and start again: "
                + "the peer joins empty and catches up from the leader before it votes."
        case .full(let path):
            "no room to write \(path). Nothing was written. Free some space; a peer that runs continues by itself, "
                + "one that was just starting must be started again."
        case .failed(let operation, let reason):
            "\(operation) failed: \(reason). The peer stops, since it cannot know what reached the disk."
        }
    }
}
