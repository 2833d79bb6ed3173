// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import ReplicatedState
import Transport

extension WireFormat {
    /// The first wire version whose peers read snapshots of version 6.
    private static let firstWithAuthorship: UInt16 = 6
    /// Likewise for versions 7 and 8.
    private static let firstWithProvisionalBlock: UInt16 = 7
    private static let firstWithRefusals: UInt16 = 8

    /// The same format, except that an older peer gets a snapshot that it can read. It would stop at any other.
    var convertingSnapshots: WireFormat {
        var format = self
        format.write = { [write] message, version, body in
            guard version < Self.firstWithRefusals, case .installSnapshot(var install) = message else {
                return write(message, version, &body)
            }
            if version < Self.firstWithProvisionalBlock, let state = GroupState(install.snapshot) {
                install.snapshot =
                    version < Self.firstWithAuthorship
                    ? state.snapshotWithoutAuthorship() : state.snapshotWithoutProvisionalBlock()
            } else {
                install.snapshot = install.snapshot.splittingOffRefusals().rest
            }
            write(.installSnapshot(install), version, &body)
        }
        return format
    }
}
