// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Guard
import Simulation

// What must hold of production tests. That they cost no block follows from the comparison with a plain producer.

extension GuardedRun {
    /// No fault explains a late block or a late call.
    private var isCalm: Bool { injected.isEmpty && disturbed == nil }

    func productionTestBegan(on machine: Machine) {
        let (nodeos, began) = (machine.nodeos, timeline.time)
        group.note(machine.host) { "begins a production test at \(nodeos.head)" }
        machine.wasTestedInSpentSlot = nodeos.knowsOwnBlock(from: nodeos.head.slot.next)
        if lastProductionTest == nil, let fault = plan.faultInTest {
            timeline.after(fault.at) { [self] in inject(PlannedFault(at: timeline.time, kind: fault.kind)) }
        }
        checkers.check(
            machine.hasTestMark, "a production test is marked", "peer \(machine.host + 1) has stored no mark")
        defer { lastProductionTest = began }
        guard disturbed == nil else { return }
        let who = "peer \(machine.host + 1)"
        checkers.check(
            lastProductionTest.map { began - $0 > milliseconds(1000) } ?? true, "one production test at a time",
            "\(who) begins during another test")
        let place = Int(nodeos.head.slot.next.slot) % Turn.slots
        checkers.check(
            (2..<Turn.slots - 2).contains(place), "no production test at the ends of a turn",
            "\(who) tests in slot \(place)")
        let isWhole = machines.indices.allSatisfy { $0 == machine.host || group.isLinked(machine.host, to: $0) }
        checkers.check(
            isWhole || plan.group.spares > 0, "no production test in a degraded group",
            "\(who) tests without all its links")
        guard isCalm else { return }
        timeline.after(milliseconds(1000)) { [self] in
            guard isCalm,
                let due = chain.committedBlocks.last(where: { $0.slot.time < timeline.time - milliseconds(50) })
            else { return }
            checkers.check(
                nodeos.head.descends(from: due) && nodeos.production.isPaused,
                "a tested nodeos is back within a second",
                "\(who)'s nodeos is at \(nodeos.head), and not paused at \(due)")
        }
    }

    func productionTestEnded(_ result: ProductionTest.Result, on machine: Machine) {
        group.note(machine.host) { "production test: \(result)" }
        checkers.count(result == .passed ? "production tests passed" : "production tests failed")
        let wasUnable = machine.nodeos.handicap != nil || machine.wasTestedInSpentSlot
        checkers.check(
            result == .passed || wasUnable || plan.badTimes != nil, "no false alarm",
            "peer \(machine.host + 1) has failed its production test")
    }

    /// Call this at the end of the run. A nodeos that was silent from its start must have failed, and the others passed.
    func checkProductionTestResults() {
        guard plan.hasSilentSpare else { return }
        for case let machine? in machines where machine.peer != nil && machine.nodeos.life == 0 {
            let result = machine.peer?.nodeosGuard.productionTestResult
            checkers.check(
                result == (machine.nodeos.handicap == nil ? .passed : .failed(.noRequest)), "production tests decide",
                "peer \(machine.host + 1) has the result \(result.map { "\($0)" } ?? "none")")
        }
    }

    /// The spare that a leader would choose first asks for no signature.
    func scheduleSilentSpare() {
        guard plan.hasSilentSpare else { return }
        timeline.after(milliseconds(4000)) { [self] in
            machines.compactMap(\.self).first { $0.host != group.leader }?.nodeos.handicap = .asksForNoSignature
        }
    }
}
