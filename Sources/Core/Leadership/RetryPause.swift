// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// The pause before something is tried again. It doubles with each try, up to a limit.
package struct RetryPause: Sendable {
    package private(set) var length: Duration
    let longest: Duration

    package init(length: Duration, longest: Duration) { (self.length, self.longest) = (length, longest) }

    package mutating func extend() { length = min(length * 2, longest) }
}
