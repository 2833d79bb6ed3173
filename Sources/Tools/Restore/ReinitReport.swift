// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import ChainFiles
import Checks
import CommandKit
import Operations
import Vocabulary

/// The plan or the result of `prodha reinit`.
public struct ReinitReport {
    var outcome: OutcomeKind
    var plan: RestorePlan?
    var lines: [String]
    /// The folders with what this restore has replaced.
    var movedAside: [String] = []
    /// Those of them that have a block log which must stay.
    var retained: [String] = []
    var isReady = false

    private var deleteCommand: ShellCommand? {
        let folders = movedAside.filter { !retained.contains($0) }
        return folders.isEmpty ? nil : folders.reduce("rm -r") { "\($0) \($1)" }
    }

    public var text: String {
        let keep = retained.map { "Keep \($0): it may have the only copy of its blocks." }
        return
            (lines + keep + (deleteCommand.map { ["When you no longer need the replaced files:", "  \($0)"] } ?? []))
            .printedLines
    }

    public var document: Tree {
        [
            "schema_version": 1, "outcome": outcome.rawValue, "changed": outcome == .done, "ready": isReady,
            "source": plan?.source.document, "block_log": plan?.blockLog.document,
            "state_history": plan?.history.document, "traces": plan?.traces.document, "state": plan?.state.document,
            "warnings": plan?.warnings ?? [], "moved_aside": movedAside,
            "retained": retained, "delete_command": deleteCommand?.description, "text": lines,
        ]
    }
}

extension RestorePlan {
    func lines(_ facts: RestoreFacts, dataFolder: String, stop: [ShellCommand], start: [ShellCommand]) -> [String] {
        let first =
            switch source {
            case .existing(let offer) where offer.isCopied:
                "Verify \(offer.text), which is on this machine's disk already."
            case .existing(let offer):
                "\(offer.copiedBytes > 0 ? "Continue to copy" : "Copy") \(offer.text), \(sizeText(offer.bytes)) and "
                    + "\(span(Double(facts.now.unixMilliseconds - offer.time.unixMilliseconds))) old, and verify it\(offer.sha256 == nil ? " without a checksum" : "")."
            case .new(let maker): "Have the nodeos of \(maker.peer.name) make a snapshot, copy it, and verify it."
            }
        let stateStep =
            switch state {
            case .movedAside: "Move its state in \(dataFolder) aside."
            case .moved(let folder): "Move its state to \(folder), because its own disk has no room for a second one."
            case .deleted: "Delete its state, which no nodeos can use, to make room for the new one."
            }
        let steps = [
            [first], ["Stop nodeos\(stop.first.map { ": \($0)" } ?? ".")"],
            ["\(stateStep) safety.dat is not touched."] + fateLines,
            ["Load the snapshot."], ["Start nodeos: \(start.last ?? "")"], ["Wait until it has caught up."],
        ]
        return [facts.nodeos.text, "Plan:"]
            + steps.enumerated().flatMap { number, lines in
                ["  \(number + 1). \(lines[0])"] + lines.dropFirst().map { "     \($0)" }
            } + warnings.map { "! \($0)" }
    }

    /// What it moves aside or deletes, beyond the state that every restore moves.
    var losses: [String] {
        let fates: [(String, Fate)] = [("block_log", blockLog), ("state_history", history), ("traces", traces)]
        return fates.filter { $1 != .kept && $1 != .absent }.map(\.0) + (state == .deleted ? ["state"] : [])
    }

    /// The operator of another machine confirms the plan of a dry run, and nodeos's files may change before the real one.
    func requireConsent(toLose confirmed: [String]?) throws(CommandError) {
        guard let confirmed, !losses.allSatisfy(confirmed.contains) else { return }
        throw .refused(.planOutdated, "the restore would now replace more than the plan said, so repeat this command")
    }

    var fateLines: [String] {
        [("block log", blockLog), ("state history", history), ("trace API's log", traces)].compactMap { name, fate in
            switch fate {
            case .absent: nil
            case .kept: "The \(name) is kept."
            case .replaced(let reason): "The \(name) cannot be kept, and is moved aside: \(reason)."
            }
        }
    }
}

extension RestoreFacts.Nodeos {
    fileprivate var text: String {
        switch self {
        case .producing, .healthy: "nodeos is healthy."
        case .writingSnapshot: "nodeos is busy with a snapshot."
        case .ended(.unusable(let reason)): "nodeos does not run, and cannot start with its state: \(reason)."
        case .faulty(let finding): "nodeos runs, but is not healthy: \(finding)."
        case .ended(.missing): "nodeos does not run, and has no state."
        case .ended(.clean): "nodeos does not run. Its database is clean, so it may be enough to start it."
        case .ended(.dirty): "nodeos has ended with a dirty database."
        case .ended(.inUse): "nodeos does not answer."
        }
    }
}

extension RestoreFacts.Offer {
    var text: String { "the snapshot of block \(block.blockNumber) from \(originText)" }

    var originText: String {
        switch place {
        case .peer(let peer): peer.name
        case .file(let path): origin ?? path
        }
    }
}

extension RestoreRoom.StateFate {
    fileprivate var document: Tree { ["fate": self == .deleted ? "deleted" : "moved_aside"] }
}

extension RestorePlan.Source {
    fileprivate var document: Tree {
        switch self {
        case .new(let maker): return ["kind": "new", "region": maker.peer.target.region, "peer": maker.peer.target.id]
        case .existing(let offer):
            let file: String? = if case .file(let path) = offer.place { path } else { nil }
            return [
                "kind": file == nil ? "kept" : "file", "region": offer.peer?.target.region,
                "peer": offer.peer?.target.id,
                "file": file, "block_num": offer.block.blockNumber, "block_id": offer.block.hex, "bytes": offer.bytes,
                "sha256": offer.sha256,
            ]
        }
    }
}

extension RestorePlan.Fate {
    fileprivate var document: Tree {
        switch self {
        case .absent: ["fate": "absent"]
        case .kept: ["fate": "kept"]
        case .replaced(let reason): ["fate": "moved_aside", "reason": reason]
        }
    }
}

/// "[#####.....] 50 % of 12 MiB".
func progressBar(_ done: UInt64, of total: UInt64) -> String {
    let percent = Int(Double(done) * 100 / Double(max(total, done, 1)))
    let bar = String(repeating: "#", count: percent / 5) + String(repeating: ".", count: 20 - percent / 5)
    return "[\(bar)] \(percent) % of \(sizeText(total))"
}
