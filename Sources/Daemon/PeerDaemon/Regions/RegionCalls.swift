// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Logging
import NIOCore
import Raft
import RegionRules
import ReplicatedState
import Vocabulary

/// Carries out the calls that change the region: an operator's, and those with which this peer finishes a switch.
final class RegionCalls {
    enum Outcome {
        /// See `RegionRules.Decision`.
        case inEffect(since: LogIndex?)
        case proposed(EventLoopFuture<ChangeAnswer>)
    }

    private let group: any Group
    private let regions: RegionService
    /// nil when no nodeos is configured.
    private let bootstrap: ActivationWaiters?
    private var finisher = SwitchFinisher()
    /// A step is repeated until it has its effect, and is logged once.
    private var lastLogged = ""
    private lazy var timer = WakeTimer(on: group.eventLoop) { [weak self] in self?.finishSwitch() }

    init(_ group: any Group, regions: RegionService, bootstrap: ActivationWaiters?) {
        (self.group, self.regions, self.bootstrap) = (group, regions, bootstrap)
        regions.beacon.onDocument = { [weak self] report, askedAt in
            self?.finisher.hear(report, askedAt: askedAt)
            if report.switch != nil { self?.lookSoon() }
        }
    }

    /// Carries out an operator's call.
    func receive(_ call: RegionCall, _ act: OperatorAct) throws(RegionRules.Refusal) -> Outcome {
        finisher.saw(call, at: Clock.now())
        lookSoon()
        return try carryOut(call, act)
    }

    /// Call this once a second.
    func finishSwitch() {
        let beacon: RegionBeacon = regions.beacon
        guard !beacon.regions.isEmpty else { return }
        let step = finisher.next(regions.rules, wallClock: Clock.unixMilliseconds(), fetched: beacon.block)
        if finisher.needsReports(at: Clock.now()) { beacon.ask() }
        if finisher.isWatching { lookSoon() }
        guard let (call, act) = step else { return }
        var text = "\(act.reason), so this peer takes its next step, \(act.operation)"
        do { _ = try carryOut(call, act) } catch {
            guard case .objection(_, let why) = error else { return }
            text += "; it cannot yet: \(why)"
        }
        if exchange(&lastLogged, with: text) != text { group.logger.warning("\(text)") }
    }

    private func lookSoon() { timer.wake(by: Clock.now() + SwitchFinisher.interval) }

    private func carryOut(_ call: RegionCall, _ act: OperatorAct) throws(RegionRules.Refusal) -> Outcome {
        switch try regions.rules.decide(call, act) {
        case .inEffect(let index): return .inEffect(since: index)
        case .change(let change):
            if let word = call.acceptedWord { bootstrap?.pass(word) }
            return .proposed(regions.change(change))
        case .record(let record):
            if let word = call.acceptedWord { bootstrap?.pass(word) }
            return .proposed(group.change(.record(record)))
        case .search(let change, let word):
            guard let bootstrap else { throw .group(.busy) }
            return .proposed(bootstrap.begin(with: change, isForced: change.isForced, word: word))
        }
    }
}
