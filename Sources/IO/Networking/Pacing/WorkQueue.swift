// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
//
// Limits the work that others can ask of an event loop: how much of it may wait, and how much of the loop's time it may
// take. This module knows nothing of the product.
//
// Read in this order: FairQueue, TimeShare, CommonLimit, PollSignal, WorkQueue, Lane, PacedReads, ClientOrigin.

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
        /// Who may withdraw it.
        var owner: ObjectIdentifier?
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
    }

    private struct LaneID: Hashable {
        let queue: ObjectIdentifier
        let index: Int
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
        var threadTime: (value: TimeAmount, at: NIODeadline)?

        var readyAt: NIODeadline? { lanes.lazy.compactMap { $0.readyAt }.min() }
    }

    public let eventLoop: any EventLoop
    let state = NIOLockedValueBox(State())
    /// Locked after `state`.
    private let commonLimit: NIOLockedValueBox<CommonLimit<LaneID>>
    private let usedTime: (@Sendable () -> TimeAmount)?

    /// - Parameters:
    ///   - other: any other queue of the process, with which this one has a `CommonLimit`.
    ///   - usedTime: for tests, a clock that measures jobs in the place of `threadTime`.
    public init(
        eventLoop: any EventLoop, beside other: WorkQueue?,
        usedTime: (@Sendable () -> TimeAmount)? = nil
    ) {
        self.eventLoop = eventLoop
        commonLimit = other?.commonLimit ?? NIOLockedValueBox(CommonLimit())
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
        // A thread most often loses its core in the system call for `threadTime`. The clock is read first and last, so
        // that it includes this wait.
        let start = (clock: NIODeadline.now(), used: threadTime())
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

    /// Replaces the time by which the process should have its next result; nil if it expects none. See `CommonLimit`.
    public func expectResult(by time: NIODeadline?) { commonLimit.withLockedValue { $0.resultDue = time } }

    /// Must be called after anything that may have made a job ready.
    func wake() {
        let now = eventLoop.now
        let isNeeded = state.withLockedValue { state in
            guard !state.isActive, let readyAt = state.readyAt else { return false }
            if readyAt > now, let alarm = state.alarm, alarm <= readyAt { return false }
            state.isActive = true
            return true
        }
        if isNeeded { eventLoop.execute { self.runJobs() } }
    }

    /// Runs `work` on the loop, and counts its time against its sender and its lane.
    func run(_ work: () -> Void, of sender: Sender, in lane: Int) {
        // As in `measure`, the clock is read first and last.
        let start: NIODeadline = eventLoop.now
        let usedBefore: TimeAmount = usedTime?() ?? recentThreadTime(at: start)
        work()
        // Up to `longestWait`, the cost is the elapsed time, whatever part of it was used.
        let used: TimeAmount =
            usedTime?() ?? (eventLoop.now - start > Self.longestWait ? Self.threadTime() : usedBefore)
        let now: NIODeadline = eventLoop.now
        let time = Self.cost(used: used - usedBefore, elapsed: now - start)
        state.withLockedValue { $0.worked += time }
        charge(time, to: sender, in: lane, at: now)
    }

    /// At most a `slice` old, because the system call takes as long as a small job.
    private func recentThreadTime(at now: NIODeadline) -> TimeAmount {
        state.withLockedValue { state in
            if let last = state.threadTime, now - last.at < Self.slice { return last.value }
            let value: TimeAmount = Self.threadTime()
            state.threadTime = (value, now)
            return value
        }
    }

    func charge(_ cost: TimeAmount, to sender: Sender, in lane: Int, at now: NIODeadline) {
        state.withLockedValue { state in
            state.lanes[lane].waiting.charge(cost, to: sender)
            guard var share = state.lanes[lane].share else { return }
            let id = LaneID(queue: ObjectIdentifier(self), index: lane)
            let hasBacklog = !state.lanes[lane].waiting.isEmpty
            commonLimit.withLockedValue { $0.charge(cost, to: &share, of: id, hasBacklog: hasBacklog, at: now) }
            state.lanes[lane].share = share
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
            switch state.withLockedValue({ nextStep(&$0, at: now) }) {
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

    private func nextStep(_ state: inout State, at now: NIODeadline) -> Step {
        if state.worked >= Self.slice {
            state.worked = .zero
            return .pause
        }
        for offset in state.lanes.indices {
            let lane = (state.nextLane + offset) % state.lanes.count
            guard let readyAt = state.lanes[lane].readyAt, readyAt <= now else { continue }
            let id = LaneID(queue: ObjectIdentifier(self), index: lane)
            if let end = commonLimit.withLockedValue({ $0.endOfGivingWay(for: id, at: now) }) {
                state.lanes[lane].share?.rest(until: end)
                continue
            }
            guard let (job, sender) = state.lanes[lane].waiting.next() else { continue }
            state.lanes[lane].openings? -= 1
            state.nextLane = lane + 1
            return .run(job, sender, lane: lane)
        }
        state.isActive = false
        guard let readyAt = state.readyAt, readyAt < state.alarm ?? .distantFuture else {
            return .sleep(until: nil)
        }
        state.alarm = readyAt
        return .sleep(until: readyAt)
    }
}
