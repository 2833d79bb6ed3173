// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes

/// `prodha deactivate`.
public struct DeactivateAct: Act {
    public init() {}

    public var name: String { "deactivate" }
    public var endpoint: RegionEndpoint { Endpoints.deactivate }

    public func settled(in region: RegionView, _ run: ActRun) -> ActOutcome? { run.settled(region, toBeActive: false) }

    public func change(in region: RegionView) -> RegionRequest { RegionRequest(expects: region.epoch) }

    public func question(about region: String) -> ActQuestion {
        ActQuestion(text: "Make \(region) standby? It produces nothing until it is activated.")
    }

    public func outcome(of document: RegionDocument, in region: RegionView, _ run: ActRun, runner: ActRunner)
        -> ActOutcome
    {
        run.changedActivity(of: region, to: document)
    }
}
