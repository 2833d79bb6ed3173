// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import Vocabulary

// What the console's prompt shows of all regions.

extension ClusterView {
    /// The chain's head as far as a standby region can know it. Its own log ends where it last produced.
    public func chainHead(seenFrom region: RegionView) -> UInt32? {
        func heads(of region: RegionView) -> [UInt32] {
            let nodeos = region.answers.compactMap(\.status.nodeos)
            return nodeos.filter { $0.reachable && $0.condition != .diverged }.compactMap(\.head?.blockNum)
        }
        // The nodeos of a region that has returned may be ahead, on an orphaned branch.
        if let active = regions.first(where: { $0.isActive == true }) {
            return (heads(of: active) + [active.head?.blockNum].compactMap(\.self)).max()
        }
        let reports = region.heardEverywhere.compactMap(\.report).filter { $0.state == .active }
        return (heads(of: region) + reports.compactMap(\.head?.blockNum)).max()
    }

    public var hasAlarm: Bool { !alarms.isEmpty || regions.contains { !$0.alarms.isEmpty } }

    /// The regions that `status` would complain about. One that only misses another is not in trouble itself.
    public var troubledRegions: [RegionView] {
        regions.filter { region in
            let hasOwnCause = region.findings.rootCauses.contains {
                $0.severity >= .warning && $0.check != .regionsAnswer
            }
            return region.name != nil && (region.up == 0 || hasOwnCause || isAllStandby)
        }
    }
}
