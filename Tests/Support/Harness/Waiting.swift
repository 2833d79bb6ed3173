// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Foundation
import Testing

/// All timeouts of the tests. They are generous, because no test measures speed.
enum Bound {
    /// The timeout for an election, a catch-up or the exit of a process on a busy machine.
    static let outcome = Duration.seconds(30)
    /// One HTTP call.
    static let call = Duration.seconds(15)
    /// How long a state must last to count as stable: several election timeouts.
    static let calm = Duration.seconds(3)
    /// The interval between two checks of a condition.
    static let poll = Duration.milliseconds(10)
}

/// A wait timed out. The description includes the last error seen.
struct TimedOut: Error, CustomStringConvertible {
    let description: String
}

/// A wait timed out before the test had done anything to the system. It is the only failure that `Tests/run` retries.
struct SetUpTimedOut: Error, CustomStringConvertible {
    let cause: String

    var description: String { "set-up timed out: \(cause)" }
}

/// A condition that had to hold for some time stopped holding.
struct DidNotLast: Error, CustomStringConvertible {
    let description: String
}

/// Marks the waits in `body` as the test's set-up. They must only start things, and assert nothing that is under test.
@discardableResult
func settingUp<Value>(if isSetUp: Bool = true, _ body: () async throws -> Value) async throws -> Value {
    do {
        return try await body()
    } catch let error as TimedOut where isSetUp {
        throw SetUpTimedOut(cause: error.description)
    }
}

/// Polls until `condition` holds. A `Violation` or `SetUpTimedOut` ends the wait; other errors are retried, and
/// reported on timeout.
func eventually(
    _ promise: String, within bound: Duration = Bound.outcome, _ condition: () async throws -> Bool
) async throws {
    try await value(promise, within: bound) { try await condition() ? true : nil }
}

/// Waits until `condition` gives a value.
@discardableResult
func value<Value>(
    _ promise: String, within bound: Duration = Bound.outcome, _ condition: () async throws -> Value?
) async throws -> Value {
    let deadline = ContinuousClock.now + bound
    var last = "the condition did not hold"
    repeat {
        do {
            if let value = try await condition() { return value }
        } catch let violation as Violation {
            throw violation
        } catch let error as SetUpTimedOut {
            throw error
        } catch {
            last = "\(error)"
        }
        try await Task.sleep(for: Bound.poll)
    } while ContinuousClock.now < deadline
    throw TimedOut(description: "\(promise): not within \(bound); last seen: \(last)")
}

/// Checks repeatedly that `condition` holds throughout `time`.
func always(
    _ promise: String, for time: Duration = Bound.calm, _ condition: () async throws -> Bool
) async throws {
    let end = ContinuousClock.now + time
    repeat {
        guard try await condition() else { throw DidNotLast(description: "\(promise): it did not last") }
        try await Task.sleep(for: Bound.poll)
    } while ContinuousClock.now < end
}

/// The number of rounds of tests that inject faults: `PRODHA_ROUNDS`, by default 2.
let rounds = ProcessInfo.processInfo.environment["PRODHA_ROUNDS"].flatMap(Int.init) ?? 2

/// Runs blocking code on its own thread, outside the shared cooperative pool.
func offload<Value: Sendable>(_ body: @escaping @Sendable () throws -> Value) async throws -> Value {
    try await withCheckedThrowingContinuation { continuation in
        Thread.detachNewThread { continuation.resume(with: Result { try body() }) }
    }
}
