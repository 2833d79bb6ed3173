// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// Compares the time of day with the monotonic clock. That clock may stand still while a hypervisor stops the machine
/// for a snapshot or a migration; the time of day is corrected afterwards. The longer time since a message was sent
/// therefore counts for the lease.
struct ClockOffsets {
    /// In nanoseconds. Smaller differences come from reading the two clocks one after the other.
    private static let resolution: Int64 = 1_000_000
    /// While the time of day is slewed, there is a change every 12 ms at most (8 %, the limit of chrony).
    private static let most = 64
    /// In nanoseconds. If the time of day is set back by more, it says nothing about the time before.
    private static let largestStepBack: Int64 = 100_000_000

    private var changes: [(since: Instant, ahead: Int64)] = []
    private var lastReading: Instant?

    /// - Returns: whether the time of day has jumped since the last reading.
    mutating func note(_ now: Instant) -> Bool {
        // If the monotonic clock has not advanced at all, a stamp with this reading may be from before the change.
        let since = exchange(&lastReading, with: now) == now ? now + .nanoseconds(1) : now
        let jump = now.wallAhead - (changes.last?.ahead ?? now.wallAhead)
        if !changes.isEmpty, abs(jump) < Self.resolution { return false }
        changes.append((since, now.wallAhead))
        if changes.count > Self.most { changes.removeFirst() }
        return abs(jump) > Self.largestStepBack
    }

    /// `now` on a clock that did not stand still since that moment; nil if that is unknown.
    func corrected(_ now: Instant, since moment: Instant) -> Instant? {
        guard let then = changes.last(where: { $0.since <= moment }) else { return nil }
        let missed = now.wallAhead - then.ahead
        return missed < -Self.largestStepBack ? nil : now + .nanoseconds(max(missed, 0))
    }
}
