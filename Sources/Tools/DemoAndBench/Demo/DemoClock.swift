// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import Antelope
import FoundationEssentials

/// The time since the demonstration's start, and the slots in which blocks are due. The wall clock is read only once,
/// so setting it moves no slot.
struct DemoClock: Sendable {
    private let start = ContinuousClock.now
    let grid: SlotGrid

    init(blockIntervalMS: Int64) {
        let unixMilliseconds = Int64(Date.now.timeIntervalSince1970 * 1000)
        grid = SlotGrid(intervalMS: blockIntervalMS, unixMillisecondsAtStart: unixMilliseconds)
    }

    func now() -> Duration { .now - start }

    /// Returns false when the task was cancelled meanwhile.
    func sleep(until time: Duration) async -> Bool {
        (try? await Task.sleep(until: start + time, clock: .continuous)) != nil
    }
}

/// Slots of equal length, aligned to the wall clock. Slot 0 contains the start of the demonstration.
struct SlotGrid: Sendable, Hashable {
    let intervalMS: Int64
    let unixMillisecondsAtStart: Int64

    /// Whether block timestamps match real time. The chain's slots are 500 ms long, so faster blocks run ahead.
    var followsWallClock: Bool { intervalMS >= 500 }
    var interval: Duration { .milliseconds(intervalMS) }
    private var firstSlot: Int64 { unixMillisecondsAtStart / intervalMS }

    func slot(atUnixMilliseconds instant: Int64) -> Int { Int(instant / intervalMS - firstSlot) }

    func slot(at time: Duration) -> Int {
        slot(atUnixMilliseconds: unixMillisecondsAtStart + Int64(max(0, time / .milliseconds(1))))
    }

    private func unixMilliseconds(of slot: Int) -> Int64 { (firstSlot + Int64(slot)) * intervalMS }

    func start(of slot: Int) -> Duration { .milliseconds(unixMilliseconds(of: slot) - unixMillisecondsAtStart) }

    func timestamp(of slot: Int) -> BlockTimestamp? {
        BlockTimestamp(containingUnixMilliseconds: unixMilliseconds(of: slot))
    }
}
