// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Vocabulary

/// The region that produces, as far as some peers know.
struct ActiveRegion {
    /// Nil if they know of none.
    let name: String?

    init(_ statuses: [StatusDocument]) {
        let reports = statuses.flatMap { status in
            let own = status.production
            let others = status.regions.compactMap(\.report).map {
                (region: $0.region, epoch: $0.epoch, isActive: $0.state == .active, since: $0.activatedEpoch)
            }
            return [(status.peer.region, own.epoch, own.regionActive, own.activatedEpoch)] + others
        }
        let latest = reports.grouped(by: \.region).compactMap { $0.elements.max { $0.epoch < $1.epoch } }
        // A lost region stays active in the last report of it, and the one that was forced has a later activation.
        name = latest.filter(\.isActive).max { $0.since < $1.since }?.region
    }

    /// A standby that no longer hears the active region can neither be switched to, nor stop that region after a forced switch.
    func requireOther(than leaving: [String]) throws(CommandError) {
        guard let name, leaving.contains(name) else { return }
        throw .refused(
            .neededByGroup,
            "\(name) is the active region. Switch to another one first, with prodha failover, and with --force if \(name) is lost"
        )
    }
}
