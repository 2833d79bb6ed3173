// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Glibc
import Raft

/// The clocks of this machine.
enum Clock {
    /// A monotonic clock that continues while the machine is suspended, because a lease must not outlast that time.
    /// CLOCK_MONOTONIC and CLOCK_MONOTONIC_RAW stop then. All three may stop while a hypervisor pauses the machine,
    /// which only the time of day shows once it has been corrected.
    static func now() -> Instant {
        // This order makes leases shorter if time passes between the two readings, never longer.
        let (wall, now) = (read(CLOCK_REALTIME), read(CLOCK_BOOTTIME))
        return Instant(nanoseconds: now, wallAhead: wall - now)
    }

    private static func read(_ clock: clockid_t) -> Int64 {
        var time = timespec()
        clock_gettime(clock, &time)
        return Int64(time.tv_sec) * 1_000_000_000 + Int64(time.tv_nsec)
    }

    /// The time of day in milliseconds since 1970, for people and for the age of blocks.
    static func unixMilliseconds() -> Int64 { read(CLOCK_REALTIME) / 1_000_000 }

    /// By how many milliseconds the time of day is ahead of `now()`.
    static func wallOffset() -> Int64 { unixMilliseconds() - now().nanoseconds / 1_000_000 }
}

/// Limits the warnings about something that happens again and again to one a minute. A state belongs in `ProblemLog`.
struct OnceAMinute {
    private var last: Instant?

    mutating func isDue(_ now: Instant) -> Bool {
        if let last, now - last < .seconds(60) { return false }
        last = now
        return true
    }
}
