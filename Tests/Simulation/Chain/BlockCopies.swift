// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Guard
import Raft
import ReplicatedState
import Simulation
import Vocabulary

/// The facts for the check that a log drops no block which fewer than two nodeos have had, unless the peer says so.
struct BlockCopies {
    /// By host: the highest block that its nodeos has ever called irreversible.
    var irreversible: [Int: UInt32] = [:]
    /// By host: the latest blocks that it has announced as dropped.
    var announced: [Int: ClosedRange<UInt32>] = [:]
}

extension GuardedRun {
    func noteOwnBlocks(_ report: GuardReport, on host: Int) {
        group.hosts[host].replica?.noteBlocks(of: report.nodeos, at: PeerID(host + 1))
        copies.irreversible[host] = max(copies.irreversible[host] ?? 0, report.nodeos?.irreversible ?? 0)
    }

    func noteTrim(through index: LogIndex, on host: Int) {
        // A later activation may take blocks out of the chain, or repeat one in its own entry.
        guard group.hosts[host].replica?.state.region.activatedEpoch == Epoch(1),
            let block = (group.entry(at: index, on: host)?.blockID).flatMap(chain.block), block.isCommitted,
            copies.irreversible.values.count(where: { $0 >= block.number }) < 2
        else { return }
        // The announcement follows the write.
        timeline.after(0) { [self] in
            checkers.count("forced trims")
            checkers.check(
                copies.announced[host].map { $0.upperBound >= block.number } == true, "two copies",
                "peer \(host + 1) drops block \(block.number), which fewer than two nodeos have had")
        }
    }
}
