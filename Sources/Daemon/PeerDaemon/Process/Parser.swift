// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import NIOConcurrencyHelpers
import NIOCore
import Networking
import Transactions

/// Inflates, unpacks and hashes on a thread of its own. A transaction of 2 kB can inflate to 1 MiB and take 20 ms,
/// which the node's loop cannot spare. Every result arrives on the node's loop.
struct Parser: Sendable {
    /// Why nothing was done with a caller's transaction.
    enum Refusal: Error, Equatable {
        /// So many wait.
        case full(jobs: Int, bytes: Int)
        /// It exceeds `ReadingCost.limit`.
        case tooCostly
    }

    /// Nil if the body cannot be read.
    typealias Parsed = Result<UnpackedTransaction?, Refusal>

    /// A transaction is first read as an ordinary one, which inflates to no more than its body or this many bytes.
    static let ordinaryBytes = 4 << 10
    /// One for each connection of the API. The bytes are about half a second of work at worst.
    static let ordinaryLimits = Lane.Limits(
        jobs: 4096, bytes: 32 << 20, share: TimeShare(oneIn: 2, burst: .milliseconds(100)))
    /// The others are read again in a lane of their own, where each counts as `Inflate.maxSize`. So a flood of them
    /// displaces no ordinary transaction.
    static let inflatingLimits = Lane.Limits(bytes: 32 << 20, share: TimeShare(oneIn: 4, burst: .milliseconds(100)))
    /// Bodies above one of these have a lane of their own, in which their `ReadingCost` counts, too.
    static let longBody = (bytes: 128 << 10, beyondLength: Duration.microseconds(250))
    private static let longLimits = Lane.Limits(bytes: 32 << 20, share: TimeShare(oneIn: 4, burst: .milliseconds(250)))
    /// What the tracker does with callers' transactions, on the node's loop.
    private static let trackingLimits = Lane.Limits(
        jobs: 4096, bytes: 64 << 20, share: TimeShare(oneIn: 3, burst: .milliseconds(10)))

    /// Committed blocks that wait, in bytes: several seconds of work. Only a peer that catches up gets near it.
    static let mostBlockBytes = 256 << 20
    /// The memory of a job, besides its block.
    private static let jobBytes = 1 << 10
    /// Reading a block of this size costs the node's loop about as much as waking the thread.
    static let smallBlockBytes = 8 << 10

    private let ordered: Lane
    private let ordinary: Lane
    private let inflating: Lane
    private let long: Lane
    private let orderedResults: Lane
    private let tracking: Lane
    /// The calls of `inOrder` whose results are not in `orderedResults` yet.
    private let unfinished = NIOLockedValueBox(0)

    init(on thread: WorkQueue, answeringOn node: WorkQueue) {
        ordered = thread.lane(Lane.Limits())
        ordinary = thread.lane(Self.ordinaryLimits)
        inflating = thread.lane(Self.inflatingLimits)
        long = thread.lane(Self.longLimits)
        orderedResults = node.lane(Lane.Limits())
        tracking = node.lane(Self.trackingLimits)
    }

    /// For work that must not be refused, so each caller bounds how much of it waits. Results arrive in the order of the
    /// calls, and each waits for at most two transactions of callers.
    func inOrder<Value: Sendable>(bytes: Int = 0, _ work: @escaping @Sendable () throws -> Value) -> EventLoopFuture<
        Value
    > {
        let promise = orderedResults.eventLoop.makePromise(of: Value.self)
        let run: @Sendable () -> Void = {
            let result = Result { try work() }
            orderedResults.add(run: { promise.completeWith(result) })
            unfinished.withLockedValue { $0 -= 1 }
        }
        unfinished.withLockedValue { $0 += 1 }
        ordered.add(bytes: bytes, run: run)
        return promise.futureResult
    }

    /// Reads a committed block, in order. Nil if too many wait: a commit never waits for the parser.
    func block(_ packed: [UInt8]) -> EventLoopFuture<CommittedBlock?>? {
        let isNext = unfinished.withLockedValue { $0 == 0 } && orderedResults.waiting.jobs == 0
        if isNext, packed.count <= Self.smallBlockBytes, let block = CommittedBlock(withoutInflating: packed) {
            let promise = orderedResults.eventLoop.makePromise(of: CommittedBlock?.self)
            orderedResults.add(run: { promise.succeed(block) })
            return promise.futureResult
        }
        let bytes = packed.count + Self.jobBytes
        guard ordered.waiting.bytes + bytes <= Self.mostBlockBytes else { return nil }
        return inOrder(bytes: bytes) { CommittedBlock(packed: packed) }
    }

    /// Reads a caller's transaction, if there is room for it.
    func transaction(in body: [UInt8], of call: TransactionCall, from origin: ClientOrigin) -> EventLoopFuture<Parsed> {
        let promise = tracking.eventLoop.makePromise(of: Parsed.self)
        @Sendable func add(to lane: Lane, bytes: Int, _ work: @escaping @Sendable () -> Void) {
            lane.add(from: Sender(origin), bytes: bytes, run: work) {
                let (jobs, bytes) = lane.waiting
                promise.succeed(.failure(.full(jobs: jobs, bytes: bytes)))
            }
        }
        @Sendable func deliver(_ transaction: UnpackedTransaction?) {
            add(to: tracking, bytes: body.count) { promise.succeed(.success(transaction)) }
        }
        let bytes = max(body.count, Self.ordinaryBytes)
        @Sendable func read() {
            if let found = call.transaction(in: body, limit: min(bytes, Inflate.maxSize)) { return deliver(found) }
            add(to: inflating, bytes: body.count + Inflate.maxSize) { deliver(call.transaction(in: body)) }
        }
        @Sendable func readAsLong() {
            add(to: long, bytes: bytes) {
                let cost: ReadingCost = ReadingCost(of: body)
                guard cost.beyondLength <= ReadingCost.limit else { return promise.succeed(.failure(.tooCostly)) }
                long.charge(TimeAmount(cost.charge), to: Sender(origin))
                read()
            }
        }
        if bytes > Self.longBody.bytes {
            readAsLong()
        } else {
            add(to: ordinary, bytes: bytes) {
                ReadingCost(of: body).beyondLength > Self.longBody.beyondLength ? readAsLong() : read()
            }
        }
        return promise.futureResult
    }
}
