// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import Testing

@Suite struct UnreadableTests {
    @Test func whatAPeerMayNotReadIsAFindingOfItsCheck() throws {
        let checks: [String: WritableKeyPath<StatusDocument.Unreadable, String?>] = [
            "disk_space": \.nodeosData, "stop_timeout": \.unit, "reboots": \.apt, "snapshot_runs": \.snapshots,
        ]
        for (check, subject) in checks {
            var unreadable = StatusDocument.Unreadable()
            unreadable[keyPath: subject] = "/closed"
            let findings = Group { $0.peers[1].evidence.unreadable = unreadable }.findings
            #expect(findings.map(\.check.name) == [check])
            #expect(findings.allSatisfy { $0.text.contains("/closed") && $0.remedy.hasPrefix("on 10.0.0.2") })
        }
    }
}
