// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOCore

/// Limits work to a part of the time that passes. In any period, the work is at most that part of the period, plus
/// `burst`, plus one job.
public struct TimeShare: Sendable {
    private let parts: Int64
    private let burst: TimeAmount
    /// When the share will have paid for all work so far. The burst is deducted only in `readyAt`, because a deadline
    /// cannot be earlier than the machine's start.
    private var paidAt = NIODeadline.distantPast

    /// - Parameters:
    ///   - parts: 4 means a quarter of the time.
    ///   - burst: the work that may be done without a rest after a quiet time.
    public init(oneIn parts: Int64, burst: TimeAmount) {
        self.parts = parts
        self.burst = burst
    }

    var fraction: Double { 1 / Double(parts) }

    /// No work may begin before this time.
    var readyAt: NIODeadline { paidAt - burst * parts }

    mutating func rest(until time: NIODeadline) { paidAt = max(paidAt, time + burst * parts) }

    /// Counts work that has just ended.
    /// - Parameter factor: by which the share is smaller at present.
    mutating func charge(_ work: TimeAmount, slowedBy factor: Double = 1, at now: NIODeadline) {
        paidAt = max(paidAt, now - work) + .nanoseconds(Int64(Double(work.nanoseconds) * factor)) * parts
    }
}
