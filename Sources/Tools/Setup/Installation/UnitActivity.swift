// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// What systemd knows about the end of a nodeos.
package enum UnitActivity: Sendable {
    /// Somebody has stopped or masked the unit. systemd may have killed nodeos for taking too long.
    case stopped
    /// The unit was started, and nodeos has crashed or has refused to start.
    case failed
    /// No known unit runs nodeos, or the unit shows neither.
    case unknown

    static let properties: ShellCommand =
        "LoadState,ActiveState,SubState,Result,InactiveEnterTimestampMonotonic"

    /// - Parameter shown: the values of `properties`.
    init(shown: [String: String]) {
        func value(_ name: String) -> String? { shown[name] }
        // A unit that has not run in this boot is inactive, too.
        let hasRun: Bool = value("InactiveEnterTimestampMonotonic") ?? "0" != "0"
        if value("LoadState") == "masked" || value("Result") == "timeout" || value("ActiveState") == "deactivating"
            || value("ActiveState") == "inactive" && hasRun
        {
            self = .stopped
        } else {
            self = value("ActiveState") == "failed" || value("SubState") == "auto-restart" ? .failed : .unknown
        }
    }
}

extension PeerFiles {
    package var unitActivity: UnitActivity {
        service?.unit.map { UnitActivity(shown: $0.properties(UnitActivity.properties)) } ?? .unknown
    }
}
