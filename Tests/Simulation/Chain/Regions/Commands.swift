// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import Operations
import ReplicatedState
import Simulation
import SwitchEngine
import Vocabulary

// The operator's commands. The product's `Preflight` decides whether a switch begins, and of which kind it is.

extension TwoRegionRun {
    /// Longer than any switch may take by the limits of its engine.
    private static let commandTime = milliseconds(3 * SwitchLimits.phaseMS)

    /// Makes the checks on a machine of `place`, and repeats them for as long as `FailoverRunner` does.
    func check(
        _ request: FailoverRequest, in place: Region, since: Time? = nil, then done: @escaping (Preflight) -> Void
    ) {
        script.then { [self] in
            var preflight = Preflight(place.view.regions, for: request)
            let since = since ?? now
            guard now - since >= milliseconds(preflight.patienceMS) else {
                script.sleep(milliseconds(500))
                return check(request, in: place, since: since, then: done)
            }
            var deadline = now + milliseconds(3000)
            script.expect("the chain tells soon whether blocks arrive", within: milliseconds(60_000)) { [self] in
                guard preflight.passes, !preflight.checkChainAgain(place.statuses) else { return nil }
                if case .lagging = preflight.arrival { deadline = now + milliseconds(3000) }
                checkers.check(now < deadline, "the chain tells soon whether blocks arrive", "it has not")
                return "it has not"
            }
            script.then { done(preflight) }
        }
    }

    /// The same, but demands that they pass.
    func expectToPass(
        _ request: FailoverRequest, in place: Region, checker: String, then done: @escaping (Preflight) -> Void
    ) {
        check(request, in: place) { [self] preflight in
            checkers.check(
                preflight.passes, checker,
                "at \(now.inSeconds) s, \(request) is refused: \(preflight.refusals.map(\.text))")
            if preflight.passes { done(preflight) }
        }
    }

    /// Checks a switch to that region, carries it out, and demands success.
    func command(_ request: FailoverRequest, to new: Region, checker: String, lives: Int = .max) {
        expectToPass(request, in: new, checker: checker) { [self] in
            carryOut($0, to: new, waitsForTurn: !request.isNow, checker: checker, lives: lives)
        }
    }

    /// - Parameter lives: the command is killed when it has sent so many requests.
    func carryOut(
        _ preflight: Preflight, to new: Region, waitsForTurn: Bool = false, checker: String, lives: Int = .max
    ) {
        timeline.note { "command: \(preflight.kind) switch to \(new.name)" }
        let known = [preflight.from, preflight.to].compactMap(\.self).highestEpoch
        if let request = preflight.soleRequest(above: known, timeOfDay: now.unixMilliseconds) {
            call(.state(.activate, request), in: new) { $0.activatedEpoch > known }
            return script.then { [self] in active = new }
        }
        if let open = new.state?.openSwitch {
            call(.endSwitch(SwitchEndRequest(id: open.id, result: .rolledBack, words: "")), in: new) {
                $0.openSwitch == nil
            }
        }
        script.then { [self] in
            let command = SwitchCommand(
                preflight.record(id: newOperation()), to: new, known: known, waitsForTurn: waitsForTurn, lives: lives)
            let start = now
            script.expect(checker, within: Self.commandTime) {
                command.ending == nil && !command.isKilled ? "it has not ended" : nil
            }
            script.then { [self] in
                guard let ending = command.ending else { return timeline.note { "the command is killed" } }
                active = new
                if case .done = ending { return }
                checkers.check(false, checker, "the one to \(new.name) at \(start.inSeconds) s has ended as \(ending)")
            }
        }
    }

    /// Repeats a call until it shows its effect.
    func call(_ call: RegionCall, in region: Region, until isDone: @escaping (RegionState) -> Bool) {
        let operation = newOperation()
        var nextTry: Time = 0
        script.expect("an operator's call succeeds", within: Self.takeOverTime) { [self] in
            if region.state.map(isDone) == true { return nil }
            if now >= nextTry {
                nextTry = now + milliseconds(500)
                region.receive(call, operation: operation) { _ in }
            }
            return "\(call) has no effect in \(region.name)"
        }
    }
}

extension FailoverRequest {
    static func force(_ region: Region) -> FailoverRequest {
        FailoverRequest(.forced, region: region.name, acceptsLoss: true)
    }
}
