// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Checks
import CommandKit
import Vocabulary

/// Why `prodha reinit` does not touch nodeos's files.
enum RestoreRefusal: Error, Equatable {
    /// What the block log may be the only copy of.
    enum Blocks: Equatable {
        /// The log is damaged, so its range is not known.
        case unknown
        /// No other way leads from the snapshot to the head. No consent gives this block up.
        case needed(UInt32)
        case history(from: UInt32)
    }

    /// Why no nodeos makes a new snapshot.
    enum LackOfMaker: Equatable {
        case onlyLeader(cost: String)
        case obstacles([String])
        case sourceIsNamed
        case noHealthyNodeos
    }

    case producing
    case writingSnapshot
    /// An operator has begun to work on nodeos since the automatic restore made its plan.
    case operatorIsAtWork
    case neededByGroup(risk: String)
    case branchUndecided
    case finalBranch(FinalBranch, isDirty: Bool)
    case hasLastBlocks
    /// With the objection to each snapshot that exists, by its height.
    case noSnapshot([UInt32: SnapshotObjection], LackOfMaker)
    case onlyCopy(of: Blocks, replacedBecause: String)

    var error: CommandError { .refused(cause, text) }

    private var cause: FailureCause {
        switch self {
        case .producing, .neededByGroup: .neededByGroup
        case .writingSnapshot, .operatorIsAtWork: .otherWork
        case .branchUndecided, .finalBranch, .hasLastBlocks, .onlyCopy(of: .needed, _): .blocksNeeded
        case .onlyCopy: .onlyBlockLog
        case .noSnapshot(_, .onlyLeader): .onlyLeader
        case .noSnapshot: .noSnapshot
        }
    }

    private var text: String {
        switch self {
        case .producing: return "this nodeos produces. Let another peer lead first: prodha transfer"
        case .writingSnapshot:
            return "this nodeos is busy with a snapshot. Wait until it has caught up, or give --force"
        case .operatorIsAtWork: return "an operator has started nodeos, or has put its peer into maintenance"
        case .neededByGroup(let risk): return "the group needs this nodeos: \(risk)"
        case .branchUndecided:
            return
                "no region is known to be active, so this nodeos's branch may still be the one that continues. Choose a branch "
                + "first, as prodha status says; to give this one up all the same, give --force"
        case .finalBranch(let final, let isDirty):
            let start: String = isDirty ? "start a nodeos of this region on its own block log, and " : ""
            return "a restore could end finality for good, because \(final.reason). To keep that branch, \(start)run: "
                + "\(final.command). If it must be given up, \(Check.locksRunbook)"
        case .hasLastBlocks:
            return "no other nodeos has this one's last blocks; link the others to it, or switch regions first"
        case .noSnapshot(let objections, let lack):
            let ofOffers: [String] = objections.sorted { $0.key > $1.key }.map {
                "the snapshot of block \($0.key) \($0.value.text)"
            }
            return "there is no snapshot to use: \((ofOffers + [lack.text]).joined(separator: "; "))"
        case .onlyCopy(let blocks, let reason):
            return "the block log cannot stay (\(reason)), and it may be the only copy of \(blocks.text)"
        }
    }
}

/// Why an existing snapshot cannot be used.
enum SnapshotObjection: Equatable {
    case laterFormat
    case offTheChain
    case notInBlockLog
    case unverified

    fileprivate var text: String {
        switch self {
        case .laterFormat: "is from a later nodeos than this one"
        case .offTheChain: "is not on the continued chain"
        case .notInBlockLog: "is of another block than the one in the block log"
        case .unverified: "cannot be verified, because no peer has that block (--nodeos-url names a node to ask)"
        }
    }
}

extension RestoreRefusal.LackOfMaker {
    fileprivate var text: String {
        switch self {
        case .onlyLeader(let cost): "only the leader could make one: \(cost). To accept that, give --allow-leader"
        case .obstacles(let all): "no nodeos can make one now: \(all.joined(separator: "; "))"
        case .sourceIsNamed: "--from allows no other source. Leave it out to use any peer"
        case .noHealthyNodeos: "no healthy nodeos answers that could make one. Give --from a snapshot file"
        }
    }
}

extension RestoreRefusal.Blocks {
    /// The blocks, and the remedy.
    fileprivate var text: String {
        let remedy: String = "Restore or start another nodeos first, or give --nodeos-url a node that has"
        return switch self {
        case .unknown: "its blocks. To move it aside all the same, give --replace-block-log"
        case .needed(let number): "block \(number). \(remedy) it"
        case .history(let oldest):
            "the blocks from \(oldest) on. \(remedy) the history; to move the log aside all the same, give --replace-block-log"
        }
    }
}
