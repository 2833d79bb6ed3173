// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import ProducerHA
import Raft

// What this peer concludes from the reports of the other regions.

extension Replica {
    var openSwitchText: String? {
        state.region.openSwitch.map { "the switch \($0.id), \($0.summary), has begun and not ended" }
    }

    /// Why this region must not be activated, except by a switch or by force.
    func objectionToActivation(at now: Instant) -> (kind: ErrorKind, why: String)? {
        switch regions.objection(toActivating: state.region, at: now) {
        case nil: return nil
        case .switchIsOpen: return (.switchRunning, openSwitchText ?? "a switch has begun and not ended")
        case .hasHandedOver:
            return (.switchRunning, "this region has handed over, and the other one may just become active")
        case .isSilent(let name):
            let heardAt = regions.heard[name].map { $0.currentAt ?? $0.at }
            let heard = heardAt.map { "was heard \(Int64((now - $0).inSeconds)) s ago" } ?? "has not been heard"
            return (.otherRegionSilent, "whether region \(name) is active is not known: it \(heard)")
        case .isActive(let name, let epoch):
            return (
                .otherRegionActive,
                "region \(name) says that it is active (epoch \(epoch)); prodha failover stops it first"
            )
        }
    }
}
