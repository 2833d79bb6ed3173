// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Checks
import CommandKit
import Vocabulary

extension OperationRunner {
    /// The other regions confirm an activation with their next reports. Until then nobody should be told to override them.
    private static let confirmationTime: Duration = .seconds(5)

    /// For a command that is meant to start production. If the region still does not produce, this adds what helps.
    public func namingNextStep(after outcome: CommandResult) -> CommandResult {
        guard outcome.kind.isSuccess else { return outcome }
        var step: String?
        Poll(timeout: Self.confirmationTime).run { () -> Poll.Step<Void> in
            let view: ClusterView = client.clusterView()
            step = view.stepToProduction(in: outcome.region)
            let isUnconfirmed: Bool = view.region(named: outcome.region)?.state.reason == .regionUnconfirmed
            return .unless(isUnconfirmed ? "the other regions have not confirmed it yet" : nil)
        }
        guard let step else { return outcome }
        var result: CommandResult = outcome
        result.message += ". \(step)"
        return result
    }
}

extension ClusterView {
    /// Nil if the region produces, or will by itself, or if nothing is known about it.
    func stepToProduction(in name: String?) -> String? {
        guard let region = region(named: name) else { return nil }
        if region.state == .standby, activeRegion(seenFrom: region) != nil {
            return "To let \(region.label) produce: " + shell("prodha failover --region \(region.label)")
        }
        if region.state == .standby, isAllStandby, let way = wayToStart { return "Nothing produces; to start: \(way)" }
        let reasons: [Finding] = region.findings.filter {
            [.production, .regionActive, .regionsAnswer].contains($0.check) && $0.severity == .critical
        }
        guard region.awaitsOperator, let finding = reasons.first.map(region.rootCause) else { return nil }
        return "\(region.label) does not produce yet: \(finding.sentence); \(finding.remedy)"
    }
}

extension RegionView {
    fileprivate var awaitsOperator: Bool {
        switch state {
        case .standby, .stopped: true
        case .waiting(let reason, _): [.regionUnconfirmed, .otherSigner].contains(reason)
        // The outcome names `prodha resume` by itself.
        case .paused: false
        case .producing, .severalMayProduce, .unknown, .unreachable: false
        }
    }
}
