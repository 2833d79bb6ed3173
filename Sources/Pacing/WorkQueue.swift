// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
//
// Limits the work that others can ask of an event loop: how much of it may wait, and how much of the loop's time it may
// take. This module knows nothing of the product.
//
// Read in this order: FairQueue, TimeShare, PollSignal, WorkQueue, Lane, PacedReads, ClientOrigin.

import Glibc
import NIOConcurrencyHelpers
import NIOCore

/// Runs the jobs of several lanes on one event loop, one job of each lane in turn. May be used from any thread.
///
/// An event loop of NIO reads its sockets only when no task is due, so another thread that keeps it supplied with tasks
/// would silence all of its connections. Therefore the queue pauses after each `slice` of work, until the loop has
/// looked at its sockets.
public final class WorkQueue: Sendable {
    static let slice = TimeAmount.milliseconds(1)
    /// The length of a pause without a `PollSignal`.
    static let pause = TimeAmount.microseconds(200)
    /// A longer wait for a core is a stall of the whole process, for which no lane should have to rest.
    static let longestWait = TimeAmount.milliseconds(50)

    struct Job: Sendable {
        let run: @Sendable () -> Void
        let refuse: @Sendable () -> Void
    }

    struct LaneState {
        var waiting: FairQueue<Sender, Job>
        var share: TimeShare?
        /// How many more jobs may be open; nil if jobs end when they return.
        var openings: Int?

        /// When its next job may run; nil if it has none, or must wait for an open one.
        var readyAt: NIODeadline? { waiting.isEmpty || openings == 0 ? nil : share?.readyAt ?? .distantPast }

        mutating func charge(_ cost: TimeAmount, to sender: Sender, at now: NIODeadline) {
            share?.charge(cost, at: now)
            waiting.charge(cost, to: sender)
        }
    }

    struct State {
        var lanes: [LaneState] = []
        var nextLane = 0
        /// The work since the last pause.
        var worked = TimeAmount.zero
        /// The loop is running jobs or pausing, and looks for new ones afterwards.
        var isActive = false
        /// When the loop looks again for a lane that has used up its share.
        var alarm: NIODeadline?
        /// Opened at the first pause.
        var signal: PollSignal?
    }

    public let eventLoop: any EventLoop
    let state = NIOLockedValueBox(State())
    private let usedTime: @Sendable () -> TimeAmount

    /// - Parameter usedTime: the clock that measures a job. Others than the default are for tests.
    public init(eventLoop: any EventLoop, usedTime: @escaping @Sendable () -> TimeAmount = WorkQueue.threadTime) {
        self.eventLoop = eventLoop
        self.usedTime = usedTime
    }

    /// The processor time of the calling thread. It does not advance while the thread waits for a core.
    @Sendable public static func threadTime() -> TimeAmount {
        var time = timespec()
        clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
        return .seconds(Int64(time.tv_sec)) + .nanoseconds(Int64(time.tv_nsec))
    }

    /// Runs `work` and returns what it has cost, for work that a job has left to another thread.
    public static func measure<Value>(_ work: () -> Value) -> (value: Value, cost: TimeAmount) {
        let start = (used: threadTime(), clock: NIODeadline.now())
        let value = work()
        return (value, cost(used: threadTime() - start.used, elapsed: .now() - start.clock))
    }

    /// A job also keeps its loop while it waits for a core. So on a machine that is short of cores the shares shrink, and
    /// leave the loop as much idle time as on any other.
    static func cost(used: TimeAmount, elapsed: TimeAmount) -> TimeAmount {
        max(used, min(elapsed, used + longestWait))
    }

    /// Adds a lane, which lasts as long as the queue.
    public func lane(_ limits: Lane.Limits) -> Lane {
        let lane = LaneState(
            waiting: FairQueue(maxCount: limits.jobs, maxBytes: limits.bytes), share: limits.share,
            openings: limits.openJobs)
        return state.withLockedValue { state in
            state.lanes.append(lane)
            return Lane(queue: self, index: state.lanes.count - 1)
        }
    }

    /// Must be called after anything that may have made a job ready.
    func wake() {
        let now = eventLoop.now
        let isNeeded = state.withLockedValue { state in
            guard !state.isActive, let readyAt = state.lanes.compactMap(\.readyAt).min() else { return false }
            if readyAt > now, let alarm = state.alarm, alarm <= readyAt { return false }
            state.isActive = true
            return true
        }
        if isNeeded { eventLoop.execute { self.runJobs() } }
    }

    /// Runs `work` on the loop, and counts its time against its sender and its lane.
    func run(_ work: () -> Void, of sender: Sender, in lane: Int) {
        let start = (used: usedTime(), clock: eventLoop.now)
        work()
        let now = eventLoop.now
        let time = Self.cost(used: usedTime() - start.used, elapsed: now - start.clock)
        state.withLockedValue { state in
            state.lanes[lane].charge(time, to: sender, at: now)
            state.worked += time
        }
    }

    private enum Step {
        case run(Job, Sender, lane: Int)
        case pause
        case sleep(until: NIODeadline?)
    }

    private func runJobs() {
        while true {
            let now = eventLoop.now
            switch state.withLockedValue({ Self.nextStep(&$0, at: now) }) {
            case .run(let job, let sender, let lane): run(job.run, of: sender, in: lane)
            case .pause: return pauseJobs()
            case .sleep(let alarm):
                if let alarm { eventLoop.scheduleTask(deadline: alarm) { self.ring(alarm) } }
                return
            }
        }
    }

    private func pauseJobs() {
        var signal = state.withLockedValue { $0.signal } ?? PollSignal(on: eventLoop)
        if signal?.afterPoll({ self.runJobs() }) != true {
            signal = nil
            eventLoop.scheduleTask(in: Self.pause) { self.runJobs() }
        }
        state.withLockedValue { $0.signal = signal }
    }

    private func ring(_ alarm: NIODeadline) {
        state.withLockedValue { if $0.alarm == alarm { $0.alarm = nil } }
        wake()
    }

    private static func nextStep(_ state: inout State, at now: NIODeadline) -> Step {
        if state.worked >= slice {
            state.worked = .zero
            return .pause
        }
        for offset in state.lanes.indices {
            let lane = (state.nextLane + offset) % state.lanes.count
            guard let readyAt = state.lanes[lane].readyAt, readyAt <= now,
                let (job, sender) = state.lanes[lane].waiting.next()
            else { continue }
            state.lanes[lane].openings? -= 1
            state.nextLane = lane + 1
            return .run(job, sender, lane: lane)
        }
        state.isActive = false
        guard let readyAt = state.lanes.compactMap(\.readyAt).min(), readyAt < state.alarm ?? .distantFuture else {
            return .sleep(until: nil)
        }
        state.alarm = readyAt
        return .sleep(until: readyAt)
    }
}
