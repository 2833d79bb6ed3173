// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Testing

@Suite struct PollTests {
    private func outcome(of steps: Poll.Step<Int>..., isStopped: Bool = false) -> String {
        var (steps, invocation) = (steps, Invocation.current)
        invocation.shouldStop = { isStopped }
        return Invocation.$current.withValue(invocation) {
            switch Poll(every: .milliseconds(1), timeout: .zero).run({ () -> Poll.Step<Int> in steps.removeFirst() }) {
            case .done(let value): "done \(value)"
            case .timedOut(let text): "late \(text)"
            case .interrupted(let text): "stopped \(text)"
            }
        }
    }

    @Test func onlyProgressOutlastsTheTimeout() {
        #expect(outcome(of: .waiting("a"), .done(1)) == "late a")
        #expect(outcome(of: .advancing("a"), .advancing("b"), .done(1)) == "done 1")
        #expect(outcome(of: .advancing("a"), .waiting("b"), .done(1)) == "late b")
    }

    @Test func anInterruptionEndsTheWaitButLosesNoResult() {
        #expect(outcome(of: .advancing("a"), .done(1), isStopped: true) == "stopped a")
        #expect(outcome(of: .done(1), isStopped: true) == "done 1")
    }
}
