// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import ReplicatedState
import Testing
import Vocabulary

@testable import ReplicaFixtures

/// A monotonic clock that stood still while the machine was stopped does not lengthen a lease; a clock that is set costs one
/// renewal of the lease at most.
@Suite struct ClockJumpTests {
    private func lease(_ trio: Trio) -> LeaseStatus { trio.replicas[0].raft.lease(at: trio.now) }

    /// The machines were stopped for so long, or their time of day was set.
    private func jump(_ trio: Trio, by length: Duration) {
        trio.now.wallAhead += length.inNanoseconds
        trio.now.nanoseconds += 1
    }

    @Test(arguments: [1000, 5000, 3_600_000, -200, -3_600_000]) func aJumpCostsOneRenewal(milliseconds: Int) throws {
        let trio = try Trio.serving()
        let term = trio.replicas[0].raft.term
        guard case .held = lease(trio) else {
            Issue.record("no lease: \(lease(trio))")
            return
        }
        jump(trio, by: .milliseconds(milliseconds))
        #expect(lease(trio) == .expired)
        #expect(trio.obstacle(0) == .leaseExpired)
        // Heartbeats from before the jump do not count. The next one goes out at once.
        trio.step(0, .tick)
        #expect(lease(trio) == .expired)
        trio.deliver()
        #expect(trio.obstacle(0) == nil)
        #expect(trio.replicas[0].raft.role == .leader && trio.replicas[0].raft.term == term)
    }

    @Test func aShortStopCountsForTheLease() throws {
        let trio = try Trio.serving()
        guard case .held(let before) = lease(trio) else {
            Issue.record("no lease: \(lease(trio))")
            return
        }
        jump(trio, by: .milliseconds(300))
        #expect(lease(trio) == .held(remaining: before - .milliseconds(300) - .nanoseconds(1)))
        // A small step back is tolerated, because the two clocks are not read at the same instant.
        jump(trio, by: .milliseconds(-350))
        #expect(lease(trio) == .held(remaining: before - .nanoseconds(2)))
    }

    /// chrony lets a clock run 8 % faster or slower while it corrects it.
    @Test(arguments: [4, -4]) func aClockThatIsSlewedCostsNothing(milliseconds: Int) throws {
        let trio = try Trio.serving()
        for _ in 0..<400 {
            jump(trio, by: .milliseconds(milliseconds))
            #expect(lease(trio).isHeld)
            trio.lead(for: .milliseconds(50))
        }
    }
}
