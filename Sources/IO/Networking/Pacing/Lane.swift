// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOConcurrencyHelpers
import NIOCore

/// Whose job it is. In a lane, the sender whose jobs have cost least goes first, and the jobs of one sender keep their
/// order.
public struct Sender: Hashable, Sendable {
    public var origin: ClientOrigin
    /// Tells apart the kinds of work from one origin, which may be a proxy with many clients.
    public var topic: String
    /// A number, if each connection counts as a sender of its own.
    public var connection: UInt64?

    public init(_ origin: ClientOrigin = .unknown, topic: String = "", connection: UInt64? = nil) {
        self.origin = origin
        self.topic = topic
        self.connection = connection
    }
}

/// One kind of job in a `WorkQueue`, with bounds of its own. May be used from any thread.
public struct Lane: Sendable {
    /// By default nothing is limited.
    public struct Limits: Sendable {
        /// Jobs that wait, and their bytes.
        public var jobs: Int
        public var bytes: Int
        public var share: TimeShare?
        /// Jobs that have run and have not called `close` yet. Nil if the lane's jobs do not call it.
        public var openJobs: Int?

        public init(jobs: Int = .max, bytes: Int = .max, share: TimeShare? = nil, openJobs: Int? = nil) {
            self.jobs = jobs
            self.bytes = bytes
            self.share = share
            self.openJobs = openJobs
        }
    }

    public let queue: WorkQueue
    let index: Int

    public var eventLoop: any EventLoop { queue.eventLoop }

    /// The jobs that wait, and their bytes.
    public var waiting: (jobs: Int, bytes: Int) {
        queue.state.withLockedValue { ($0.lanes[index].waiting.count, $0.lanes[index].waiting.bytes) }
    }

    /// Queues a job. Exactly one of the two functions is called: `run` on the queue's loop, or `refuse` within this or
    /// a later call of `add`, on that caller's thread. A lane that limits neither jobs nor bytes needs no `refuse`.
    public func add(
        from sender: Sender = Sender(), bytes: Int = 0, run: @escaping @Sendable () -> Void,
        refuse: @escaping @Sendable () -> Void = { preconditionFailure("a lane without limits refused a job") }
    ) {
        add(WorkQueue.Job(run: run, refuse: refuse), from: sender, bytes: bytes)
    }

    func add(_ job: WorkQueue.Job, from sender: Sender, bytes: Int = 0) {
        let refused = queue.state.withLockedValue { $0.lanes[index].waiting.add(job, bytes: bytes, from: sender) }
        for job in refused { job.refuse() }
        queue.wake()
    }

    /// Takes out the waiting job of `owner`, if it has one, and calls neither of its functions. Call it on the loop.
    func withdraw(jobOf owner: ObjectIdentifier, from sender: Sender) {
        eventLoop.preconditionInEventLoop()
        let wasWaiting = queue.state.withLockedValue {
            $0.lanes[index].waiting.remove(from: sender) { $0.owner == owner }
        }
        // `CommonLimit` learns only from a charge that a backlog has ended.
        if wasWaiting { charge(.zero, to: sender) }
    }

    /// Runs `work` at once if no job waits, the lane has time left and no pause is due. Returns whether it did. Call it
    /// on the loop.
    func runNow(from sender: Sender, _ work: () -> Void) -> Bool {
        eventLoop.preconditionInEventLoop()
        let now = eventLoop.now
        let isFree = queue.state.withLockedValue {
            $0.lanes[index].waiting.isEmpty && $0.lanes[index].share?.readyAt ?? now <= now
                && $0.worked < WorkQueue.slice
        }
        if isFree { queue.run(work, of: sender, in: index) }
        return isFree
    }

    /// Counts time that a job has taken elsewhere, against its sender and the lane's share.
    public func charge(_ cost: TimeAmount, to sender: Sender) {
        queue.charge(cost, to: sender, in: index, at: eventLoop.now)
    }

    /// Ends an open job.
    /// - Parameters:
    ///   - cost: the time that it has taken since it ran.
    ///   - places: any other number than 1 changes how many jobs may be open from now on.
    public func close(cost: TimeAmount, of sender: Sender, freeing places: Int = 1) {
        charge(cost, to: sender)
        queue.state.withLockedValue { $0.lanes[index].openings? += places }
        queue.wake()
    }
}
