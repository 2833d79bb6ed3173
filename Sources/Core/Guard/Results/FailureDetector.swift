// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Leadership
import Raft
import ReplicatedState
import Vocabulary

// The failure detector: all that the guard knows against the local nodeos as the producer, as one `Diagnosis`.
// `OverdueBlockWatch` sees missing blocks, `ProductionRecord` keeps the results, and `StallDetector` times the calls.

/// Counts the group's blocks in consecutive slots.
struct BlockRun {
    private(set) var termOfLastWholeTurn: Term?
    private var run: (last: BlockTimestamp, length: UInt32)?

    mutating func blockWasCommitted(in slot: BlockTimestamp, term: Term) {
        let before = run.map { $0.last.slot &+ 1 == slot.slot ? $0.length : 0 } ?? 0
        run = (slot, min(before + 1, ProducerSchedule.turn))
        if run?.length == ProducerSchedule.turn || termOfLastWholeTurn == nil { termOfLastWholeTurn = term }
    }
}

extension NodeosGuard {
    package func diagnosis(_ facts: Facts) -> Diagnosis {
        var result = Diagnosis()
        result.isBlockOverdue = isBlockOverdue(facts)
        result.fault = fault(isBlockOverdue: result.isBlockOverdue, facts)
        (result.shortfall, result.failedInTerm) = (record.shortfall, record.forOthers.failedInTerm)
        (result.hasEnded, result.isReadyToProduce) = (status.isPortClosed, status.isReadyToProduce)
        result.failedCheck = record.failedCheck
        result.leavesSlotsEmpty = record.emptySlots != nil
        result.haveDropsCeased = record.haveDropsCeased
        result.isStalling = isStalling(at: facts.now)
        result.peersThatStall = Set(peers.lazy.filter(\.value.isStalling).map(\.key))
        result.haveAllStalledLately = control.stalls.tendToBeCommon(at: facts.now)
        result.termOfLastWholeTurn = blockRun.termOfLastWholeTurn ?? 0
        result.isOwnSlot = isOwnSlot(facts)
        result.isOnOldBranch =
            result.isOwnSlot && chainHead(facts)?.slot == facts.state.head?.block.slot && lag(facts) != nil
        return result
    }

    private func fault(isBlockOverdue: Bool, _ facts: Facts) -> HandOverCause? {
        guard !holdsSurvivorsBlock(facts) else { return nil }
        // Every nodeos of a group that yields has the other signer's blocks as its head.
        if facts.groupObstacle == .otherSigner, status.isDiverged { return nil }
        guard !isHealthy(facts) else { return isBlockOverdue ? .lateBlock : nil }
        if let obstacle = obstacle(facts) { return .obstacle(obstacle) }
        if let blocks = lag(facts) { return .lag(blocks: blocks) }
        return lacksVotes(facts) ? .noVotes : .unhealthy
    }

    private func isOwnSlot(_ facts: Facts) -> Bool {
        guard producers != .all, let last = BlockTimestamp(containingUnixMilliseconds: facts.wallClock) else {
            return true
        }
        return turns.schedule?.nextSlot(of: producers.contains, after: last)?.slot == last.slot &+ 1
    }
}
