// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import HTTP
import NIOCore
import NIOHTTP1
import Networking
import Transactions

/// The ways on which requests reach the node's loop. Callers who have proved nothing get a limited share of its time,
/// and their requests are refused when too many wait. Used on any thread.
struct RequestLanes: Sendable {
    enum Kind: Equatable {
        /// The caller has proved who it is.
        case trusted
        /// Reads the store, whose thread also writes the blocks.
        case stored
        /// The response comes from another peer, and may be large.
        case relayed
        case other
    }

    private static let burst = TimeAmount.milliseconds(10)
    /// Each connection of the API can have one request waiting.
    private static let most = 4096
    private static let mostBytes = 128 << 20
    /// What the node's loop spends on a byte that it receives from another peer, or sends to one.
    private static let nanosecondsPerByte: Int64 = 2

    private static let paths = Set(Endpoints.all.map(\.path) + TransactionCall.allCases.map(\.path))
    private static let pathsOfStore = Set([
        Endpoints.block.path, Endpoints.checkBlock.path, Endpoints.log.path, Endpoints.loss.path,
        Endpoints.orphanedBlocks.path, Endpoints.regionHead.path, Endpoints.regionOutline.path,
        Endpoints.regionRefusals.path, Endpoints.snapshots.path,
    ])

    private let region: String
    private let id: Int
    private let trusted: Lane
    private let stored: Lane
    private let relayed: Lane
    private let other: Lane

    /// `region` and `id` are this peer's.
    init(_ queue: WorkQueue, region: String, id: Int) {
        self.region = region
        self.id = id
        trusted = queue.lane(Lane.Limits(jobs: Self.most, bytes: 2 * Self.mostBytes))
        // One at a time, and its whole duration counts.
        stored = queue.lane(Lane.Limits(jobs: 256, share: TimeShare(oneIn: 5, burst: Self.burst), openJobs: 1))
        relayed = queue.lane(
            Lane.Limits(
                jobs: ChainReads.mostWaiting, share: TimeShare(oneIn: 3, burst: Self.burst), openJobs: ChainReads.most))
        other = queue.lane(
            Lane.Limits(jobs: Self.most, bytes: Self.mostBytes, share: TimeShare(oneIn: 5, burst: Self.burst)))
    }

    /// The request's lane, and its topic in it. A flood of one route does not hold up another route of the same client,
    /// which may be a proxy.
    func place(of request: Request) -> (kind: Kind, topic: String) {
        let target = ForwardedPath(request.path)
        let path = target?.path ?? request.path
        let topic = Self.paths.contains(path) ? path : ""
        if request.isTrusted { return (.trusted, topic) }
        let isOwn = target.map { $0.region == region && $0.id == id } ?? true
        if ChainReads.isRead(path), !isOwn { return (.relayed, topic) }
        guard Self.pathsOfStore.contains(path) else { return (.other, topic) }
        return (isOwn ? .stored : .relayed, topic)
    }

    /// Fails with `HTTPRefusal.tooManyRequests`.
    func pass(_ request: Request, to handler: RemoteHandler, from loop: any EventLoop)
        -> EventLoopFuture<Response>
    {
        let (kind, topic) = place(of: request)
        return pass(request, kind, topic: topic, to: handler, from: loop)
    }

    /// The same for a read that this peer's nodeos does not serve.
    func relay(_ request: Request, to handler: RemoteHandler, from loop: any EventLoop) -> EventLoopFuture<Response> {
        pass(request, .relayed, topic: ChainReads.topic(of: request), to: handler, from: loop)
    }

    private func pass(
        _ request: Request, _ kind: Kind, topic: String, to handler: RemoteHandler, from loop: any EventLoop
    )
        -> EventLoopFuture<Response>
    {
        let sender = Sender(request.origin, topic: topic)
        let lane =
            switch kind {
            case .trusted: trusted
            case .stored: stored
            case .relayed: relayed
            case .other: other
            }
        return handler.handle(request, through: lane, topic: topic, from: loop) { response, time in
            if kind == .stored { lane.close(cost: time, of: sender) }
            guard kind == .relayed else { return }
            let bytes = if case .bytes(let body) = response?.body { body.readableBytes } else { 0 }
            lane.close(cost: .nanoseconds(Int64(bytes) * Self.nanosecondsPerByte), of: sender)
        }
    }
}
