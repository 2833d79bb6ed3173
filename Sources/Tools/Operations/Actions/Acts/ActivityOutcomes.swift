// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Vocabulary

// What `activate` and `deactivate` have in common.

extension ActRun {
    /// Ends the act if the region has the state already, or if a switch is under way.
    func settled(_ region: RegionView, toBeActive: Bool) -> ActOutcome? {
        guard let production = region.leaderStatus?.production, production.epoch.isSet else { return nil }
        if region.openSwitch != nil {
            return outcome(
                .refused, reason: ErrorKind.switchRunning.name,
                "nothing was done: a switch has begun and not ended; finish it with prodha failover --resume or --rollback"
            )
        }
        guard region.standing == (toBeActive ? .active : .standby) else { return nil }
        let state = production.regionActive ? "active" : "standby"
        let pause = production.regionActive && production.paused ? ", and paused until prodha resume" : ""
        return outcome(
            .unchanged, "\(region.label) is \(state) already (epoch \(production.epoch))\(pause); nothing was done",
            ["epoch": production.epoch, "region_active": production.regionActive, "paused": production.paused])
    }

    func changedActivity(of region: RegionView, to document: RegionDocument) -> ActOutcome {
        let facts: Tree = [
            "epoch": document.epoch, "region_active": document.regionActive, "paused": document.paused,
            "index": document.index, "head_block_num": document.head?.blockNum,
        ]
        let head = document.head.map {
            document.regionActive ? ", from block \($0.blockNum)" : ", after block \($0.blockNum)"
        }
        let pause = document.regionActive && document.paused ? "; it is paused until prodha resume" : ""
        let state = document.regionActive ? "active" : "standby"
        return outcome(
            document.changed ? .done : .unchanged,
            "\(region.label) is \(state) now (epoch \(document.epoch))\(head ?? "")\(pause)", facts)
    }
}
