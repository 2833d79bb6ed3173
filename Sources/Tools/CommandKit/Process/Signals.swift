// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import Glibc

// How commands react to ^C and other termination signals.

/// Sleeps on the calling thread, and wakes early if the command is stopped.
public enum Pause {
    static let pollInterval = Duration.milliseconds(50)

    public static func until(_ instant: ContinuousClock.Instant) {
        // A signal may end a sleep early.
        while case let rest = instant - .now, rest > .zero, !Invocation.current.isStopped {
            usleep(UInt32((min(rest, pollInterval) / .microseconds(1)).rounded(.up)))
        }
    }
}

/// Counts termination signals instead of exiting, for commands that must finish a step first.
public enum Interruptions {
    nonisolated(unsafe) private static var keystrokes: sig_atomic_t = 0
    nonisolated(unsafe) private static var terminations: sig_atomic_t = 0
    nonisolated(unsafe) private static var endsWaiting = false

    /// Only ^C can count twice. One closed terminal sends two SIGHUP, and the end of a login session SIGTERM and SIGHUP.
    public static var count: Int { Int(max(keystrokes, terminations)) }

    /// A signal has asked the command to stop waiting.
    static var isStop: Bool { endsWaiting && count > 0 }

    static func endWaiting() {
        endsWaiting = true
        startCounting()
    }

    /// Starts counting. Also ignores SIGPIPE, so that a closed output does not end the command either.
    public static func startCounting() {
        (keystrokes, terminations) = (0, 0)
        for number in [SIGINT, SIGTERM, SIGHUP] { signal(number, increment) }
        signal(SIGPIPE, SIG_IGN)
    }

    /// Restores the default handlers.
    public static func release() {
        for number in [SIGINT, SIGTERM, SIGHUP] { signal(number, SIG_DFL) }
    }

    private static let increment: @convention(c) (Int32) -> Void = { number in
        if number == SIGINT { Interruptions.keystrokes += 1 } else { Interruptions.terminations = 1 }
    }
}

/// As long as this exists, a closed terminal does not end the process.
public final class IgnoredHangUp: Sendable {
    private let former: sigaction

    public init() {
        var former = sigaction()
        sigaction(SIGHUP, nil, &former)
        self.former = former
        signal(SIGHUP, SIG_IGN)
    }

    deinit { withUnsafePointer(to: former) { _ = sigaction(SIGHUP, $0, nil) } }
}

/// Hides the cursor during a watch, and restores it when a signal ends or suspends the process.
public enum Cursor {
    nonisolated(unsafe) private static var exitCode: Int32 = 0

    public static func hide() {
        for number in [SIGINT, SIGTERM, SIGHUP, SIGQUIT] { signal(number, endWithCursor) }
        signal(SIGTSTP, stopWithCursor)
        signal(SIGCONT, hideAgain)
        raw("\u{1b}[?25l")
    }

    public static func show() { raw("\u{1b}[?25h") }

    /// Sets the code that the process exits with on ^C.
    public static func setExitCode(_ code: Int32) { exitCode = code }

    /// For a watch without a terminal: ^C exits with that code and leaves the cursor alone.
    public static func endOnInterrupt() {
        for number in [SIGINT, SIGTERM, SIGHUP] { signal(number, end) }
    }

    private static let endWithCursor: @convention(c) (Int32) -> Void = { _ in
        Cursor.raw("\u{1b}[?25h")
        _exit(Cursor.exitCode)
    }

    private static let end: @convention(c) (Int32) -> Void = { _ in _exit(Cursor.exitCode) }

    private static let stopWithCursor: @convention(c) (Int32) -> Void = { _ in
        Cursor.raw("\u{1b}[?25h")
        kill(getpid(), SIGSTOP)
    }

    private static let hideAgain: @convention(c) (Int32) -> Void = { _ in Cursor.raw("\u{1b}[?25l") }

    /// Async-signal-safe.
    private static func raw(_ sequence: StaticString) {
        _ = write(STDOUT_FILENO, sequence.utf8Start, sequence.utf8CodeUnitCount)
    }
}
