// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit

extension ConfirmationPrompt {
    public static func confirming(_ region: String) -> Self {
        Self(
            text: "If another region is producing, the chain forks. Type the name of the region (\(shown(region))) to "
                + "confirm that none is: ",
            expected: shown(region))
    }
}

extension OperationRunner {
    /// `prodha confirm`: the operator confirms that no other region is producing, and vouches for what the options say.
    public func confirm(_ word: StartWord = StartWord(), _ request: OperationRequest) -> CommandResult {
        perform(request) { attempt in
            let region: RegionView = attempt.region
            if let other = region.signOfOtherActiveRegion {
                attempt.run.remark = nil
                throw CommandError.refused(
                    .peerError(.otherRegionActive), "\(other); stop it first, or switch with prodha failover")
            }
            try attempt.confirm(.confirming(region.label))
            var change: RegionRequest = RegionRequest(expects: region.epoch)
            word.add(to: &change)
            let answer: RegionDocument = try attempt.send(Endpoints.confirm, change)
            let facts: Tree = ["epoch": answer.epoch, "region_active": answer.regionActive, "index": answer.index]
            guard answer.changed else {
                return attempt.run.unchanged("\(region.label) waits for no confirmation (epoch \(answer.epoch))", facts)
            }
            return attempt.run.done(
                "\(region.label) is confirmed (epoch \(answer.epoch)): it asks no other region before it produces\(word.effects)",
                facts)
        }
    }
}
