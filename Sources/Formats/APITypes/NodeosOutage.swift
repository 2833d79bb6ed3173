// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// Why a nodeos does not answer, as far as its machine shows that.
public struct NodeosOutage: Codable, Hashable, Sendable {
    public struct State: Word {
        public let rawValue: String
        public init(rawValue: String) { self.rawValue = rawValue }

        /// A process exists. It starts, ends, writes a snapshot or hangs.
        public static let running: Self = "running"
        /// It has written its state and ended, so a start is enough.
        public static let stopped: Self = "stopped"
        public static let dirty: Self = "dirty"
        public static let missing: Self = "missing"
        /// Its state is marked as clean, but this nodeos does not start with it.
        public static let unusable: Self = "unusable"
        /// A command is at work on its machine.
        public static let restoring: Self = "restoring"
        public static let restarting: Self = "restarting"
    }

    /// What the automatic restore does about it.
    public struct AutomaticRestore: Word {
        public let rawValue: String
        public init(rawValue: String) { self.rawValue = rawValue }

        /// It is planning, or it waits until its peer has a leader.
        public static let due: Self = "due"
        /// An operator has stopped nodeos, or works on it.
        public static let leftToOperator: Self = "left_to_operator"
        /// It has had its one try.
        public static let failed: Self = "failed"

        // The plan is refused, and is made again at each run.

        public static let noRoom: Self = "no_room"
        public static let noSnapshot: Self = "no_snapshot"
        /// Only the leader's nodeos could make a snapshot.
        public static let onlyLeader: Self = "only_leader"
        /// The block log would have to be moved aside, and may be the only copy of its blocks.
        public static let onlyBlockLog: Self = "only_block_log"
        public static let refused: Self = "refused"
    }

    public var state: State
    /// What the command that is at work does now.
    public var progress: String?
    /// Absent if the automatic restore is off, has not looked yet, or has nothing to do.
    public var automaticRestore: AutomaticRestore?

    public init(_ state: State, progress: String? = nil, automaticRestore: AutomaticRestore? = nil) {
        (self.state, self.progress, self.automaticRestore) = (state, progress, automaticRestore)
    }
}
