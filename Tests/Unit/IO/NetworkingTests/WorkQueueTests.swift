// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOConcurrencyHelpers
import NIOCore
import NIOEmbedded
import NIOPosix
import Testing

@testable import Networking

/// A queue on a loop whose time passes only when the test or a job says so.
private final class Stage {
    let loop: EmbeddedEventLoop
    let queue: WorkQueue
    private let used = NIOLockedValueBox(TimeAmount.zero)
    private let names = NIOLockedValueBox<(ran: [String], refused: [String])>(([], []))

    var ran: [String] { names.withLockedValue { $0.ran } }
    var refused: [String] { names.withLockedValue { $0.refused } }

    init(beside other: Stage? = nil) {
        loop = other?.loop ?? EmbeddedEventLoop()
        queue = WorkQueue(eventLoop: loop, beside: other?.queue) { [used] in used.withLockedValue { $0 } }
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

    /// Each job leaves a task behind that outlasts `WorkQueue.pause`, so only a pause that waits for the sockets helps.
    @Test func aLoopWithJobsWithoutEndStillReadsItsSockets() async throws {
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        let loop = group.next()
        let lane = WorkQueue(eventLoop: loop, beside: nil).lane(.init())
        let signal = try #require(try await loop.submit { PollSignal(on: loop) }.get())
        let (jobs, mostJobs) = (NIOLockedValueBox(0), 100)
        let jobsAtPoll = loop.makePromise(of: Int.self)
        @Sendable func spin(_ time: TimeAmount) {
            let end = NIODeadline.now() + time
            while NIODeadline.now() < end {}
        }
        @Sendable func job() {
            spin(WorkQueue.slice)
            jobs.withLockedValue { $0 += 1 }
            guard jobs.withLockedValue({ $0 }) < mostJobs else { return }
            lane.add(run: job)
            loop.execute { loop.execute { spin(WorkQueue.pause * 2) } }
        }
        loop.execute {
            lane.add(run: job)
            #expect(signal.afterPoll { jobsAtPoll.succeed(jobs.withLockedValue { $0 }) })
        }
        #expect(try await jobsAtPoll.futureResult.get() <= 2)
        jobs.withLockedValue { $0 = mostJobs }
        try await group.shutdownGracefully()
    }

    @Test func workForWhichNobodyWaitedLeavesNoLastingDebt() {
        var queue = FairQueue<Int, Int>(maxCount: .max, maxBytes: .max)
        _ = queue.add(0, bytes: 0, from: 0)
        queue.charge(.milliseconds(10), to: 0)
        _ = queue.next()
        for _ in 0..<1000 { queue.charge(.milliseconds(1), to: 0) }
        for sender in [0, 1] { _ = queue.add(0, bytes: 0, from: sender) }
        queue.charge(.milliseconds(10), to: 1)
        #expect(queue.next()?.sender == 0)
    }

    @Test func aLaneTakesOnlyItsShareAndHoldsUpNoOtherLane() {
        let stage = Stage()
        let limited = stage.queue.lane(.init(share: TimeShare(oneIn: 4, burst: .milliseconds(10))))
        let free = stage.queue.lane(.init())
        for _ in 0..<1000 { stage.add("limited", to: limited, takes: .milliseconds(1)) }
        for _ in 0..<1000 { stage.loop.advanceTime(by: .milliseconds(1)) }
        // A quarter of the second, the burst and one job.
        #expect((250...261).contains(stage.ran.count))
        #expect(!limited.runNow(from: Sender()) {})
        stage.add("free", to: free)
        stage.loop.advanceTime(by: WorkQueue.pause)
        #expect(stage.ran.contains("free"))
    }

    @Test func floodedLanesOfAllQueuesGetHalfACoreTogetherAndOthersKeepTheirShares() {
        let quiet = Stage()
        let flooded = (0..<4).map { _ in Stage(beside: quiet) }
        let limits = Lane.Limits(share: TimeShare(oneIn: 2, burst: .milliseconds(20)))
        for stage in flooded {
            let lane = stage.queue.lane(limits)
            for _ in 0..<200 { stage.add("", to: lane, takes: .milliseconds(10)) }
        }
        let lane = quiet.queue.lane(limits)
        let jobsAfterEachSecond = (0..<4).map { _ in
            for _ in 0..<100 {
                quiet.add("", to: lane, takes: .milliseconds(4))
                for _ in 0..<10 { quiet.loop.advanceTime(by: .milliseconds(1)) }
            }
            return flooded.reduce(0) { $0 + $1.ran.count }
        }
        #expect((46...54).contains(jobsAfterEachSecond[3] - jobsAfterEachSecond[2]))
        #expect(quiet.ran.count == 400)
    }

    @Test func aLaneHasItsWholeShareAgainWhenTheOtherFloodEnds() {
        var (limit, now) = (CommonLimit<Int>(), NIODeadline.uptimeNanoseconds(0) + .hours(1))
        func rest(of lane: Int, hasBacklog: Bool = true) -> TimeAmount {
            var share = TimeShare(oneIn: 2, burst: .zero)
            now = now + .seconds(2)
            limit.charge(.milliseconds(1), to: &share, of: lane, hasBacklog: hasBacklog, at: now)
            return share.readyAt - now
        }
        let rests = [rest(of: 0), rest(of: 1), rest(of: 0), rest(of: 1, hasBacklog: false), rest(of: 0)]
        #expect(rests == [1, 1, 3, 3, 1].map(TimeAmount.milliseconds))
    }

    @Test func floodsGiveWayForAtMostHalfASecondWhileAResultIsLateAndOtherLanesDoNot() {
        let quiet = Stage()
        let flooded = Stage(beside: quiet)
        let limits = Lane.Limits(share: TimeShare(oneIn: 4, burst: .milliseconds(2)))
        let (quietLane, floodedLane) = (quiet.queue.lane(limits), flooded.queue.lane(limits))
        for _ in 0..<2000 { flooded.add("", to: floodedLane, takes: .milliseconds(1)) }
        quiet.queue.expectResult(by: quiet.loop.now + .seconds(3))
        let jobs = (0..<5).map { _ in
            let before = (quiet: quiet.ran.count, flooded: flooded.ran.count)
            for _ in 0..<100 {
                quiet.add("", to: quietLane, takes: .milliseconds(1))
                for _ in 0..<10 { quiet.loop.advanceTime(by: .milliseconds(1)) }
            }
            #expect(quiet.ran.count - before.quiet == 100)
            return flooded.ran.count - before.flooded
        }
        #expect(jobs[2] == 250 && (120...130).contains(jobs[3]) && jobs[4] == 250)
    }

    @Test func aFloodThatHasJustBegunGivesWayUntilTheResultComes() {
        let stage = Stage()
        let lane = stage.queue.lane(.init(share: TimeShare(oneIn: 4, burst: .zero)))
        for _ in 0..<200 { stage.add("", to: lane, takes: .milliseconds(1)) }
        stage.queue.expectResult(by: stage.loop.now)
        for _ in 0..<300 { stage.loop.advanceTime(by: .milliseconds(1)) }
        let before = stage.ran.count
        #expect((25...35).contains(before))
        stage.queue.expectResult(by: nil)
        stage.loop.advanceTime(by: .milliseconds(10))
        #expect(stage.ran.count > before)
    }

    @Test func anOpenJobHoldsItsLaneAndPaysWhenItCloses() {
        let stage = Stage()
        let lane = stage.queue.lane(.init(share: TimeShare(oneIn: 2, burst: .zero), openJobs: 1))
        for name in ["a", "b"] { stage.add(name, to: lane) }
        stage.loop.advanceTime(by: .seconds(1))
        lane.close(cost: .milliseconds(100), of: Sender())
        stage.loop.advanceTime(by: .milliseconds(99))
        #expect(stage.ran == ["a"])
        stage.loop.advanceTime(by: .milliseconds(1))
        #expect(stage.ran == ["a", "b"])
    }

    @Test(arguments: [(0, 2), (10, 10), (3000, 52)] as [(Int64, Int64)])
    func aJobPaysForItsWaitForACoreButNotForAStall(elapsed: Int64, cost: Int64) {
        #expect(WorkQueue.cost(used: .milliseconds(2), elapsed: .milliseconds(elapsed)) == .milliseconds(cost))
    }

    @Test func aLongIdleTimeSavesUpNoMoreThanTheBurst() {
        var share = TimeShare(oneIn: 4, burst: .milliseconds(10))
        let now = NIODeadline.uptimeNanoseconds(0) + .hours(1)
        share.charge(.milliseconds(11), at: now)
        // The job began 11 ms ago, and 1 ms of it exceeded the burst.
        #expect(share.readyAt == now - .milliseconds(11) + .milliseconds(4))
    }

    @Test(arguments: [1, 86_400]) func theBurstIsTheSameAtAnyUptime(seconds: Int64) {
        var share = TimeShare(oneIn: 4, burst: .seconds(3))
        let now = NIODeadline.uptimeNanoseconds(0) + .seconds(seconds)
        for _ in 0..<3 { share.charge(.seconds(1), at: now) }
        #expect(share.readyAt <= now)
        share.charge(.seconds(1), at: now)
        #expect(share.readyAt == now + .seconds(3))
    }

    @Test func aQuietSenderGoesAheadOfAllThatFloodButGetsNoMoreThanThey() {
        var queue = FairQueue<Int, Int>(maxCount: .max, maxBytes: .max)
        func serve() -> Int? {
            guard let sender = queue.next()?.sender else { return nil }
            _ = queue.add(0, bytes: 0, from: sender)
            queue.charge(.milliseconds(1), to: sender)
            return sender
        }
        for sender in 0..<100 { _ = queue.add(0, bytes: 0, from: sender) }
        for _ in 0..<1050 { _ = serve() }
        _ = queue.add(0, bytes: 0, from: 100)
        let order = (0..<1000).map { _ in serve() }
        #expect(order.first == 100)
        #expect((10...13).contains(order.count { $0 == 100 }))
    }

    @Test func aStreamOfNewSendersDoesNotKeepAnOldOneWaitingForEver() {
        var queue = FairQueue<Int, Int>(maxCount: .max, maxBytes: .max)
        _ = queue.add(0, bytes: 0, from: 0)
        queue.charge(.milliseconds(10), to: 0)
        let order = (1...100).map { newcomer in
            _ = queue.add(0, bytes: 0, from: newcomer)
            let sender = queue.next()?.sender ?? -1
            queue.charge(.milliseconds(1), to: sender)
            return sender
        }
        #expect(order.first == 1 && order.contains(0))
    }

    @Test func theOriginWithTheMostConnectionsLosesItsOldest() {
        let (flood, other) = (ClientOrigin.network([1]), ClientOrigin.network([2]))
        #expect([other, flood, flood].indexToDisplace == 1)
        #expect([other, flood].indexToDisplace == 0)
    }
}
