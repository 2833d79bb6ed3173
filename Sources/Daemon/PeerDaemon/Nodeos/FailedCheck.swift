// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Checks
import Guard

extension NodeosAttachment {
    /// Tells the guard, and through it the other peers, whether this peer's checks say that it could produce. Call this once a
    /// second, and before a client gets that verdict: a transfer that follows must meet the same one.
    func reviewChecks(_ facts: CheckInput) {
        let name = facts.reportedFault?.check.name
        if name != nodeosGuard.record.reportedCheck { handle(.request(.noteFailedCheck(name))) }
    }
}
