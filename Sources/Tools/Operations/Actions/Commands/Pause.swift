// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Vocabulary

extension ConfirmationPrompt {
    public static func pausing(_ region: String, _ isPaused: Bool) -> Self {
        Self(
            text: isPaused
                ? "Pause \(shown(region))? It produces nothing until it is resumed."
                : "Resume \(shown(region))? It produces again if it is active.")
    }
}

extension OperationRunner {
    /// `prodha pause` and `prodha resume`.
    public func setPaused(_ isPaused: Bool, _ request: OperationRequest) -> CommandResult {
        perform(request) { attempt in
            let region: RegionView = attempt.region
            try attempt.confirm(.pausing(region.label, isPaused))
            let answer: RegionDocument = try attempt.send(
                isPaused ? Endpoints.pause : Endpoints.resume, RegionRequest())
            let state: String =
                answer.paused ? "is paused" : answer.regionActive ? "may produce" : "is standby, and not paused"
            guard answer.changed else {
                let pause: String = region.pause.map { "; \($0.attribution())" } ?? ""
                let already: String = answer.paused || answer.regionActive ? " already" : ""
                return attempt.run.unchanged(
                    "\(region.label) \(state)\(already) (epoch \(answer.epoch))\(pause)", answer.facts)
            }
            let head: String = answer.head.map { ", block \($0.blockNum) is the last" } ?? ""
            let rest: String = answer.paused ? "\(head); prodha resume ends it" : ""
            return attempt.run.done("\(region.label) \(state) now (epoch \(answer.epoch))\(rest)", answer.facts)
        }
    }
}
