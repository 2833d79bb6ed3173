// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import Glibc

/// Runs blocking work on a POSIX thread. Linking Foundation for its `Thread` would add 44 MB to the program.
enum DetachedThread {
    private final class Task {
        let body: @Sendable () -> Void
        init(_ body: @escaping @Sendable () -> Void) { self.body = body }
    }

    static func start(_ body: @escaping @Sendable () -> Void) {
        var thread = pthread_t()
        let task = Unmanaged.passRetained(Task(body)).toOpaque()
        let number = pthread_create(
            &thread, nil,
            { argument in
                if let argument { Unmanaged<Task>.fromOpaque(argument).takeRetainedValue().body() }
                return nil
            }, task)
        precondition(number == 0, "no thread can be started")
        pthread_detach(thread)
    }
}
