// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Glibc

/// nodeos's `shared_memory.bin`.
public enum StateDatabase: Hashable, Sendable {
    case missing
    case clean
    /// nodeos has ended without writing it.
    case dirty
    /// It is marked as clean, but this nodeos does not start with it.
    case unusable(because: String)
    /// A nodeos holds its lock, in whichever container and under whichever name it runs.
    case inUse

    /// Never `unusable`. The flag follows the magic number (`db_header` in chainbase's `environment.hpp`).
    public init(at path: String) {
        guard let file = try? OpenFile(reading: path) else {
            self = .missing
            return
        }
        var lock = flock()
        lock.l_type = Int16(F_WRLCK)
        let isLocked = fcntl(file.descriptor, F_GETLK, &lock) == 0 && lock.l_type != Int16(F_UNLCK)
        self = isLocked ? .inUse : file.number(at: 8, as: UInt8.self) == 0 ? .clean : .dirty
    }

    /// The magic number, such as `EOSIODB3`.
    public static func format(at path: String) -> String {
        String(decoding: (try? OpenFile(reading: path))?.bytes(at: 0, count: 8) ?? [], as: UTF8.self)
    }

    /// The first block that `chain_head.dat` or `fork_db.dat` names: the state's head, or its irreversible block.
    public static func block(namedIn path: String) -> BlockID? {
        (try? OpenFile(reading: path)).flatMap { SnapshotFile.header(in: $0.bytes(at: 0, count: 64 << 10)) }?.id
    }
}
