// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import ReplicatedState

/// Finds the block of the producer's last slot in nodeos's chain, once after each start of the peer or of nodeos.
///
/// `BlocksFromElsewhere` sees only what arrives while the peer runs. Say a backup is put behind its gates just after the plain
/// producer's turn. For two minutes no block of the producer would arrive, and an activation would begin beside that producer.
enum LastTurnSearch: Equatable {
    case due
    /// The last block up to `slot` has a height in this range. nodeos has been asked for the one in its middle.
    case searching(slot: BlockTimestamp, heights: ClosedRange<UInt32>, best: NodeosHeader?)
    case done
}

extension NodeosGuard {
    /// Call this whenever nodeos's status or the schedule may have changed.
    mutating func searchLastTurnIfDue(_ facts: Facts) {
        guard lastTurnSearch == .due, isAmongOthers, status.isReachable, let head = status.reportedHead,
            let headSlot = status.headTime
        else { return }
        let logged = facts.state.lastBlock?.block.slot.slot ?? 0
        // A head of the producer itself may be one that was never published.
        guard status.hasHead(ofOtherThan: producers) else { return }
        guard let slot = turns.schedule?.earliest(ofLast: 1, slotsOf: producers.contains, upTo: headSlot),
            slot.slot > logged
        else {
            lastTurnSearch = .done
            return
        }
        // Each slot has at most one block.
        let lowest = head.blockNumber - min(head.blockNumber - 1, headSlot.slot - slot.slot)
        askForMiddle(of: lowest...head.blockNumber, upTo: slot, best: nil)
    }

    private mutating func askForMiddle(of heights: ClosedRange<UInt32>, upTo slot: BlockTimestamp, best: NodeosHeader?)
    {
        lastTurnSearch = .searching(slot: slot, heights: heights, best: best)
        actions.append(.call(.lastTurn, .headerAt(heights.middle)))
    }

    mutating func lastTurnSearchWasAnswered(_ result: Result<NodeosAnswer, NodeosFailure>, _ facts: Facts) {
        guard case .searching(let slot, let heights, var best) = lastTurnSearch else { return }
        guard case .success(.header(let header)) = result else {
            // Any other failure would repeat itself, or nodeos has ended.
            if case .failure(.late) = result { lastTurnSearch = .due } else { lastTurnSearch = .done }
            return
        }
        var (low, high) = (heights.lowerBound, heights.upperBound)
        // Without a block log, nodeos lacks the earlier blocks.
        if let found = header?.slot, found > slot {
            high = heights.middle - 1
        } else {
            (low, best) = (heights.middle + 1, header ?? best)
        }
        guard low > high else { return askForMiddle(of: low...high, upTo: slot, best: best) }
        lastTurnSearch = .done
        if let best, let found = best.slot, producers.contains(best.producer) {
            noteBlockFromElsewhere(best.id, in: found, facts)
        }
        searchForBase(facts)
    }
}

extension ClosedRange<UInt32> {
    fileprivate var middle: UInt32 { lowerBound + (upperBound - lowerBound) / 2 }
}
