// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Vocabulary

/// On a chain with several producers, a planned change waits until the region's producer has finished its turn.
struct TurnWait {
    /// How often a command waits, since it may miss the gap between two turns.
    static let maxWaits = 3

    let milliseconds: Int64
    private let region: String

    /// Returns nil if there is nothing to wait for.
    init?(_ region: RegionView) { self.init(region.leaderStatus) }

    init?(_ leader: StatusDocument?) {
        guard let leader, let wait = leader.production.turnEndsInMS, wait.value > 0 else { return nil }
        milliseconds = Int64(wait.value.rounded(.up))
        region = printable(leader.peer.region, limit: 64)
    }

    var text: String {
        "\(region) makes blocks, or is about to: waits \(tenths(Double(milliseconds))), until after its turn (--now does not wait)"
    }
}
