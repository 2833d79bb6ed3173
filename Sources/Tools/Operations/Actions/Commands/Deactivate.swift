// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import Vocabulary

extension ConfirmationPrompt {
    public static func deactivating(_ region: String) -> Self {
        Self(text: "Make \(shown(region)) standby? It produces nothing until it is activated.")
    }
}

extension OperationRunner {
    /// `prodha deactivate`.
    public func deactivate(_ request: OperationRequest) -> CommandResult {
        perform(request) { attempt in
            let region: RegionView = attempt.region
            // A new group that waits for its peers would become active by itself.
            let mayStart: Bool = region.epoch == .first && region.leaderStatus?.evidence.standbyReason != nil
            if !mayStart, let result = try attempt.resultIfAlready(active: false) { return result }
            try attempt.confirm(.deactivating(region.label))
            var result: CommandResult = attempt.resultOfActivity(
                try attempt.send(Endpoints.deactivate, RegionRequest(expects: region.epoch)))
            if let other = region.regionLeftByForce {
                result.message +=
                    ". This does not take the forced switch back: \(other) stops as well when it hears of it. To continue the "
                    + "branch of \(other), run there: \(Check.ownBranch(of: other))"
            }
            return result
        }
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
