// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// The way in which a command waits: it asks again and again, shows what it is waiting for, and stops at a deadline or
/// after ^C. It blocks the calling thread, and always asks at least once.
package struct Poll {
    package enum Step<Value> {
        case done(Value)
        /// With what it is waiting for.
        case waiting(String)
        /// The same, but the work has come further, so the timeout begins again.
        case advancing(String)
    }

    /// The last two have what it was still waiting for.
    package enum Outcome<Value> {
        case done(Value)
        case timedOut(String)
        case interrupted(String)

        package var value: Value? { if case .done(let value) = self { value } else { nil } }
    }

    private let interval: Duration
    private let longestInterval: Duration
    private let timeout: Duration?
    private let progress: ((String) -> Void)?

    /// - Parameters:
    ///   - longestInterval: for a costly question. The interval then grows by a hundredth of the time so far.
    ///   - timeout: nil for a wait that only the step or ^C ends.
    ///   - progress: by default, a `Waiting` shows the text with the time so far.
    package init(
        every interval: Duration = .milliseconds(250), slowingTo longestInterval: Duration? = nil,
        timeout: Duration? = nil, progress: ((String) -> Void)? = nil
    ) {
        (self.interval, self.longestInterval) = (interval, longestInterval ?? interval)
        (self.timeout, self.progress) = (timeout, progress)
    }

    @discardableResult
    package func run<Value, Failure>(_ step: () throws(Failure) -> Step<Value>) throws(Failure) -> Outcome<Value> {
        let (begun, waiting) = (ContinuousClock.now, Waiting())
        defer { waiting.end() }
        var deadline = timeout.map { begun + $0 }
        while true {
            let (text, isLate): (String, Bool)
            switch try step() {
            case .done(let value): return .done(value)
            case .waiting(let obstacle): (text, isLate) = (obstacle, deadline.map { .now >= $0 } ?? false)
            case .advancing(let obstacle): (text, isLate, deadline) = (obstacle, false, timeout.map { .now + $0 })
            }
            if Invocation.current.isStopped { return .interrupted(text) }
            if isLate { return .timedOut(text) }
            if let progress { progress(text) } else { waiting.show(text) }
            let now = ContinuousClock.now
            let next = now + min(interval + (now - begun) / 100, longestInterval)
            Pause.until(deadline.map { $0 > now ? min(next, $0) : next } ?? next)
            if Invocation.current.isStopped { return .interrupted(text) }
        }
    }
}

extension Poll.Step where Value == Void {
    /// Done if there is no obstacle.
    package static func unless(_ obstacle: String?) -> Self { obstacle.map(Self.waiting) ?? .done(()) }
}
