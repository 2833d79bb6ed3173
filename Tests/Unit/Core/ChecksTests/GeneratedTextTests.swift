// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Checks
import Foundation
import Repository
import Testing

/// The sample alerts and the reference follow from the table. `PRODHA_UPDATE_SNAPSHOTS=1` writes them anew.
@Suite struct GeneratedTextTests {
    private func expect(_ text: String, in path: String, after start: String, before end: String) throws {
        let isUpToDate = try Repository.isUpToDate(path, between: (start, end), text: text)
        #expect(isUpToDate, "PRODHA_UPDATE_SNAPSHOTS=1 writes \(path) anew")
    }

    @Test func theSampleHasAnAlertForEveryCheckThatPeersMake() throws {
        func rule(_ check: Check, isOfPeer: Bool) -> String {
            guard let alert = check.alert else { return "" }
            let series = "prodha_check_failed{check=\"\(check.name)\"}"
            // Only the leader has all the facts about the group.
            let ofGroup = "max by (job, region) (\(series) and on (job, region, peer) prodha_is_leader == 1)"
            let who = isOfPeer ? "peer {{ $labels.region }}/{{ $labels.peer }}" : "region {{ $labels.region }}"
            // A check of the group does not say which peer it means, so only that of a peer can name the unit.
            let ofPeer =
                "{{ with printf `prodha_unit_info{job=%q,instance=%q}` $labels.job $labels.instance | query }}"
                + "{{ . | first | label `unit` }}{{ end }}"
            let remedy = check.remedy(
                region: "{{ $labels.region }}", peer: isOfPeer ? "{{ $labels.peer }}" : "ID",
                unit: isOfPeer ? ofPeer : "UNIT")
            let action = remedy + (remedy.contains("UNIT") ? " (prodha doctor names the unit)" : "")
            let pause =
                switch check.snapshotAllowance {
                case .ownPeer: " unless on (job, region, peer) prodha_snapshot_pause == 1"
                case .anyPeer: " unless on (job\(isOfPeer ? "" : ", region")) prodha_snapshot_pause == 1"
                case nil: ""
                }
            return """
                      - alert: \(alert.name)
                        expr: \(isOfPeer ? series : ofGroup) == 1\(pause)
                        for: \(alert.delay)
                        labels: {severity: \(alert.severity)}
                        annotations:
                          summary: "{{ $labels.job }}: \(who): \(check.label)"
                          description: "prodha doctor has the finding. Expected: \(check.promise)."
                          action: "\(action)"

                """
        }
        let rules = Check.ofGroup.map { rule($0, isOfPeer: false) } + Check.ofPeer.map { rule($0, isOfPeer: true) }
        try expect(
            rules.joined(), in: "Config/alerts.yaml", after: "# begin of the checks\n", before: "# end of the checks")
    }

    @Test(arguments: ["group", "peer"]) func theReferenceListsEveryCheck(of scope: String) throws {
        let rows = (scope == "peer" ? Check.ofPeer : Check.ofGroup).map { check in
            let alert = check.alert.map { "`\($0.name)`" } ?? ""
            return
                "| `\(check.name)` | \(check.severity.rawValue) | \(check.promise) | \(check.remedy(region: "REGION", peer: "ID", unit: "prodha@ID", service: "prodha")) | \(alert) |\n"
        }
        try expect(
            "| check | severity | passes if | remedy | alert |\n|---|---|---|---|---|\n" + rows.joined(),
            in: "Documentation/reference/checks.md", after: "<!-- \(scope) checks -->\n", before: "<!-- end -->")
    }
}
