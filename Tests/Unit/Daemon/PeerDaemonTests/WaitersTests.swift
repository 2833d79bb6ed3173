// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOCore
import NIOEmbedded
import Testing

@testable import PeerDaemon

@Suite struct WaitersTests {
    @Test func eachCallerHasItsOwnConditionAndTimeout() {
        let loop = EmbeddedEventLoop()
        let waiters = Waiters<String>()
        var outcomes: [String] = []
        for number: Int64 in 1...3 {
            waiters.wait(on: loop, atMost: .seconds(number), fallback: "late") { number == 2 }
                .assumeIsolated().whenSuccess { outcomes.append("\(number) \($0)") }
        }
        waiters.resume(with: "ready")
        loop.advanceTime(by: .seconds(2))
        waiters.resume(with: "stopped", readyOrNot: true)
        #expect(outcomes == ["2 ready", "1 late", "3 stopped"] && waiters.isEmpty)
    }

    @Test func aResumedCallerCanWaitAgain() {
        let loop = EmbeddedEventLoop()
        let waiters = Waiters<Int>()
        var outcome: Int?
        waiters.wait(on: loop).assumeIsolated().flatMap { _ in waiters.wait(on: loop) }.whenSuccess { outcome = $0 }
        waiters.resume(with: 1)
        waiters.resume(with: 2)
        #expect(outcome == 2 && waiters.isEmpty)
    }
}
