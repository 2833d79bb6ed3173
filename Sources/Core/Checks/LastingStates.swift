// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// Decides when a state is worth a message: once it has lasted, again at intervals, and when it ends. The log, the events
/// and the console all use it. It keeps only the states that hold.
public struct LastingStates<Key: Hashable & Sendable>: Sendable {
    /// Each case has the time for which the state has held.
    public enum Report: Equatable, Sendable {
        case holds(Duration)
        case ended(Duration)
    }

    private var states: [Key: (since: Duration, reportedAt: Duration?)] = [:]

    public init() {}

    /// - Parameters:
    ///   - patience: a state that ends sooner is never reported.
    ///   - interval: nil if the state is reported only once.
    ///   - now: the time since any fixed moment.
    public mutating func update(_ key: Key, holds: Bool, patience: Duration, interval: Duration?, at now: Duration)
        -> Report?
    {
        let (since, reportedAt) = states[key] ?? (now, nil)
        guard holds else {
            states[key] = nil
            return reportedAt == nil ? nil : .ended(now - since)
        }
        let due = if let reportedAt { interval.map { reportedAt + $0 } } else { Optional(since + patience) }
        let isDue = due.map { now >= $0 } ?? false
        states[key] = (since, isDue ? now : reportedAt)
        return isDue ? .holds(now - since) : nil
    }

    /// Takes all states that hold now, and returns those that have held for `patience` without a break.
    public mutating func lasting(among holding: Set<Key>, patience: Duration, at now: Duration) -> Set<Key> {
        for key in holding.union(states.keys) {
            _ = update(key, holds: holding.contains(key), patience: patience, interval: nil, at: now)
        }
        return holding.filter { states[$0]?.reportedAt != nil }
    }
}
