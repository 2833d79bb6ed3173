// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOCore
import NIOPosix
import Networking

/// Bounds, in total, the work and the memory that links can cause. Confined to the gate's event loop.
///
/// The links of the group and of `nodeos.p2p.peers` are read at once. All others are unlisted: their work waits in the
/// lanes below, and between its slices the loop releases blocks and reads the former. A connection has at most one job
/// of each kind, and is not read beyond a bound meanwhile, so a sender that exceeds a share is slowed down and loses
/// nothing.
final class P2PWorkload {
    /// The kernel's part of a read, which is over before anything can be measured: for the call, and for each KiB.
    private static let readCost = (call: TimeAmount.microseconds(5), kibibyte: TimeAmount.nanoseconds(250))

    private let eventLoop: any EventLoop
    private let upkeepCost: TimeAmount
    /// What unlisted nodes send, and what the local nodeos sends to them.
    private let reading: (outside: Lane, local: Lane)
    /// Unlisted nodes' long frames. One can take tens of milliseconds, so they have a thread, which starts with the first.
    private let examinations: Lane
    private var examiner: NIOThreadPool?
    private let questions: (known: P2PQuestions, unlisted: P2PQuestions)

    init(on queue: WorkQueue, owner: NIOLoopBound<P2POwnerCalls>, limits: P2PLimits) {
        eventLoop = queue.eventLoop
        upkeepCost = limits.upkeepCost
        // nodeos needs longer to send a message than the gate to read it, so its side needs no share.
        reading = (queue.lane(Lane.Limits(share: limits.readingShare)), queue.lane(Lane.Limits()))
        examinations = queue.lane(Lane.Limits(share: limits.examinationShare, openJobs: 1))
        // The leader's new block comes this way, and must not wait for a share that a syncing peer has used.
        let known = queue.lane(Lane.Limits(share: nil, openJobs: 1))
        let unlisted = queue.lane(Lane.Limits(share: limits.ownerShare, openJobs: limits.maxOpenQuestions))
        questions = (
            P2PQuestions(in: known, owner: owner, limits: limits),
            P2PQuestions(in: unlisted, owner: owner, limits: limits)
        )
    }

    /// The jobs that still wait do nothing, because their links have ended.
    func stop() -> EventLoopFuture<Void> {
        questions.known.stop()
        questions.unlisted.stop()
        guard let examiner else { return eventLoop.makeSucceededVoidFuture() }
        let ended = eventLoop.makePromise(of: Void.self)
        examiner.shutdownGracefully { _ in ended.succeed() }
        return ended.futureResult
    }

    /// Asks the owner about the backlog of `end`.
    func ask(about end: P2PLinkEnd, isUnlisted: Bool) { (isUnlisted ? questions.unlisted : questions.known).add(end) }

    // MARK: - Unlisted nodes

    /// Reads the next piece of what `end` has received, when its turn comes.
    func read(_ end: P2PLinkEnd) {
        let lane = end.side == .outside ? reading.outside : reading.local
        end.wait(for: .reading, in: lane) { end in
            guard let end, let bytes = end.link?.readPiece(from: end) else { return }
            lane.charge(Self.readCost.call + Self.readCost.kibibyte * (bytes >> 10), to: end.sender)
            end.link?.proceed(end)
        }
    }

    /// Counts the work that a message of an unlisted node will cause in nodeos.
    func chargeUpkeep(to end: P2PLinkEnd) { reading.outside.charge(upkeepCost, to: end.sender) }

    /// Examines the long frame with which the backlog of `end` begins, when its turn comes.
    func examine(_ end: P2PLinkEnd) {
        end.wait(for: .examination, in: examinations) { [self, sender = end.sender] end in
            guard let end, let frame = end.backlog.unexaminedFrame else {
                return examinations.close(cost: .zero, of: sender)
            }
            examine(frame, of: end)
        }
    }

    private func examine(_ frame: P2PFrame, of end: P2PLinkEnd) {
        let thread = examiner ?? NIOThreadPool(numberOfThreads: 1)
        if examiner == nil { thread.start() }
        examiner = thread
        thread.runIfActive(eventLoop: eventLoop) {
            giveUpRaisedPriority()
            return WorkQueue.measure { Result { () throws(P2PLinkError) in try P2PIncomingMessage(frame) } }
        }.assumeIsolated().whenSuccess { result, cost in
            self.examinations.close(cost: cost, of: end.sender)
            end.link?.take(examined: result, for: end)
        }
    }

    /// The links that have to end, so that unlisted nodes' long frames fit into `limit` bytes: those whose frames began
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
