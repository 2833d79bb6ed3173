// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft

/// Notices a nodeos that stalls, whether it produces or not. The peers tell each other, because such a nodeos seems healthy
/// until a call has timed out, and between two stalls.
struct Stalls: Sendable {
    /// A `get_info` that takes a whole slot.
    static let shortest = Duration.milliseconds(500)
    /// After a common stall, each nodeos lags behind another one for a moment.
    private static let catchingUp = Duration.seconds(1)
    /// The longest time between two stalls that belong together.
    private static let memory = Duration.seconds(10)

    private var latest: (endedAt: Instant, isRepeated: Bool)?
    private var isStalled = false

    /// nodeos is in a stall, is catching up after one, or keeps having them.
    /// - Parameter waitingSince: when the call was sent that nodeos has not answered yet.
    func areGoingOn(waitingSince: Instant?, at now: Instant) -> Bool {
        if let waitingSince, now - waitingSince >= Self.shortest { return true }
        return latest.map { now - $0.endedAt < ($0.isRepeated ? Self.memory : Self.catchingUp) } ?? false
    }

    mutating func callEnded(sentAt: Instant, at now: Instant) {
        let isLate = now - sentAt >= Self.shortest
        if isLate {
            let isRepeated = latest.map { isStalled ? $0.isRepeated : sentAt - $0.endedAt < Self.memory } ?? false
            latest = (now, isRepeated)
        }
        isStalled = isLate
    }
}

extension NodeosGuard {
    /// Longer than a peer needs to report that its nodeos does not answer either.
    private static let patienceWithStall = Duration.seconds(2)

    func isStalling(at now: Instant) -> Bool {
        control.stalls.areGoingOn(waitingSince: control.infoCall?.sentAt, at: now)
    }

    /// The local nodeos stalls like that of every successor, so a hand-over would only cost a further block.
    func awaitsRecovery(_ facts: Facts) -> Bool {
        guard doAllStall(facts) else { return false }
        // A nodeos that has begun its turn on an old block does not recover from that.
        let isOnOldBranch =
            isOwnSlot(facts) && chainHead(facts)?.slot == facts.state.head?.block.slot && lag(facts) != nil
        return !isOnOldBranch && facts.now - (worseThanOthersSince ?? facts.now) < Self.patienceWithStall
    }

    /// Call this several times a second.
    mutating func watchStalls(_ facts: Facts) {
        let isWorse = doAllStall(facts) && !facts.replica.peersWithHealthyNodeos.isEmpty && isFailingNow(facts)
        worseThanOthersSince = isWorse ? worseThanOthersSince ?? facts.now : nil
    }

    private func doAllStall(_ facts: Facts) -> Bool {
        facts.isLeader && !status.isPortClosed && isStalling(at: facts.now)
            && facts.replica.peersWithHealthyNodeos.allSatisfy { peers[$0]?.isStalling == true }
    }

    /// Between two turns, no block can show that empty slots are over.
    private func isFailingNow(_ facts: Facts) -> Bool {
        fault(facts) != nil || record.emptySlots != nil && isOwnSlot(facts)
    }

    private func isOwnSlot(_ facts: Facts) -> Bool {
        guard producers != .all, let last = BlockTimestamp(containingUnixMilliseconds: facts.wallClock) else {
            return true
        }
        return turns.schedule?.nextSlot(of: producers.contains, after: last)?.slot == last.slot &+ 1
    }
}
