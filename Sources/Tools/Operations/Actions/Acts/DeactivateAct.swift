// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import Vocabulary

/// `prodha deactivate`.
public struct DeactivateAct: Act {
    public init() {}

    public var name: String { "deactivate" }
    public var endpoint: RegionEndpoint { Endpoints.deactivate }

    public func settled(in region: RegionView, _ run: ActRun) -> ActOutcome? {
        // A new group that waits for its peers would become active by itself.
        let mayStart: Bool = region.epoch == .first && region.leaderStatus?.evidence.standbyReason != nil
        return mayStart ? nil : run.settled(region, toBeActive: false)
    }

    public func change(in region: RegionView) -> RegionRequest { RegionRequest(expects: region.epoch) }

    public func question(about region: String) -> ActQuestion {
        ActQuestion(text: "Make \(region) standby? It produces nothing until it is activated.")
    }

    public func outcome(of document: RegionDocument, in region: RegionView, _ run: ActRun, runner: ActRunner)
        -> ActOutcome
    {
        var outcome = run.changedActivity(of: region, to: document)
        if let other = region.regionLeftByForce {
            outcome.message +=
                ". This does not take the forced switch back: \(other) stops as well when it hears of it. To continue the "
                + "branch of \(other), run there: \(Check.ownBranch(of: other))"
        }
        return outcome
    }
}

extension RegionView {
    /// The region that was active before this one was forced. A peer that has just started may not know which one that was.
    fileprivate var regionLeftByForce: String? {
        guard activatedEpoch?.isForced == true else { return nil }
        return heard.max { $0.report?.activatedEpoch ?? .unset < $1.report?.activatedEpoch ?? .unset }
            .map { printable($0.name, limit: 64) }
    }
}
