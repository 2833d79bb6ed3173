// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Leadership
import Raft
import ReplicatedState
import Vocabulary

// Whether the local nodeos may produce, and whether another peer should lead instead.

extension NodeosGuard {
    /// Why this peer may not produce now, or nil if it may. Never cache the result: the lease can end at any time.
    package func obstacleToProducing(_ facts: Facts) -> CanProduceReason? {
        if let ofGroup = facts.groupObstacle {
            if ofGroup == .termNotApplied, facts.needsChain { return obstacle(facts) ?? .nodeosBehind }
            // The check of the chain waits for nodeos.
            if ofGroup == .askingMembers, !status.isReachable { return .nodeosUnreachable }
            return ofGroup
        }
        if facts.state.head == nil { return obstacle(facts) ?? .nodeosBehind }
        return drain.isDraining ? .draining : obstacle(facts)
    }

    /// Why this peer may not produce although the group would let it.
    package func obstacle(_ facts: Facts) -> CanProduceReason? {
        NodeosFault.obstacles.first { has($0, facts) }?.obstacle
    }

    /// The same as `obstacleToProducing`, but nil only once nodeos is resumed and gets its signatures.
    package func visibleObstacle(_ facts: Facts) -> CanProduceReason? {
        if let obstacle = obstacleToProducing(facts) { return obstacle }
        if isSignerFailing(at: facts.now) { return .nodeosSignerFailed }
        return status.isReadyToProduce ? nil : .nodeosPaused
    }

    /// This must follow from the present time. Say all clocks are corrected by 20 s, and the leader's nodeos makes block 18 at
    /// once. That block is too early only until `AgreedClock` trusts the new time. A stored mark would forbid block 19 for good.
    func isHeadStampedAhead(_ facts: Facts) -> Bool {
        guard let block = stampedAhead, block.id != facts.state.head?.block.id else { return false }
        return secondsAhead(block.slot, facts) != nil
    }

    /// nodeos could produce or follow at once.
    package func isHealthy(_ facts: Facts) -> Bool {
        !NodeosFault.impairing.contains { has($0, facts) }
    }

    /// What the other peers are told.
    func fitness(_ facts: Facts) -> NodeosFitness {
        guard status.isReachable, !owesPause(facts), !facts.replica.isForbidden() else { return .unusable }
        if couldTakeOver(facts) { return .healthy }
        guard !control.hung.isHeld else { return .unusable }
        let isNearHead =
            switch status.condition {
            case .well, .behind: !isFarBehind
            case .diverged: control.proposableHead(facts.now) != nil
            case .unreachable, .wrongChain, .unsupported: false
            }
        return isNearHead && !NodeosFault.breaking.contains { has($0, facts) } ? .degraded : .faulty
    }

    /// A short outage is no reason to hand over, but no successor should have one.
    func couldTakeOver(_ facts: Facts) -> Bool {
        isHealthy(facts) && status.isReachable && !owesPause(facts) && !isFarBehind
    }

    /// More than a backlog of early blocks explains, for example after a start from a snapshot.
    private var isFarBehind: Bool {
        if case .behind(let blocks) = status.condition { blocks > ProducerSchedule.turn } else { false }
    }

    /// This peer follows, and its nodeos has not confirmed the pause. It may be the one whose hang moved leadership.
    private func owesPause(_ facts: Facts) -> Bool {
        [.resumed, .unknown].contains(status.production) && [.notLeader, .noLeader].contains(facts.groupObstacle)
    }

    /// The slot of the latest block of any producer.
    private func latestSlot(_ facts: Facts) -> BlockTimestamp? {
        guard let own = facts.state.head?.block.slot else { return nil }
        return producers == .all ? own : max(own, status.headTime ?? own)
    }

    /// The time until the slot of the group's next block, negative if that block is late. Followers know it, too.
    package func timeToNextBlock(_ facts: Facts) -> Duration? {
        latestSlot(facts).flatMap { overdue.nextSlot(after: $0, turns.schedule) }
            .map { .milliseconds($0.unixMilliseconds - facts.wallClock) }
    }

    /// nodeos may produce, and has not made the block that is due.
    func isBlockOverdue(_ facts: Facts) -> Bool {
        guard !facts.isCommitting, facts.groupObstacle == nil, let head = latestSlot(facts) else { return false }
        let isOverdue = { (schedule: ProducerSchedule?) in
            overdue.isOverdue(
                after: head, schedule: schedule, isSignatureOutstanding: outstandingDigest != nil, at: facts.now,
                wallClock: facts.wallClock)
        }
        return isOverdue(turns.schedule) || turns.schedulesThatMayHaveBegun(at: facts.now).contains(where: isOverdue)
    }
}
