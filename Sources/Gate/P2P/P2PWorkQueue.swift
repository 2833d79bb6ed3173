// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DequeModule
import Glibc
import NIOCore

extension TimeAmount {
    /// The processor time that the calling thread has used. Unlike a clock, it does not run while others have the core.
    static var threadTime: TimeAmount {
        var time = timespec()
        clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
        return .seconds(Int64(time.tv_sec)) + .nanoseconds(Int64(time.tv_nsec))
    }
}

/// A share of one core's time.
struct WorkBudget: Sendable {
    /// The work may take one part in so many.
    let parts: Int64
    /// So much work may be done at once after an idle time.
    let burst: TimeAmount
    /// When the work so far would be complete if it had never exceeded its share.
    private var paidAt = NIODeadline.distantPast

    init(onePartIn parts: Int64, burst: TimeAmount) {
        self.parts = parts
        self.burst = burst
    }

    mutating func charge(_ cost: TimeAmount, at now: NIODeadline) { paidAt = max(paidAt, now) + cost * parts }

    /// How long further work has to wait.
    func pause(at now: NIODeadline) -> TimeAmount { paidAt <= now ? .zero : max(.zero, paidAt - now - burst * parts) }
}

/// Serves first whoever has been served least (start-time fair queueing). A link that sends a block now and then
/// therefore goes ahead of any number of links that send all the time.
struct FairQueue<Element> {
    /// An idle account saves up so much.
    static var credit: TimeAmount { .milliseconds(2) }

    /// Ordered by `start`.
    private var waiting: Deque<(start: TimeAmount, element: Element)> = []
    /// The highest `start` that has been served.
    private var progress = TimeAmount.zero

    var isEmpty: Bool { waiting.isEmpty }

    /// - Parameter used: the element's account, to which the caller adds the cost of each service.
    mutating func insert(_ element: Element, used: inout TimeAmount) {
        let start = max(used, progress - Self.credit)
        used = start
        waiting.insert((start, element), at: waiting.lastIndex { $0.start <= start }.map { $0 + 1 } ?? 0)
    }

    mutating func next() -> Element? {
        guard let (start, element) = waiting.popFirst() else { return nil }
        progress = max(progress, start)
        return element
    }
}

/// Connections that wait for one kind of work, which is done in turns, fairly and within a budget. A connection waits
/// here at most once, and is not read beyond a bound meanwhile, so a sender that exceeds the budget is slowed down and
/// loses nothing. Confined to the gate's event loop.
final class P2PWorkQueue {
    /// What one connection has used of this kind of work.
    final class Account {
        fileprivate var used = TimeAmount.zero
        fileprivate var isWaiting = false

        func charge(_ cost: TimeAmount) { used += cost }
    }

    /// Begins a turn, which takes connections with `next` and ends with `finished`, at once or later.
    var work: (() -> Void)?

    private let eventLoop: any EventLoop
    private let turns: P2PTurns?
    private var budget: WorkBudget
    private var waiting = FairQueue<(end: P2PLinkEnd, account: Account)>()
    private var isBusy = false
    private var timer: Scheduled<Void>?

    /// - Parameter turns: for work that is done on the gate's loop itself.
    init(eventLoop: any EventLoop, budget: WorkBudget, turns: P2PTurns? = nil) {
        self.eventLoop = eventLoop
        self.budget = budget
        self.turns = turns
    }

    func add(_ end: P2PLinkEnd, account: Account) {
        guard !account.isWaiting, work != nil else { return }
        account.isWaiting = true
        waiting.insert((end, account), used: &account.used)
        scheduleTurn()
    }

    /// Skips connections whose link has ended.
    func next() -> P2PLinkEnd? {
        while let (end, account) = waiting.next() {
            account.isWaiting = false
            if end.link != nil { return end }
        }
        return nil
    }

    func finished(cost: TimeAmount) {
        budget.charge(cost, at: .now())
        isBusy = false
        scheduleTurn()
    }

    func stop() {
        work = nil
        timer?.cancel()
        waiting = FairQueue()
    }

    private func scheduleTurn() {
        guard !isBusy, !waiting.isEmpty else { return }
        isBusy = true
        let pause = budget.pause(at: .now())
        guard pause > .zero else { return beginTurn() }
        timer = eventLoop.assumeIsolated().scheduleTask(in: pause) { self.beginTurn() }
    }

    private func beginTurn() {
        guard let turns else { return eventLoop.assumeIsolated().execute { self.work?() } }
        turns.take { self.work?() }
    }
}
