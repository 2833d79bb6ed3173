// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOConcurrencyHelpers
import NIOCore
import NIOEmbedded
import Testing

@testable import Pacing

/// A queue on a loop whose time passes only when the test or a job says so.
private final class Stage {
    let loop = EmbeddedEventLoop()
    let queue: WorkQueue
    private let used = NIOLockedValueBox(TimeAmount.zero)
    private let names = NIOLockedValueBox<(ran: [String], refused: [String])>(([], []))

    var ran: [String] { names.withLockedValue { $0.ran } }
    var refused: [String] { names.withLockedValue { $0.refused } }

    init() {
        queue = WorkQueue(eventLoop: loop) { [used] in used.withLockedValue { $0 } }
        loop.advanceTime(by: .hours(1))
    }

    deinit { loop.advanceTime(by: .hours(1)) }

    func add(_ name: String, to lane: Lane, from sender: String = "", bytes: Int = 0, takes time: TimeAmount = .zero) {
        lane.add(
            from: Sender(topic: sender), bytes: bytes,
            run: { [used, names] in
                used.withLockedValue { $0 += time }
                names.withLockedValue { $0.ran.append(name) }
            }, refuse: { [names] in names.withLockedValue { $0.refused.append(name) } })
    }
}

@Suite struct WorkQueueTests {
    @Test func aFullLaneRefusesAtOnceAndTheRestKeepTheirOrder() {
        let stage = Stage()
        let lane = stage.queue.lane(.init(jobs: 3, bytes: 100))
        for (name, bytes) in [("a", 60), ("b", 41), ("c", 40), ("d", 0), ("e", 0)] {
            stage.add(name, to: lane, bytes: bytes)
        }
        #expect(stage.refused == ["b", "e"] && stage.ran.isEmpty)
        stage.loop.run()
        #expect(stage.ran == ["a", "c", "d"])
        #expect(lane.waiting == (0, 0))
    }

    @Test func aFloodNeitherDisplacesNorDelaysAnotherSender() {
        let stage = Stage()
        let lane = stage.queue.lane(.init(jobs: 4))
        for number in 1...5 { stage.add("flood \(number)", to: lane, from: "flood") }
        stage.add("other", to: lane, from: "other")
        stage.add("flood 6", to: lane, from: "flood")
        stage.loop.run()
        #expect(stage.refused == ["flood 5", "flood 4", "flood 6"])
        #expect(stage.ran == ["flood 1", "other", "flood 2", "flood 3"])
    }

    @Test func theLoopGetsAPauseAfterEachSliceOfAllLanesTogether() {
        let stage = Stage()
        let lanes = [stage.queue.lane(.init()), stage.queue.lane(.init())]
        for name in ["a1", "a2", "a3"] { stage.add(name, to: lanes[0], takes: .microseconds(500)) }
        for name in ["b1", "b2"] { stage.add(name, to: lanes[1], takes: .microseconds(500)) }
        stage.loop.run()
        #expect(stage.ran == ["a1", "b1"])
        stage.loop.advanceTime(by: WorkQueue.pause)
        #expect(stage.ran == ["a1", "b1", "a2", "b2"])
    }

    @Test func aLaneTakesOnlyItsShareAndHoldsUpNoOtherLane() {
        let stage = Stage()
        let limited = stage.queue.lane(.init(share: TimeShare(oneIn: 4, burst: .milliseconds(10))))
        let free = stage.queue.lane(.init())
        for _ in 0..<1000 { stage.add("limited", to: limited, takes: .milliseconds(1)) }
        for _ in 0..<1000 { stage.loop.advanceTime(by: .milliseconds(1)) }
        // A quarter of the second, the burst and one job.
        #expect((250...261).contains(stage.ran.count))
        #expect(!limited.runNow {})
        stage.add("free", to: free)
        stage.loop.advanceTime(by: WorkQueue.pause)
        #expect(stage.ran.contains("free"))
    }

    @Test func anOpenJobHoldsItsLaneAndPaysWhenItCloses() {
        let stage = Stage()
        let lane = stage.queue.lane(.init(share: TimeShare(oneIn: 2, burst: .zero), openJobs: 1))
        for name in ["a", "b"] { stage.add(name, to: lane) }
        stage.loop.advanceTime(by: .seconds(1))
        lane.close(cost: .milliseconds(100))
        stage.loop.advanceTime(by: .milliseconds(99))
        #expect(stage.ran == ["a"])
        stage.loop.advanceTime(by: .milliseconds(1))
        #expect(stage.ran == ["a", "b"])
    }

    @Test func theOriginWithTheMostConnectionsLosesItsOldest() {
        let (flood, other) = (ClientOrigin.network([1]), ClientOrigin.network([2]))
        #expect([other, flood, flood].indexToDisplace == 1)
        #expect([other, flood].indexToDisplace == 0)
    }
}
