// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// A situation in which the product is known to keep fewer blocks than a plain producer. Documentation/other-producers.md
/// states each as a limit. The faults are injected all the same, and the report counts what they cost.
enum KnownShortfall: String, CaseIterable {
    /// The previous producer's late blocks are the better branch for a moment, and the successor's nodeos continues that.
    case changeOfLeaderDuringFork = "a change of leader during a fork"

    /// - Parameter faults: those injected in the turn and shortly before it.
    func explains(_ turn: Turn, faults: [PlannedFault], changesOfLeader: Int, hasSavanna: Bool) -> Bool {
        faults.contains { fault in
            switch (self, fault.kind) {
            case (.changeOfLeaderDuringFork, .chain(.lateBlocks(let late, _))): changesOfLeader > 0 && late + 1 == turn
            default: false
            }
        }
    }
}
