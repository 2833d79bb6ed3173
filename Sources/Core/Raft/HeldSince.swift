// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// Measures for how long a condition has been true without a break.
public struct HeldSince: Hashable, Sendable {
    /// Nil while the condition is false.
    public private(set) var start: Instant?
    private var term: Term?

    public init() {}

    public var isHeld: Bool { start != nil }

    /// - Parameter term: give it if the time is to begin again with each term.
    public mutating func observe(_ isTrue: Bool, in term: Term? = nil, at now: Instant) {
        start = isTrue ? (term == self.term ? start : nil) ?? now : nil
        self.term = term
    }

    public mutating func reset() { start = nil }

    /// False while the condition is false, also for a duration of zero.
    public func hasHeld(for duration: Duration, at now: Instant) -> Bool {
        start.map { now - $0 >= duration } ?? false
    }
}
