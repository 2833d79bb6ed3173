// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft

/// Notices a nodeos that stalls, whether it produces or not. The peers tell each other, because such a nodeos seems healthy
/// until a call has timed out, and between two stalls.
struct StallDetector: Sendable {
    private struct Episodes {
        /// The longest time between two episodes that belong together.
        let memory: Duration
        var latest: (endedAt: Instant, isRepeated: Bool)?
        var isOpen = false

        func areRepeated(at now: Instant) -> Bool { latest.map { $0.isRepeated && now - $0.endedAt < memory } ?? false }

        mutating func note(_ isOn: Bool, since start: Instant, at now: Instant) {
            if isOn { latest = (now, latest.map { isOpen ? $0.isRepeated : start - $0.endedAt < memory } ?? false) }
            isOpen = isOn
        }
    }

    /// A `get_info` that takes a whole slot.
    static let shortest = Duration.milliseconds(500)
    /// After a common stall, each nodeos lags behind another one for a moment.
    private static let catchingUp = Duration.seconds(1)

    private var own = Episodes(memory: .seconds(10))
    /// Stalls of all nodeos at once.
    private var common = Episodes(memory: .seconds(600))

    /// nodeos is in a stall, is catching up after one, or keeps having them.
    /// - Parameter waitingSince: when the call was sent that nodeos has not answered yet.
    func areGoingOn(waitingSince: Instant?, at now: Instant) -> Bool {
        if let waitingSince, now - waitingSince >= Self.shortest { return true }
        return own.areRepeated(at: now) || own.latest.map { now - $0.endedAt < Self.catchingUp } ?? false
    }

    mutating func callEnded(sentAt: Instant, at now: Instant) {
        own.note(now - sentAt >= Self.shortest, since: sentAt, at: now)
    }

    func tendToBeCommon(at now: Instant) -> Bool { common.areRepeated(at: now) }

    /// One stall of the local nodeos counts once, however often the peers' reports change meanwhile.
    mutating func note(isStalling: Bool, doOthersStall: Bool, at now: Instant) {
        common.note(isStalling && (doOthersStall || common.isOpen), since: now, at: now)
    }
}

extension NodeosGuard {
    func isStalling(at now: Instant) -> Bool {
        control.stalls.areGoingOn(waitingSince: control.infoCall?.sentAt, at: now)
    }

    /// Call this several times a second.
    mutating func watchStalls(_ facts: Facts) {
        let others = peers.values.lazy.filter { $0.nodeos != nil }
        let doOthersStall = !others.isEmpty && others.allSatisfy(\.isStalling)
        control.stalls.note(isStalling: isStalling(at: facts.now), doOthersStall: doOthersStall, at: facts.now)
    }
}
