// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import ReplicatedState

/// What the loop has done since the process started.
struct Counters {
    var blocksCommitted: UInt64 = 0
    var entriesApplied: UInt64 = 0
    var entriesRefused: UInt64 = 0
    var commitsRefused: UInt64 = 0
    var electionsWon: UInt64 = 0
    var leadershipsLost: UInt64 = 0
    var leaderChanges: UInt64 = 0
    var leasesAcquired: UInt64 = 0
    var snapshots: UInt64 = 0
    var snapshotsInstalled: UInt64 = 0
    var forcedTrims: UInt64 = 0
    var commitTime = Histogram(bounds: [0.0005, 0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1])

    mutating func count(_ action: Action) {
        switch action {
        case .write(.keep): snapshots += 1
        case .restored: snapshotsInstalled += 1
        case .droppedBlocks: forcedTrims += 1
        case .applied(let entry, let outcome, _):
            entriesApplied += 1
            if case .refused = outcome { entriesRefused += 1 } else if entry.kind == .block { blocksCommitted += 1 }
        case .notice(.becameLeader): electionsWon += 1
        case .notice(.lostLeadership): leadershipsLost += 1
        case .notice(.leaderChanged): leaderChanges += 1
        case .notice(.leaseAcquired): leasesAcquired += 1
        default: break
        }
    }
}
