// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import ProducerHA
import Raft

// Whether the local nodeos may produce, and whether another peer should lead instead.

extension NodeosGuard {
    /// Why this peer may not produce now, or nil if it may. Never cache the result: the lease can end at any time.
    package var obstacleToProducing: CanProduceReason? {
        if let groupObstacle {
            if groupObstacle == .termNotApplied, groupNeedsChain { return obstacle ?? .nodeosBehind }
            // The check of the chain waits for nodeos.
            if groupObstacle == .askingMembers, obstacle == .nodeosUnreachable { return .nodeosUnreachable }
            return groupObstacle
        }
        if groupState.head == nil { return obstacle ?? .nodeosBehind }
        return isDraining ? .draining : obstacle
    }

    /// Why this peer may not produce although the group would let it.
    package var obstacle: CanProduceReason? {
        let status = nodeosStatus
        if status.isReachable, !unexpectedProducers.isEmpty { return .nodeosOtherProducers }
        switch status.condition {
        case .unreachable: return .nodeosUnreachable
        case .wrongChain: return .nodeosWrongChain
        case .unsupported: return .nodeosUnsupported
        case .behind: return .nodeosBehind
        case .diverged: return .nodeosDiverged
        case .well:
            if hasClockTrouble || status.clockOffset != nil { return .nodeosClockOff }
            return status.isWithoutVotes ? .nodeosWithoutVotes : nil
        }
    }

    /// A wrong clock, this machine's or nodeos's, would give blocks a wrong time.
    private var hasClockTrouble: Bool { isClockOff || stampedAhead != nil }

    /// nodeos could produce or follow at once.
    package var isHealthy: Bool {
        !hasClockTrouble && !isSignerFailing && !isOrphaned && !lacksVotes && lag == nil && isNodeosSteady
            && !cannotBeResumed
    }

    /// A new leader's nodeos has missed a call. It owes no block yet, and a hand-over interrupts nothing.
    private var cannotBeResumed: Bool { !nodeosStatus.isReachable && !overdue.hasStarted && groupObstacle == nil }

    /// What the other peers are told. A short outage is no reason to hand over, but no successor should have one.
    package var couldTakeOver: Bool { isHealthy && nodeosStatus.isReachable && !owesPause && !isFarBehind }

    /// More than a backlog of early blocks explains, for example after a start from a snapshot.
    private var isFarBehind: Bool {
        if case .behind(let blocks) = nodeosStatus.condition { blocks > ProducerSchedule.turn } else { false }
    }

    /// This peer follows, and its nodeos has not confirmed the pause. It may be the one whose hang moved leadership.
    private var owesPause: Bool {
        [.resumed, .unknown].contains(nodeosStatus.production) && [.notLeader, .noLeader].contains(groupObstacle)
    }

    /// nodeos may produce, and has not made the block that is due.
    package var isBlockOverdue: Bool {
        guard !isCommitting, groupObstacle == nil, let own = groupState.head?.block.slot else { return false }
        let head = producers == .all ? own : max(own, nodeosStatus.headTime ?? own)
        let (now, wallClock) = (now, wallClock)
        let isOverdue = { [self] (schedule: ProducerSchedule?) in
            overdue.isOverdue(
                after: head, schedule: schedule, isSignatureOutstanding: outstandingDigest != nil, at: now,
                wallClock: wallClock)
        }
        return isOverdue(turns.schedule) || turns.schedulesThatMayHaveBegun(at: now).contains(where: isOverdue)
    }
}
