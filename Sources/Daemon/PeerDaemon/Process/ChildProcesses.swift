// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Glibc
import NIOConcurrencyHelpers

/// Collects ended child processes. As PID 1 of a container, prodha inherits every orphan, such as what a hook has left
/// running, and each keeps its process id until it is collected.
enum ChildProcesses {
    /// The children whose exit status someone waits for.
    private static let awaited = NIOLockedValueBox<Set<pid_t>>([])

    /// Starts a child that `reapOrphans` leaves alone until `release` is called.
    static func start(_ spawn: () throws -> pid_t) rethrows -> pid_t {
        try awaited.withLockedValue { awaited in
            let child = try spawn()
            awaited.insert(child)
            return child
        }
    }

    /// Call this after the child's status was collected.
    static func release(_ child: pid_t) {
        awaited.withLockedValue { _ = $0.remove(child) }
        reapOrphans()
    }

    /// Call this at every SIGCHLD. An awaited child that has ended hides the others until it is released.
    static func reapOrphans() {
        awaited.withLockedValue { awaited in
            while let child = endedChild(), !awaited.contains(child) { waitpid(child, nil, WNOHANG) }
        }
    }

    /// Leaves the child's status to be collected.
    private static func endedChild() -> pid_t? {
        var info = siginfo_t()
        guard waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT) == 0 else { return nil }
        let child = info._sifields._sigchld.si_pid
        return child > 0 ? child : nil
    }
}
