// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// A situation in which the product is known to keep fewer blocks than a plain producer. Documentation/other-producers.md
/// states each as a limit. The faults are injected all the same, and the report counts what they cost.
enum KnownShortfall: String, CaseIterable {
    /// The leader's nodeos begins its turn before the peers' reports show that it lags. With Savanna, the finalizers do
    /// not vote for that branch.
    case lagBeginsJustBeforeTurn = "a lag that began just before the turn"
    /// The previous producer's late blocks are the better branch for a moment, and the successor's nodeos continues that.
    case changeOfLeaderDuringFork = "a change of leader during a fork"

    /// Two seconds of lag, one until the next report, and the intervals at which the heads are read.
    private static let timeToNoticeLag = milliseconds(3500)

    /// - Parameter faults: those injected in the turn and shortly before it.
    func explains(_ turn: Turn, faults: [PlannedFault], changesOfLeader: Int, hasSavanna: Bool) -> Bool {
        faults.contains { fault in
            switch (self, fault.kind) {
            case (.lagBeginsJustBeforeTurn, .machine(.nodeosLags, hitsLeader: true)):
                hasSavanna && turn.start - fault.at < Self.timeToNoticeLag
            case (.changeOfLeaderDuringFork, .chain(.lateBlocks(let late, _))): changesOfLeader > 0 && late + 1 == turn
            default: false
            }
        }
    }
}
