// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// A back-off: the pause before something is tried again. It grows with each try, up to a limit.
package struct RetryPause: Hashable, Sendable {
    package private(set) var length: Duration
    private let bounds: ClosedRange<Duration>
    private let factor: Int

    package init(_ bounds: ClosedRange<Duration>, factor: Int = 2) {
        (length, self.bounds, self.factor) = (bounds.lowerBound, bounds, factor)
    }

    package init(first: Duration, longest: Duration, factor: Int = 2) {
        self.init(first...max(first, longest), factor: factor)
    }

    package mutating func extend() { length = min(length * factor, bounds.upperBound) }

    package var extended: RetryPause {
        var pause = self
        pause.extend()
        return pause
    }

    /// Returns the pause before this try, and extends that before the next one.
    package mutating func next() -> Duration {
        defer { extend() }
        return length
    }

    package mutating func reset() { length = bounds.lowerBound }
}
