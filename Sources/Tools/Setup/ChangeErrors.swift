// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Operations

// How a command ends that changes the files or the nodeos of this machine.

extension CommandError {
    package static func refused(_ reason: String) -> Self {
        var error: Self = Self(reason, name: "refused", exitCode: OutcomeKind.refused.exitCode)
        error.isRefusal = true
        return error
    }

    static func commandFailed(_ text: String) -> Self { Self(text, name: "command_failed", exitCode: 1) }

    package static func halfway(_ text: String) -> Self {
        Self(text, name: OutcomeKind.halfway.rawValue, exitCode: OutcomeKind.halfway.exitCode)
    }
}
