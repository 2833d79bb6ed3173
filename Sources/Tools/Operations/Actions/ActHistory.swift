// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Vocabulary

// Finds the outcome of an act in the history, if the leader's answer was lost.

extension ActRunner {

    /// Looks for the request in the peers' histories. One peer's record proves that it was committed.
    func findInHistory(_ region: RegionView, _ run: ActRun) -> HistoryEntry? {
        for peer in region.peers where peer.status != nil {
            let entries = inspector.history(of: peer)?.entries ?? []
            if let entry = entries.last(where: { $0.act?.operation == run.metadata.operation }) { return entry }
        }
        return nil
    }

    /// Returns nil while the entry has no result.
    func outcome(of entry: HistoryEntry, _ run: ActRun) -> ActOutcome? {
        let facts: Tree = ["index": entry.index, "epoch": entry.epoch]
        let evidence = "its answer was lost, and the history has it as entry \(entry.index)"
        let ending = entry.outcome.map { "; \(printable($0))" } ?? ""
        return switch entry.result {
        case .done: run.outcome(.done, "it was done: \(evidence)\(ending)", facts)
        case .failed: run.outcome(.failed, reason: "transfer_failed", "it failed: \(evidence)\(ending)", facts)
        default: nil
        }
    }
}
