// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft

// A provisional block is in the log, but nothing proves that it is part of the chain. So it must not be shown, and must
// not get a rival either. `GroupState.head` never holds it, which keeps it from everything that shows or sends blocks.
// Only the choice of a base and the limits of signing read `lastBlock`. Snapshots keep it apart from the head, too.
//
// Rule "survivor's block": a survivor's uncommitted last block stays provisional until an activation chooses the base,
// also across a restart and on the peers that rejoin.
//
// Say peer 3 survives alone, with block 41 as an uncommitted entry. Either leader 1 counted peer 3's copy and published
// 41, or peers 1 and 2 continued with another 41. If peer 3 showed its block, it could publish a rival. If it dropped
// the block and continued from 40, it could sign a rival. So it keeps the block to itself until the chain shows which
// one it has.

/// A provisional block, and why it is one. Blocks between it and the head are provisional with it.
struct ProvisionalBlock: Hashable, Sendable {
    enum Origin: Hashable, Sendable {
        /// It was uncommitted when a survivor went on alone. The lost peers may have published it, or replaced it.
        case survival
        /// The region committed it late, and another one may have taken over without it: see LateCommits.swift. The
        /// entries from this one on are affected.
        case lateCommit(from: LogIndex)

        /// Whether this entry, if it is accepted, says what has become of the block.
        func isDecided(by entry: Entry) -> Bool {
            switch self {
            case .survival: entry.kind == .block || entry.branchChange?.discardsOrphans == true
            // A block that is orphaned is then kept from clients and nodes like the others: see `Replica.mayHaveOrphaned`.
            case .lateCommit: entry.branchChange.map { $0.base != nil || $0.orphanedFrom != nil } ?? false
            }
        }
    }

    var block: Head
    var origin: Origin
}

extension GroupState {
    /// A block above the head that may or may not be part of the chain.
    public var provisional: Head? { doubt?.block }

    /// The last block that the group may have published. It is no proof of a commit.
    public var lastBlock: Head? { provisional ?? head }

    /// The last entry that may be shown as committed. A survivor's log does not have its provisional block.
    ///
    /// Rule "readers stop": whatever reads blocks from the log stops here, or asks `Replica.hasCommitted`. Say east has
    /// committed 51e late. The entry is below Raft's commit index, so a reader that stopped only there would show the
    /// block, or confirm its transactions.
    public var lastShownIndex: LogIndex {
        if case .lateCommit(let first) = doubt?.origin { first - 1 } else { index }
    }

    /// The provisional block was committed late. Any base ends the doubt about it.
    public var hasLateBlock: Bool { lastShownIndex < index }

    /// The state with the provisional block as its head. Entries are applied to this form, so all peers accept the same
    /// entries, whether or not they doubt that block.
    var settled: GroupState {
        var state = self
        state.settle()
        return state
    }

    mutating func settle() { (head, doubt) = (lastBlock, nil) }

    /// Makes `proved` the head again, and the last block provisional if it is another one.
    mutating func unsettle(to proved: Head?, as origin: ProvisionalBlock.Origin) {
        if let last = lastBlock, last != proved {
            (head, doubt) = (proved, ProvisionalBlock(block: last, origin: origin))
        }
    }
}

extension Replica {
    /// Another region is known to have become active after this one.
    public var wasOvertaken: Bool { state.region.superseded != nil || regions.activated(after: state) != nil }
}
