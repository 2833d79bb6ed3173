// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import CommandKit
import Vocabulary

/// How a command that changes a group has ended.
public struct CommandResult: Hashable, Sendable {
    public var kind: OutcomeKind
    public var cause: FailureCause?
    /// One to three sentences.
    public var message: String
    /// The id of the operation or the switch in the history. Nil if none has begun.
    public var operation: String?
    /// The region that was to be changed.
    public var region: String?
    /// The region that was active before the command, if one is known.
    public var activeRegion: String?
    /// Facts for scripts.
    public var facts: Tree = [:]

    init(_ kind: OutcomeKind, cause: FailureCause? = nil, _ message: String, region: String? = nil) {
        (self.kind, self.cause, self.message, self.region) = (kind, cause, message, region)
    }

    /// The error's name for scripts; nil when all is well.
    public var reason: String? { cause?.name ?? (kind.isSuccess ? nil : kind.rawValue) }

    public var document: Tree {
        [
            "schema_version": 1, "outcome": kind.rawValue, "reason": reason, "message": message,
            "operation": operation ?? "",
            "region": region, "active_region": activeRegion, "exit_code": kind.exitCode, "facts": facts,
        ]
    }
}
