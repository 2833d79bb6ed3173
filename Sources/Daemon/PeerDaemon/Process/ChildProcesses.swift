// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Glibc
import NIOConcurrencyHelpers
import POSIX

/// Collects ended child processes. As PID 1 of a container, prodha inherits every orphan, such as what a hook has left
/// running, and each keeps its process id until it is collected.
enum ChildProcesses {
    /// The children whose exit status someone waits for.
    private static let awaited = NIOLockedValueBox<Set<pid_t>>([])

    /// Starts a child that `reapOrphans` leaves alone until `release` is called.
    static func start(_ spawn: () throws -> Child) rethrows -> Child {
        try awaited.withLockedValue { awaited in
            let child = try spawn()
            awaited.insert(child.id)
            return child
        }
    }

    /// Call this after the child's status was collected.
    static func release(_ child: Child) {
        awaited.withLockedValue { _ = $0.remove(child.id) }
        reapOrphans()
    }

    /// Call this at every SIGCHLD. An awaited child that has ended hides the others until it is released.
    static func reapOrphans() {
        awaited.withLockedValue { awaited in
            while let child = endedChild(), !awaited.contains(child.id) { child.collectIfEnded() }
        }
    }

    /// Leaves the child's status to be collected.
    private static func endedChild() -> Child? {
        var info = siginfo_t()
        guard waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT) == 0 else { return nil }
        let id = info._sifields._sigchld.si_pid
        return id > 0 ? Child(id: id) : nil
    }
}
