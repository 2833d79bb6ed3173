// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Vocabulary

/// `prodha pause` and `prodha resume`.
public struct PauseAct: Act {
    let isPaused: Bool

    public init(isPaused: Bool) { self.isPaused = isPaused }

    public var name: String { isPaused ? "pause" : "resume" }
    public var endpoint: RegionEndpoint { isPaused ? Endpoints.pause : Endpoints.resume }

    public func change(in region: RegionView) -> RegionRequest { RegionRequest() }

    public func question(about region: String) -> ActQuestion {
        ActQuestion(
            text: isPaused
                ? "Pause \(region)? It produces nothing until it is resumed."
                : "Resume \(region)? It produces again if it is active.")
    }

    public func outcome(of document: RegionDocument, in region: RegionView, _ run: ActRun, runner: ActRunner)
        -> ActOutcome
    {
        let state =
            document.paused ? "is paused" : document.regionActive ? "may produce" : "is standby, and not paused"
        let head = document.head.map { ", block \($0.blockNum) is the last" } ?? ""
        let facts: Tree = [
            "epoch": document.epoch, "paused": document.paused,
            "region_active": document.regionActive, "index": document.index,
            "head_block_num": document.head?.blockNum,
        ]
        guard document.changed else {
            let pause = region.pause.map { "; \($0.attribution())" } ?? ""
            return run.outcome(
                .unchanged, "\(region.label) \(state) already (epoch \(document.epoch))\(pause); nothing was done",
                facts)
        }
        let undo = document.paused ? "; prodha resume ends it" : ""
        return run.outcome(
            .done, "\(region.label) \(state) now (epoch \(document.epoch))\(document.paused ? head : "")\(undo)",
            facts)
    }
}
