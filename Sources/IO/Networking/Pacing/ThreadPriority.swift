// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Glibc

/// A thread that unauthenticated clients and unlisted nodes can keep busy does not share the process's raised priority,
/// or it would take a core from nodeos. On Linux each thread has its own value.
public func giveUpRaisedPriority() {
    let thread = __priority_which_t(PRIO_PROCESS.rawValue)
    if getpriority(thread, 0) < 0 { _ = setpriority(thread, 0, 0) }
}
