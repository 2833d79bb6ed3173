// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOCore

/// Limits work to a part of the time that passes. In any period, the work is at most that part of the period, plus
/// `burst`, plus one job.
public struct TimeShare: Sendable {
    private let parts: Int64
    private let burst: TimeAmount
    /// No work may begin before this time.
    private(set) var readyAt = NIODeadline.distantPast

    /// - Parameters:
    ///   - parts: 4 means a quarter of the time.
    ///   - burst: the work that may be done without a rest after a quiet time.
    public init(oneIn parts: Int64, burst: TimeAmount) {
        self.parts = parts
        self.burst = burst
    }

    var fraction: Double { 1 / Double(parts) }

    mutating func rest(until time: NIODeadline) { readyAt = max(readyAt, time) }

    /// Counts work that has just ended.
    /// - Parameter factor: by which the share is smaller at present.
    mutating func charge(_ work: TimeAmount, slowedBy factor: Double = 1, at now: NIODeadline) {
        readyAt =
            max(readyAt, now - work - burst * parts) + .nanoseconds(Int64(Double(work.nanoseconds) * factor)) * parts
    }
}
