// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Vocabulary

// What `activate` and `deactivate` have in common.

extension Attempt {
    /// Nil unless the region has the state already. A switch that is under way refuses both commands.
    func resultIfAlready(active: Bool) throws(CommandError) -> CommandResult? {
        guard let production = region.leaderStatus?.production, production.epoch.isSet else { return nil }
        guard region.openSwitch == nil else {
            throw .refused(
                .peerError(.switchRunning),
                "a switch has begun and not ended; finish it with prodha failover --resume or --rollback")
        }
        guard region.standing == (active ? .active : .standby) else { return nil }
        let state: String = production.regionActive ? "active" : "standby"
        let pause: String = production.regionActive && production.paused ? ", and paused until prodha resume" : ""
        return run.unchanged(
            "\(region.label) is \(state) already (epoch \(production.epoch))\(pause)",
            ["epoch": production.epoch, "region_active": production.regionActive, "paused": production.paused])
    }

    func resultOfActivity(_ answer: RegionDocument) -> CommandResult {
        let head: String? = answer.head.map {
            answer.regionActive ? ", from block \($0.blockNum)" : ", after block \($0.blockNum)"
        }
        let pause: String = answer.regionActive && answer.paused ? "; it is paused until prodha resume" : ""
        let state: String = answer.regionActive ? "active" : "standby"
        return run.result(
            answer.changed ? .done : .unchanged,
            "\(region.label) is \(state) now (epoch \(answer.epoch))\(head ?? "")\(pause)", answer.facts)
    }
}

extension RegionDocument {
    var facts: Tree {
        [
            "epoch": epoch, "region_active": regionActive, "paused": paused, "index": index,
            "head_block_num": head?.blockNum,
        ]
    }
}
