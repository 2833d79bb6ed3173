// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// How long the store's last writes took, with their syncs.
public struct RecentWrites: Sendable {
    /// Less than half a turn's blocks cannot make a disk seem slow.
    static let count: Int = 13
    /// An idle store makes a test write after this time, so a standby notices a slow disk within a minute.
    static let testInterval: Duration = .seconds(5)
    /// Older writes prove nothing: the disk has been full or has hung since.
    static let lifetime: Duration = .seconds(600)

    /// Oldest first.
    private var writes: [(duration: Duration, end: SuspendingClock.Instant)] = []

    mutating func add(_ duration: Duration, endedAt end: SuspendingClock.Instant) {
        if writes.count == Self.count { writes.removeFirst() }
        writes.append((duration, end))
    }

    /// Zero until there are enough writes for a median.
    func delayOfTestWrite(at now: SuspendingClock.Instant) -> Duration {
        guard writes.count == Self.count, let last = writes.last else { return .zero }
        return max(.zero, last.end + Self.testInterval - now)
    }

    /// Nil unless there have been enough writes lately.
    public func median(at now: SuspendingClock.Instant) -> Duration? {
        guard writes.count == Self.count, now - writes[0].end <= Self.lifetime else { return nil }
        return writes.map(\.duration).sorted()[Self.count / 2]
    }
}
