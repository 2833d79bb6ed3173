// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

package enum ClockLead {
    /// By how much this machine's clock is ahead of the median of all clocks, at least; nil without a measurement. Of two
    /// clocks that differ, both count as off, because nobody can tell which is right.
    /// - Parameter links: each other clock minus this one, which is uncertain by half the round trip.
    package static func of(_ links: [(offset: Duration, roundTrip: Duration)]) -> Duration? {
        let certain = links.map { offset, roundTrip in
            offset > .zero ? max(.zero, offset - roundTrip / 2) : min(.zero, offset + roundTrip / 2)
        }
        guard certain.count > 1 else { return certain.first.map { .zero - $0 } }
        let all = (certain + [.zero]).sorted()
        let (lower, upper) = (all[(all.count - 1) / 2], all[all.count / 2])
        return .zero - (lower > .zero ? lower : min(upper, .zero))
    }
}

extension NodeosGuard.Facts {
    /// Nil unless two other clocks are known, because one does not show which is right.
    /// - Parameter isKnownOff: two have shown that before. Then one is enough to show that it is still so.
    func clockLead(isKnownOff: Bool) -> Duration? {
        let measured = links.compactMap { link in link.clockOffset.map { ($0, link.roundTrip) } }
        return measured.count > 1 || isKnownOff ? ClockLead.of(measured) : nil
    }
}
