// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// One restart or restore on a peer's machine, from the confirmation of its plan on. A dry run, and a command that was
/// refused before that, leave no record. `MachineWorkFile` has the latest ones.
public struct MachineWork: Document {
    public struct Kind: Word {
        public let rawValue: String
        public init(rawValue: String) { self.rawValue = rawValue }

        /// `prodha restart`.
        public static let restart: Self = "restart"
        /// `prodha reinit`.
        public static let restore: Self = "restore"
    }

    public struct Origin: Word {
        public let rawValue: String
        public init(rawValue: String) { self.rawValue = rawValue }

        /// An operator has run the command on the machine.
        public static let local: Self = "local"
        /// An operator has named the peer, which has asked root.
        public static let requested: Self = "requested"
        /// The timer has found a state that nodeos cannot use.
        public static let automatic: Self = "automatic"
    }

    public struct State: Word {
        public let rawValue: String
        public init(rawValue: String) { self.rawValue = rawValue }

        public static let running: Self = "running"
        public static let done: Self = "done"
        public static let failed: Self = "failed"
        /// The command was killed, or the machine lost power. The time of that is not known.
        public static let interrupted: Self = "interrupted"
    }

    /// In characters.
    public static let longestMessage: Int = 1000
    public static let longestProgress: Int = 200

    /// Random. It tells one run from all others, also across restarts of the peer.
    public var id: String
    public var kind: Kind
    public var origin: Origin
    /// What is restarted or restored: `peer`, `nodeos` or both.
    public var parts: [String]
    /// The account that runs the command, such as `alice@bp1`. It is root's unless the origin is `local`.
    public var who: String
    public var beganAt: UTCInstant
    public var state: State = .running
    /// Absent while it runs, and after an interruption.
    public var endedAt: UTCInstant?
    /// What it does now, such as `catching up: block 7 of 90`. Absent unless it runs.
    public var progress: String?
    /// The result, or the error with its remedy.
    public var message: String?

    public init(id: String, kind: Kind, origin: Origin, parts: [String], who: String, beganAt: UTCInstant) {
        (self.id, self.kind, self.origin) = (id, kind, origin)
        (self.parts, self.who, self.beganAt) = (parts, who, beganAt)
    }
}
