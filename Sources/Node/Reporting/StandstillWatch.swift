// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft

/// Decides when to log that no peer of this group can produce: after ten seconds, then once a minute.
struct StandstillWatch {
    static let gracePeriod = Duration.seconds(10)

    private var since: Instant?
    private var lines = OnceAMinute()
    private var wasLogged = false

    enum Line: Equatable {
        case continues(Duration)
        case ended(Duration)
    }

    /// - Parameter isStill: production has stopped, and no operator intended that.
    mutating func update(isStill: Bool, at now: Instant) -> Line? {
        guard isStill else {
            defer { self = StandstillWatch() }
            return wasLogged ? since.map { .ended(now - $0) } : nil
        }
        let beginning = since ?? now
        since = beginning
        guard now - beginning >= Self.gracePeriod, lines.isDue(now) else { return nil }
        wasLogged = true
        return .continues(now - beginning)
    }
}
