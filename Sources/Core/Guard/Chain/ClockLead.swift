// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

package enum ClockLead {
    /// Another clock minus this one, which is uncertain by half the round trip.
    package typealias Link = (offset: Duration, roundTrip: Duration)

    /// By how much this machine's clock is ahead of the median of all clocks, at least; nil without a measurement. Of two
    /// clocks that differ, both count as off, because nobody can tell which is right.
    package static func of(_ links: [Link]) -> Duration? {
        guard !links.isEmpty else { return nil }
        let (lower, upper) = middle(of: links)
        guard links.count > 1 else { return .zero - lower - upper }
        return .zero - (lower > .zero ? lower : min(upper, .zero))
    }

    /// Whether this machine's clock is near the median, whichever half is right if the clocks are evenly split.
    package static func isNearMedian(_ links: [Link], within tolerance: Duration) -> Bool {
        let (lower, upper) = middle(of: links)
        return max(.zero - lower, upper) < tolerance
    }

    /// The two middle offsets of all clocks. They are one and the same if their number is odd.
    private static func middle(of links: [Link]) -> (lower: Duration, upper: Duration) {
        let certain = links.map { offset, roundTrip in
            offset > .zero ? max(.zero, offset - roundTrip / 2) : min(.zero, offset + roundTrip / 2)
        }
        let all = (certain + [.zero]).sorted()
        return (all[(all.count - 1) / 2], all[all.count / 2])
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
