// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOCore

/// Keeps the shares of a process's lanes from adding up. Those that are flooded get half a core together, in proportion to
/// their shares. A lane that keeps up with its jobs, or falls behind only briefly, has all of its share.
///
/// A share does not know what the rest of the machine needs. So flooded lanes also give way while an expected result is late.
struct CommonLimit<Key: Hashable & Sendable> {
    /// In cores.
    static var total: Double { 0.5 }
    /// A lane is flooded when it has been behind for so long. Until then all shares add up, and can make a result late.
    static var onset: TimeAmount { .milliseconds(100) }
    /// A lane has caught up when no job waits, and it has needed no rest for so long.
    static var calm: TimeAmount { .milliseconds(100) }
    /// They give way while the result is so late. One that takes longer does not wait for a core.
    static var lateness: Range<TimeAmount> { .zero ..< .milliseconds(500) }
    /// How often they look whether it has come.
    static var givingWay: TimeAmount { .milliseconds(10) }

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

    /// When a lane that has a job and time for it may ask again; nil if the job may run.
    func endOfGivingWay(for lane: Key, at now: NIODeadline) -> NIODeadline? {
        guard let resultDue, Self.lateness.contains(now - resultDue) else { return nil }
        return loads[lane]?.isFlooded(at: now) == true ? now + Self.givingWay : nil
    }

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
        if share.readyAt > now { load.calmAt = share.readyAt + Self.calm }
        load.hasBacklog = hasBacklog
        loads[lane] = load
    }
}
