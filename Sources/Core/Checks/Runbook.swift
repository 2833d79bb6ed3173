// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

/// A page of Documentation/runbooks. The raw value is its name.
public enum Runbook: String, CaseIterable, Sendable {
    case machineDown = "machine-down"
    case nodeosDown = "nodeos-down"
    case powerFailure = "power-failure"
    case quorumLost = "quorum-lost"
    case disksLost = "disks-lost"
    case regionLost = "region-lost"
    case regionReturns = "region-returns"
    case finalityLost = "finality-lost"
    /// The table of all symptoms.
    case troubleshooting

    public var file: String { "\(rawValue).md" }
    /// Where the package installs it.
    public var path: String { "/usr/share/doc/prodha/\(file)" }
}

extension ClusterView {
    /// That of the gravest event. Nil if the findings' remedies are all that there is to do.
    public var runbook: Runbook? {
        let answering: [RegionView] = regions.filter { $0.up > 0 }
        func fails(_ checks: Check..., in some: [RegionView]? = nil) -> Bool {
            (some ?? answering).flatMap(\.findings).contains {
                checks.contains($0.check) && $0.severity >= .warning && !$0.isExpected
            }
        }
        func hasLostAllNodeos(_ region: RegionView) -> Bool {
            let nodeos = region.peers.compactMap(\.status?.nodeos)
            return nodeos.count > 1 && nodeos.allSatisfy { !$0.reachable }
        }
        if answering.isEmpty {
            // A refused token is no outage.
            return regions.flatMap(\.peers).contains { $0.report.failure?.isDenial == true } ? nil : .machineDown
        }
        if !alarms.isEmpty || fails(.safety, .oneGroup, .oneProcess) { return .troubleshooting }
        if answering.count < regions.count, answering.allSatisfy({ $0.isActive == false }) {
            return .regionLost
        }
        if fails(.quorum) { return answering.contains(where: \.lacksVotes) ? .disksLost : .quorumLost }
        if fails(.chainFinal) { return .finalityLost }
        // A region that returns from a power failure has dirty nodeos, and its restore may discard blocks.
        let superseded: [RegionView] = answering.filter { $0.superseded != nil }
        if answering.contains(where: { $0.superseded == nil && hasLostAllNodeos($0) }), fails(.nodeosAnswers) {
            return .powerFailure
        }
        if fails(.lostTransactions) || fails(.nodeosAnswers, .nodeosBranch, in: superseded) { return .regionReturns }
        if fails(.nodeosAnswers, .nodeosBranch) { return .nodeosDown }
        if fails(.localPeer, .peersAnswer) { return .machineDown }
        return answering.flatMap(\.findings.complaints).contains { $0.impact == .critical } ? .troubleshooting : nil
    }
}
