// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOCore
import NIOPosix

/// Bounds, in total, the work and the memory that links can cause. Confined to the gate's event loop.
///
/// The links of the group and of `nodeos.p2p.peers` are read at once. All others are strangers: they share the turns
/// below, between which the loop releases blocks and reads the former.
final class P2PWorkload {
    /// The kernel's part of a read, which is over before anything can be measured: for the call, and for each KiB.
    private static let readCost = (call: TimeAmount.microseconds(5), kibibyte: TimeAmount.nanoseconds(250))

    let turns: P2PTurns
    private let eventLoop: any EventLoop
    private let limits: P2PLimits
    /// What strangers send, and what the local nodeos sends to them.
    private let reading: (outside: P2PWorkQueue, local: P2PWorkQueue)
    /// Strangers' long frames. One can take tens of milliseconds, so they have a thread, which starts with the first.
    private let examinations: P2PWorkQueue
    private var examiner: NIOThreadPool?
    private let questions: (known: P2PQuestions, strangers: P2PQuestions)

    init(eventLoop: any EventLoop, owner: NIOLoopBound<P2POwnerCalls>, limits: P2PLimits) {
        self.eventLoop = eventLoop
        self.limits = limits
        turns = P2PTurns(eventLoop: eventLoop)
        // nodeos needs longer to send a message than the gate to read it, so its side needs turns but no budget.
        let unlimited = WorkBudget(onePartIn: 1, burst: .seconds(1))
        reading = (
            P2PWorkQueue(eventLoop: eventLoop, budget: limits.readingBudget, turns: turns),
            P2PWorkQueue(eventLoop: eventLoop, budget: unlimited, turns: turns)
        )
        examinations = P2PWorkQueue(eventLoop: eventLoop, budget: limits.examinationBudget)
        questions = (
            // The leader's new block comes this way, and must not wait for a budget that a syncing peer has used.
            P2PQuestions(eventLoop: eventLoop, owner: owner, limits: limits, budget: unlimited),
            P2PQuestions(eventLoop: eventLoop, owner: owner, limits: limits, budget: limits.ownerBudget)
        )
        reading.outside.work = { [unowned self] in read(reading.outside) }
        reading.local.work = { [unowned self] in read(reading.local) }
        examinations.work = { [unowned self] in examineNext() }
    }

    func stop() -> EventLoopFuture<Void> {
        for queue in [reading.outside, reading.local, examinations] { queue.stop() }
        questions.known.stop()
        questions.strangers.stop()
        guard let examiner else { return turns.stop() }
        let ended = eventLoop.makePromise(of: Void.self)
        examiner.shutdownGracefully { _ in ended.succeed() }
        return turns.stop().flatMap { ended.futureResult }
    }

    /// Asks the owner about the backlog of `end`.
    func ask(about end: P2PLinkEnd, isStranger: Bool) { (isStranger ? questions.strangers : questions.known).add(end) }

    // MARK: - Strangers

    /// Reads the next piece of what `end` has received, when its turn comes.
    func read(_ end: P2PLinkEnd) {
        (end.side == .outside ? reading.outside : reading.local).add(end, account: end.readingAccount)
    }

    private func read(_ queue: P2PWorkQueue) {
        var spent = TimeAmount.zero
        var clock = TimeAmount.threadTime
        while spent < limits.turnTime, let end = queue.next() {
            let bytes = end.link?.readPiece(from: end) ?? 0
            let now = TimeAmount.threadTime
            let cost = now - clock + Self.readCost.call + Self.readCost.kibibyte * (bytes >> 10)
            (clock, spent) = (now, spent + cost)
            end.readingAccount.charge(cost)
            end.link?.proceed(end)
        }
        queue.finished(cost: spent)
    }

    /// Examines the long frame with which the backlog of `end` begins, when its turn comes.
    func examine(_ end: P2PLinkEnd) { examinations.add(end, account: end.examinationAccount) }

    private func examineNext() {
        guard let end = examinations.next(), let frame = end.backlog.unexaminedFrame else {
            return examinations.finished(cost: .zero)
        }
        let thread = examiner ?? NIOThreadPool(numberOfThreads: 1)
        if examiner == nil { thread.start() }
        examiner = thread
        thread.runIfActive(eventLoop: eventLoop) {
            let start = TimeAmount.threadTime
            let result = Result { () throws(P2PLinkError) in try P2PIncomingMessage(frame) }
            return (result, TimeAmount.threadTime - start)
        }.assumeIsolated().whenSuccess { result, cost in
            end.examinationAccount.charge(cost)
            self.examinations.finished(cost: cost)
            end.link?.take(examined: result, for: end)
        }
    }

    /// The links that have to end, so that strangers' long frames fit into `limit` bytes: those whose frames began
    /// first. To stop reading would not help, because a frame that is incomplete never frees its memory.
    static func excess<Link>(_ frames: [(link: Link, frame: P2PLongFrames.Footprint)], limit: Int) -> [Link] {
        var counted: [UInt64: Int] = [:]
        var total = 0
        let latestFirst = frames.sorted { $0.frame.since > $1.frame.since }
        return latestFirst.drop { _, frame in
            // Links that receive the same frame share its memory.
            let before = counted[frame.assembly] ?? 0
            counted[frame.assembly] = max(before, frame.bytes)
            total += max(0, frame.bytes - before)
            return total <= limit
        }.map(\.link)
    }
}
