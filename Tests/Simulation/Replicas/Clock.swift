// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft

/// One machine's clocks. The monotonic one runs at a rate of its own from an origin of its own. It stands still only while a
/// hypervisor stops the machine.
struct Clock {
    /// Clock seconds per true second.
    var rate: Double
    var origin: Int64
    /// By how much the time of day is wrong, in nanoseconds.
    var wallError: Int64 = 0 {
        didSet { mostBehind = max(mostBehind, -wallError) }
    }
    /// By how much the time of day was ever behind.
    private(set) var mostBehind: Int64 = 0

    init(rate: Double, origin: Int64) {
        self.rate = rate
        self.origin = origin
    }

    func reading(at time: TrueTime) -> Instant {
        let now = origin + Int64(Double(time) * rate)
        return Instant(nanoseconds: now, wallAhead: Self.epoch + time + wallError - now)
    }

    /// The time of day when the run began, in nanoseconds since 1970.
    private static let epoch = BlockTimestamp(slot: World.firstSlot).unixMilliseconds * 1_000_000

    /// The first true time at which it shows this reading or a later one.
    func time(of reading: Instant) -> TrueTime {
        var time = Int64((Double(reading.nanoseconds - origin) / rate).rounded(.down))
        while self.reading(at: time) < reading { time += 1 }
        return time
    }

    /// Accounts for a pause of this length, after which the time of day was corrected.
    mutating func stoodStill(for length: Int64) { origin -= Int64(Double(length) * rate) }
}
