// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOCore

/// Keeps the shares of a process's lanes from adding up. Those that are flooded get half a core together, in proportion to
/// their shares. A lane that keeps up with its jobs, or falls behind only briefly, has all of its share.
///
/// A share does not know what the rest of the machine needs. So flooded lanes also give way while an expected result is late.
struct CommonLimit<Key: Hashable & Sendable> {
    /// In cores.
    static var total: Double { 0.5 }
    /// A lane is flooded when it has been behind for so long.
    static var onset: TimeAmount { .seconds(1) }
    /// A lane has caught up when no job waits, and it has needed no rest for so long.
    static var calm: TimeAmount { .milliseconds(100) }
    /// They give way while the result is so late. What takes longer does not wait for a core.
    static var lateness: Range<TimeAmount> { .milliseconds(30) ..< .seconds(1) }
    /// Then they rest at least so long after each job.
    static var givingWay: TimeAmount { .milliseconds(50) }

    private struct Load {
        let fraction: Double
        var behindSince: NIODeadline
        var calmAt = NIODeadline.distantPast
        var hasBacklog = false

        func isBehind(at time: NIODeadline) -> Bool { hasBacklog || time < calmAt }
        func isFlooded(at time: NIODeadline) -> Bool { isBehind(at: time) && time - behindSince >= onset }
    }

    private var loads: [Key: Load] = [:]
    var resultDue: NIODeadline?

    /// Counts work that has just ended against the share of `lane`.
    /// - Parameter hasBacklog: jobs wait in it. A thread that gets too little of a core falls behind without any rest.
    mutating func charge(
        _ work: TimeAmount, to share: inout TimeShare, of lane: Key, hasBacklog: Bool, at now: NIODeadline
    ) {
        let began = now - work
        var load = loads[lane] ?? Load(fraction: share.fraction, behindSince: now)
        if !load.isBehind(at: began) { load.behindSince = now }
        let flooded = loads.values.lazy.filter { $0.isFlooded(at: began) }
        let demand = load.isFlooded(at: began) ? flooded.reduce(0) { $0 + $1.fraction } : 0
        share.charge(work, slowedBy: max(1, demand / Self.total), at: now)
        if load.isFlooded(at: began), let resultDue, Self.lateness.contains(now - resultDue) {
            share.rest(until: now + Self.givingWay)
        }
        if share.readyAt > now { load.calmAt = share.readyAt + Self.calm }
        load.hasBacklog = hasBacklog
        loads[lane] = load
    }
}
