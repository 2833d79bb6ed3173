// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import ChainFiles
import CommandKit
import Setup
import Vocabulary

/// Whether the disks have room for a restore, and what must become of the old state for that.
struct RestoreRoom {
    enum StateFate: Equatable {
        /// Into a folder beside it.
        case movedAside
        /// Its disk, such as a tmpfs, has room for only one state.
        case moved(to: String)
        case deleted
    }

    /// Where the snapshot is put.
    var work: (folder: String, disk: DiskRoom)
    var state: (folder: String, disk: DiskRoom)
    var limit: DiskLimit
    /// What is yet to be copied.
    var snapshotBytes: UInt64
    var newStateBytes: UInt64
    var oldStateBytes: UInt64
    /// No nodeos could ever start with the old state.
    var isOldStateWorthless: Bool
    /// Nobody is there to delete what is moved aside, so each crash would leave another state on the disk.
    var isAutomatic: Bool = false

    func decide() throws(CommandError) -> StateFate {
        let snapshot = DiskNeed("the snapshot", bytes: snapshotBytes, in: work.folder, on: work.disk, limit: limit)
        var new = DiskNeed("the new state", bytes: newStateBytes, in: state.folder, on: state.disk, limit: limit)
        // The old state goes only when the snapshot is on the disk.
        if let shortage = [snapshot].shortage { throw .refused(.noRoom, "\(shortage); free some space") }
        guard let shortage = [snapshot, new].shortage else {
            return isAutomatic && isOldStateWorthless ? .deleted : .movedAside
        }
        var beside = snapshot
        new.disk.freeBytes += oldStateBytes
        if work.disk.device == state.disk.device { beside.disk = new.disk }
        if let shortage = [beside, new].shortage {
            throw .refused(
                .noRoom, "\(oldStateBytes > 0 ? "even without the old state, " : "")\(shortage); free some space")
        }
        if isOldStateWorthless { return .deleted }
        let old = DiskNeed("the old state", bytes: oldStateBytes, in: work.folder, on: work.disk, limit: limit)
        if work.disk.device != state.disk.device, [snapshot, old].shortage == nil { return .moved(to: work.folder) }
        throw .refused(
            .noRoom,
            "\(shortage). The old state is not dirty, and no other disk of nodeos has room for it; free some space, or stop "
                + "nodeos and delete it yourself: \(shell("rm \(state.folder + "/shared_memory.bin")"))")
    }
}
