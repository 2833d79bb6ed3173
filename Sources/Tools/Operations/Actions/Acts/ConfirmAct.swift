// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit

/// `prodha confirm`: the operator confirms that no other region is producing, and vouches for what the options say.
public struct ConfirmAct: Act {
    let word: StartWord

    public init(word: StartWord = StartWord()) { self.word = word }

    public var name: String { "confirm" }
    public var endpoint: RegionEndpoint { Endpoints.confirm }

    public func objection(to region: RegionView, in view: ClusterView, _ run: ActRun) -> ActOutcome? {
        guard let other = region.signOfOtherActiveRegion else { return nil }
        var run = run
        run.remark = nil
        return run.outcome(
            .refused, reason: ErrorKind.otherRegionActive.name,
            "nothing was done: \(other); stop it first, or switch with prodha failover")
    }

    public func change(in region: RegionView) -> RegionRequest {
        var change = RegionRequest(expects: region.epoch)
        word.add(to: &change)
        return change
    }

    public func question(about region: String) -> ActQuestion {
        ActQuestion(
            text: "If another region is producing, the chain forks. Type the name of the region (\(region)) to "
                + "confirm that none is: ",
            expected: region)
    }

    public func outcome(of document: RegionDocument, in region: RegionView, _ run: ActRun, runner: ActRunner)
        -> ActOutcome
    {
        let facts: Tree = [
            "epoch": document.epoch, "region_active": document.regionActive,
            "index": document.index,
        ]
        guard document.changed else {
            return run.outcome(
                .unchanged, "\(region.label) waits for no confirmation (epoch \(document.epoch)); nothing was done",
                facts)
        }
        return run.outcome(
            .done,
            "\(region.label) is confirmed (epoch \(document.epoch)): it asks no other region before it produces\(word.effects)",
            facts)
    }
}
