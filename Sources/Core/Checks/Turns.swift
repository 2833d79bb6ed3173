// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

// The producer's last turns, as the peers of a region know them together.

extension [StatusDocument] {
    /// The last three, oldest first. A peer knows only the turns since its start, and one that lags or is cut off may not
    /// know the newest, so each turn is taken from the peer that has seen most of it.
    public var lastTurns: [StatusDocument.Turn] {
        let reporters = compactMap(\.evidence).filter { $0.chain != nil }
        // A peer without a quorum gets none of the blocks that the others commit.
        let informed = reporters.contains(where: \.inQuorum) ? reporters.filter(\.inQuorum) : reporters
        let reports = Dictionary(grouping: informed.flatMap { $0.chain?.turns ?? [] }, by: \.at)
        return reports.sorted { $0.key < $1.key }.suffix(3).compactMap { $0.value.max { $0.knowledge < $1.knowledge } }
    }
}

extension [StatusDocument.Turn] {
    /// Turns from before an activation or the end of a pause say nothing about how the region produces now.
    public var sinceServiceBegan: Self { Array(self[(lastIndex { $0.outOfService == true }.map { $0 + 1 } ?? 0)...]) }
}

extension StatusDocument.Turn {
    public var isWhole: Bool { slots == 12 }

    /// The most blocks that the chain can have of it.
    fileprivate var surviving: Int { kept ?? made }
    fileprivate var lost: Int { slots &- surviving }
    /// Orders the reports of one turn. A peer may not have learnt of a fork yet.
    fileprivate var knowledge: (Int, Int, Int, Int) { (made, slots, lost, kept == nil ? 0 : 1) }
}

extension CheckInput {
    private func withTurns(_ check: (_ last: StatusDocument.Turn, _ all: [StatusDocument.Turn]) -> String?)
        -> Check.Outcome
    {
        let turns = all.lastTurns.sinceServiceBegan
        guard isInService, status.nodeos?.scheduled != false, let last = turns.last else {
            return .skipped("no turn was due")
        }
        return Check.Outcome(finding: check(last, turns))
    }

    var lastTurnOutcome: Check.Outcome {
        withTurns { last, _ in
            guard last.isWhole, last.surviving == 0 else { return nil }
            if last.kept == nil { return "no block of the last turn has been seen" }
            return last.made == 0 ? "the last turn was missed" : "the chain dropped the last turn"
        }
    }

    /// One change of leader, or one late block, costs a slot and is no pattern. An empty last turn has its own check.
    var shortTurnsOutcome: Check.Outcome {
        withTurns { last, turns in
            let isEachShort = turns.count { $0.lost > 0 && $0.surviving > 0 } == 3
            // Where all turns are the group's, one outage can shorten two.
            // An outage that has ended in the last turn is no repetition either.
            let hasResumed = turns.dropLast().last?.surviving == 0
            let areTwoMuchShorter = all.isAmongOthers && last.lost > 1 && turns.count { $0.lost > 1 } > 1
            guard last.surviving > 0, isEachShort || areTwoMuchShorter && !hasResumed else { return nil }
            return "the last turns lost \(enumeration(turns.map { "\($0.lost)" })) of their blocks"
        }
    }
}
