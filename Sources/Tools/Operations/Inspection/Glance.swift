// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import Vocabulary

// What the console's prompt shows of all regions.

extension ClusterView {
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
