// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope

/// Notices that hand-overs for a late block do not help, because producing overloads whichever machine leads. Each of
/// them costs a block that might still have come.
struct CommonLateness {
    /// One return of leadership may be due to an unrelated fault of the successor.
    private static let tries = 2

    /// Since the group last made twelve blocks in a row.
    private var handOvers = 0
    private var run: (last: BlockTimestamp, length: UInt32)?

    /// Leadership has come back each time, and nobody has done better meanwhile.
    var isProved: Bool { handOvers >= Self.tries }

    mutating func handedOver() { handOvers = min(handOvers + 1, Self.tries) }

    mutating func blockWasCommitted(in slot: BlockTimestamp) {
        let before = run.map { $0.last.slot &+ 1 == slot.slot ? $0.length : 0 } ?? 0
        run = (slot, min(before + 1, ProducerSchedule.turn))
        if run?.length == ProducerSchedule.turn { handOvers = 0 }
    }
}
