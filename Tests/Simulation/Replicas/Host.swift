// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import RegionRules
import ReplicatedState

/// A machine: its clock, its disk and its process. It is a class because copies are expensive.
package final class Host {
    var clock: Clock
    var disk: Disk
    /// The contents of the disks that were replaced.
    var lostDisks: [Image] = []
    /// nil while the process is down.
    package var replica: Replica?
    var nextWake: Instant? { replica?.inPlace { $0.nextWake } }
    /// When the last message of each peer reached the process.
    package var lastContact: [PeerID: Instant] = [:]
    /// Counts the starts of the process. Events for an earlier start are dropped.
    var life = 0 { didSet { finisher = SwitchFinisher() } }
    package var finisher = SwitchFinisher()
    /// Stopped by SIGSTOP: its clock goes on, all else waits in `inbox`.
    package var isStopped = false
    /// Whether its process should run: it is an initial or added member, and was not removed.
    var isInService = true
    /// The marks in its data directory.
    var supersededBy: GroupID?
    var mustJoin = false
    /// What the configuration file says of the region; nil: there is none.
    var file: Bool?
    /// A reload was requested and has not happened yet.
    var isFileUnread = false
    /// When it started or went on last.
    package internal(set) var upSince: Int64 = 0
    var stopToken = 0
    /// Since when its hypervisor has stopped the machine, and its monotonic clock with it.
    var frozenSince: TrueTime?
    var inbox: [Event] = []
    /// The settings of its next start have a short lease.
    var shortLease = false
    /// How many more times its disk fails after a failure.
    var failuresToCome = 0
    /// The settings of its next start have a longer lease than any before.
    var longLease = false
    /// If set, it crashes at its next commit as leader, and stays down this long.
    var diesAtCommit: Int64?
    /// Its disk is an old copy. It meets this peer before any other one.
    var firstContact: FirstContact?

    struct FirstContact {
        var host: Int
        /// After they have met, the number of writes until this peer has stored the result.
        var writesLeft: Int?
    }
    /// The last block submitted to it, on which the next one is built.
    var latestBlock: BlockRef?
    /// When the process looks at its timers next, and which of the agenda's wakes that is.
    var wakeAt: TrueTime = .max
    var wakeToken = 0

    init(clock: Clock, disk: Disk) {
        self.clock = clock
        self.disk = disk
    }
}

extension Entry {
    /// The height of the block that this entry makes the head, if it is accepted.
    var blockNumber: UInt32? {
        switch kind {
        case .block: (try? BlockHeader(parsingPrefixOf: payload))?.number
        case .region:
            RegionChange(encoded: payload)?.base.flatMap { (try? BlockHeader(parsingPrefixOf: $0))?.number }
        default: nil
        }
    }
}

extension Replica {
    /// Any access to a host's replica that is not `mutating` copies it, and it is large.
    @inline(__always) mutating func inPlace<Value>(_ body: (inout Replica) -> Value) -> Value { body(&self) }
}
