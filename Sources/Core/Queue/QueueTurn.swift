// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope

extension ProducerSchedule {
    /// Whether a transaction that nodeos gets now goes into a block of the producers selected by `own`.
    ///
    /// The group's last block shows that its turn has begun, also where nodeos is ahead of the clock. The slot after
    /// the next must be the group's too: a transaction may just miss a block, and the last block of a turn is the one
    /// that a fork drops most often.
    /// - Parameters:
    ///   - last: the slot of the group's last block.
    ///   - now: in milliseconds since 1970.
    public func isOpenToQueue(of own: (Name) -> Bool, after last: BlockTimestamp, at now: Int64) -> Bool {
        guard !producers.isEmpty, now < last.unixMilliseconds + BlockTimestamp.slotMilliseconds else { return false }
        return (1...2).allSatisfy { own(producer(at: BlockTimestamp(slot: last.slot &+ $0))) }
    }

    /// The producer whose turn contains this slot. The schedule must not be empty.
    private func producer(at time: BlockTimestamp) -> Name { producers[Int(time.slot / Self.turn) % producers.count] }
}
