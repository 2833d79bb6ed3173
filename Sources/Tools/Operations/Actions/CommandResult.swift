// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import CommandKit
import Vocabulary

/// How a command that changes a group has ended.
public struct CommandResult: Hashable, Sendable {
    public var kind: OutcomeKind
    /// The error's name; nil when all is well.
    public var reason: String?
    /// One or two sentences.
    public var message: String
    public var operation: String
    /// The region that was to be changed.
    public var region: String?
    /// The region that was active before the command, if one is known.
    public var activeRegion: String?
    /// Facts for scripts.
    public var facts: Tree

    public var document: Tree {
        [
            "schema_version": 1, "outcome": kind.rawValue, "reason": reason, "message": message, "operation": operation,
            "region": region, "active_region": activeRegion, "exit_code": kind.exitCode, "facts": facts,
        ]
    }
}
