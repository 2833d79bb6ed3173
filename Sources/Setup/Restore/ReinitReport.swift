// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import ChainFiles
import Operations
import Vocabulary

/// The plan or the result of `prodha reinit`.
public struct ReinitReport {
    var outcome: OutcomeKind
    var plan: RestorePlan?
    var lines: [String]
    /// The folders with what this restore and earlier ones have replaced.
    var movedAside: [String] = []
    var isReady = false

    private var deleteCommand: ShellCommand? {
        movedAside.isEmpty ? nil : movedAside.reduce("rm -r") { "\($0) \($1)" }
    }

    public var text: String {
        (lines + (deleteCommand.map { ["When you no longer need the replaced files:", "  \($0)"] } ?? [])).printedLines
    }

    public var document: Tree {
        [
            "schema_version": 1, "outcome": outcome.rawValue, "changed": outcome == .done, "ready": isReady,
            "source": plan?.source.document, "block_log": plan?.blockLog.document,
            "state_history": plan?.history.document, "warnings": plan?.warnings ?? [], "moved_aside": movedAside,
            "delete_command": deleteCommand?.description, "text": lines,
        ]
    }
}

extension RestorePlan {
    func lines(_ facts: RestoreFacts, dataFolder: String, stop: [ShellCommand], start: [ShellCommand]) -> [String] {
        let first =
            switch source {
            case .existing(let offer):
                "Copy \(offer.text), \(sizeText(offer.bytes)) and "
                    + "\(span(Double(facts.now.unixMilliseconds - offer.time.unixMilliseconds))) old, and verify it\(offer.sha256 == nil ? " without a checksum" : "")."
            case .new(let maker): "Have the nodeos of \(maker.peer.name) make a snapshot, copy it, and verify it."
            }
        let steps = [
            [first], ["Stop nodeos\(stop.first.map { ": \($0)" } ?? ".")"],
            ["Move its state in \(dataFolder) aside. safety.dat is not touched."] + fateLines,
            ["Load the snapshot."], ["Start nodeos: \(start.last ?? "")"], ["Wait until it has caught up."],
        ]
        return [facts.nodeos.text, "Plan:"]
            + steps.enumerated().flatMap { number, lines in
                ["  \(number + 1). \(lines[0])"] + lines.dropFirst().map { "     \($0)" }
            } + warnings.map { "! \($0)" }
    }

    var fateLines: [String] {
        [("block log", blockLog), ("state history", history)].compactMap { name, fate in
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
        case .faulty(let finding): "nodeos runs, but is not healthy: \(finding)."
        case .ended(.missing): "nodeos does not run, and has no state."
        case .ended(.clean): "nodeos does not run. Its database is clean, so it may be enough to start it."
        case .ended(.dirty): "nodeos has ended with a dirty database."
        case .ended(.inUse): "nodeos does not answer."
        }
    }
}

extension RestoreFacts.Offer {
    var text: String {
        switch place {
        case .peer(let peer): "the snapshot of block \(block.blockNumber) from \(peer.name)"
        case .file(let path): "the snapshot of block \(block.blockNumber) from \(path)"
        }
    }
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
