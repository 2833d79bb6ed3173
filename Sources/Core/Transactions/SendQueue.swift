// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DequeModule
import Raft

/// The transactions that wait to be sent. A caller sends a body once, but nodeos pays for each repetition, so costly ones wait
/// in slower lanes. It may still have the keys of entries that have ended.
struct SendQueue: Sendable {
    typealias Key = TransactionTracker.Key

    enum Lane: CaseIterable {
        /// One attempt at a time, with a pause after each failure. Only its duration shows what it costs nodeos.
        case failing
        /// Limited by the bytes of the bodies.
        case paced
        case free
    }

    /// The failing lane gets a tenth of the time.
    private static let pausePerFailedTime = 9

    private var lanes: [Lane: Deque<Key>] = [:]
    private var pace = Pace(burst: .milliseconds(50))
    private var failingAttempt: (attempt: TransactionTracker.Attempt, since: Instant)?
    private var failingPace = Pace(burst: .zero)

    var count: Int { lanes.values.reduce(0) { $0 + $1.count } }

    /// When a slower lane has its next turn.
    var nextWake: Instant? {
        let isFailingReady = has(.failing) && failingAttempt == nil
        return earlier(has(.paced) ? pace.next : nil, isFailingReady ? failingPace.next : nil)
    }

    private func has(_ lane: Lane) -> Bool { lanes[lane]?.isEmpty == false }

    mutating func append(_ key: Key, to lane: Lane) { lanes[lane, default: []].append(key) }
    mutating func prepend(_ key: Key, to lane: Lane) { lanes[lane, default: []].prepend(key) }

    mutating func removeAll(where isObsolete: (Key) -> Bool) {
        for lane in Lane.allCases { lanes[lane]?.removeAll(where: isObsolete) }
    }

    /// A failure may have been the earlier leader's fault, so its pause ends.
    mutating func emptyForNewLeader() { (lanes, failingAttempt, failingPace) = ([:], nil, Pace(burst: .zero)) }

    mutating func take(at now: Instant) -> Key? {
        if has(.failing), failingAttempt == nil, failingPace.allows(at: now) { return lanes[.failing]?.popFirst() }
        return lanes[has(.paced) && pace.allows(at: now) ? .paced : .free]?.popFirst()
    }

    mutating func began(_ attempt: TransactionTracker.Attempt, in lane: Lane, cost: Duration, at now: Instant) {
        if lane == .failing { failingAttempt = (attempt, now) }
        if lane == .paced { pace.charge(cost, at: now) }
    }

    mutating func ended(_ attempt: TransactionTracker.Attempt, hasFailed: Bool, at now: Instant) {
        guard let failing = failingAttempt, failing.attempt == attempt else { return }
        failingAttempt = nil
        if hasFailed { failingPace.charge((now - failing.since) * Self.pausePerFailedTime, at: now) }
    }
}
