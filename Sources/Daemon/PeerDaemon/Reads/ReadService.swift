// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import HTTP
import NIOConcurrencyHelpers
import NIOCore
import NIOHTTP1
import Networking

/// Serves the reads of callers who may make them. Confined to the API's loop, so that a read which the local nodeos answers costs the
/// loop of the lease nothing.
final class ReadService {
    /// What it needs of the node's loop. Used on any thread.
    struct Node: Sendable {
        /// Nil without a nodeos.
        let reader: NodeosReader?
        let epoch: NIOLockedValueBox<ReadEpoch>
        /// Fails with `ReadElsewhere`.
        let permit: @Sendable () -> EventLoopFuture<ReadPermit>
        /// Lets another peer or the leader's nodeos answer. The result arrives on the API's loop.
        let readElsewhere: @Sendable (Request, ReadElsewhere) -> EventLoopFuture<Response>
    }

    /// How long a permit or its refusal serves new reads, unless a block is committed.
    private static let permitLifetime: TimeAmount = .milliseconds(100)
    /// The same for an answer to `get_info`, which is the same for all clients and precedes most of their transactions.
    private static let infoLifetime: TimeAmount = .milliseconds(20)
    private static let infoPath: String = Endpoints.chainPrefix + "get_info"
    private static let emptyObject: ByteBuffer = ByteBuffer(string: "{}")

    private let node: Node
    private let lane: Lane
    private let places: NIOLoopBoundBox<ReadPlaces>
    private let permit: SharedResult<ReadPermit> = SharedResult(lifetime: permitLifetime)
    private let info: SharedResult<Response> = SharedResult(lifetime: infoLifetime)

    /// - Parameter queue: of the API's loop.
    init(_ node: Node, queue: WorkQueue) {
        self.node = node
        lane = queue.lane(Lane.Limits(jobs: ChainReads.mostWaiting, openJobs: ReadPlaces.range.lowerBound))
        places = NIOLoopBoundBox(ReadPlaces(), eventLoop: queue.eventLoop)
    }

    func serve(_ request: Request) -> EventLoopFuture<Response> {
        guard ChainReads.subject(of: request.path, body: request.body.readableBytesView) != .unreadable else {
            return lane.eventLoop.makeSucceededFuture(
                .error(.malformedRequest, message: "name one block, by its number or by 64 hex digits"))
        }
        let isBare: Bool = request.body.readableBytes == 0 || request.body == Self.emptyObject
        // One that another peer has passed on must not wait for one that this peer has passed to it.
        guard request.path == Self.infoPath, isBare, request.voucher == nil else { return read(request) }
        return info.value(in: node.epoch.withLockedValue { $0 }, on: lane.eventLoop) {
            var request: Request = request
            // The others still wait when this client has left.
            request.over = nil
            return read(request)
        }
    }

    private func read(_ request: Request) -> EventLoopFuture<Response> {
        let granted: EventLoopFuture<ReadPermit> = permit.value(
            in: node.epoch.withLockedValue { $0 }, on: lane.eventLoop
        ) {
            node.permit().hop(to: lane.eventLoop)
        }
        return granted.assumeIsolated().flatMap { self.readHere(request, under: $0) }.flatMapError { [self] error in
            guard let reason: ReadElsewhere = error as? ReadElsewhere else {
                return lane.eventLoop.makeFailedFuture(error)
            }
            // A new permit may be given, as after a production test.
            return reason == .revoked ? read(request) : node.readElsewhere(request, reason)
        }.nonisolated()
    }

    private func readHere(_ request: Request, under permit: ReadPermit) -> EventLoopFuture<Response> {
        let (loop, lane): (any EventLoop, Lane) = (lane.eventLoop, lane)
        let deadline: NIODeadline = loop.now + ChainReads.longestWait
        let handler: RemoteHandler = RemoteHandler(anywhereFor: loop) { [node] request in
            guard let reader: NodeosReader = node.reader, reader.holds(permit) else {
                return loop.makeFailedFuture(ReadElsewhere.revoked)
            }
            guard loop.now < deadline else {
                return loop.makeFailedFuture(ReadElsewhere.busy)
            }
            return reader.read(request, under: permit)
        }
        let sender: Sender = Sender(request.origin, topic: ChainReads.topic(of: request))
        return handler.handle(request, through: lane, topic: sender.topic, from: loop) { [places] response, time in
            let freed: Int = places.value.readEnded(
                after: response == nil ? nil : time, othersWait: lane.waiting.jobs > 0)
            lane.close(cost: time, of: sender, freeing: freed)
        }
    }
}

/// One result for all who ask while it is under way or fresh, and within one `ReadEpoch`. Confined to one event loop.
final class SharedResult<Value: Sendable> {
    private final class Round {
        let epoch: ReadEpoch
        let result: EventLoopFuture<Value>
        var end: NIODeadline = .distantFuture

        init(epoch: ReadEpoch, result: EventLoopFuture<Value>) { (self.epoch, self.result) = (epoch, result) }
    }

    private let lifetime: TimeAmount
    private var latest: Round?

    init(lifetime: TimeAmount) { self.lifetime = lifetime }

    /// - Parameter make: its result must arrive on `loop`.
    func value(in epoch: ReadEpoch, on loop: any EventLoop, make: () -> EventLoopFuture<Value>) -> EventLoopFuture<
        Value
    > {
        if let latest, latest.epoch == epoch, loop.now < latest.end { return latest.result }
        let round: Round = Round(epoch: epoch, result: make())
        latest = round
        round.result.assumeIsolated().whenComplete { [lifetime] _ in round.end = loop.now + lifetime }
        return round.result
    }
}
