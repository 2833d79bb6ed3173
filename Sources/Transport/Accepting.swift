// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Glibc
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix
import Pacing

/// Limits what incoming connections can take from the loop of the links before they have proved to be peers.
///
/// The listener runs on another loop, where a connection that finds no room is closed. Everything else, from setting up
/// the channel to each step of the TLS handshake and the greeting, is a job of a `Lane`. So a heartbeat waits for a burst
/// at most, however many connections arrive. The handshake itself stays on the loop of the links, because a channel
/// cannot move: a link on another loop would cost every commit two thread switches, and share that loop with strangers.
struct Newcomers: Sendable {
    private let ofMembers: Lane
    private let ofOthers: Lane
    /// The addresses of the members, and those from which they were last linked.
    private let members = NIOLockedValueBox<Set<ClientOrigin>>([])

    init(_ queue: WorkQueue, limits: LinkLimits) {
        let limits = Lane.Limits(jobs: 2 * limits.maxStrangers, share: limits.strangersShare)
        ofMembers = queue.lane(limits)
        ofOthers = queue.lane(limits)
    }

    func setMembers(_ origins: Set<ClientOrigin>) { members.withLockedValue { $0 = origins } }

    func isMember(_ origin: ClientOrigin) -> Bool { members.withLockedValue { $0.contains(origin) } }

    func lane(for origin: ClientOrigin) -> Lane { isMember(origin) ? ofMembers : ofOthers }

    /// Takes the socket of a channel that the listener has accepted, and gives it a new channel on the loop of the links.
    /// The caller closes the old one.
    func adopt(_ accepted: any Channel, prepare: @escaping @Sendable (any Channel) throws -> Void) throws {
        let origin = ClientOrigin(accepted.remoteAddress)
        let copy = try accepted.pipeline.syncOperations.withUnsafeTransportIfAvailable(of: NIOBSDSocket.Handle.self) {
            fcntl($0, F_DUPFD_CLOEXEC, 0)
        }
        guard let socket = copy, socket >= 0 else { return }
        let lane = lane(for: origin)
        let setUp: @Sendable () -> Void = {
            // The channel owns the socket, and closes it if anything fails.
            _ = ClientBootstrap(group: lane.eventLoop).channelOption(.tcpOption(.tcp_nodelay), value: 1)
                .channelInitializer { channel in channel.eventLoop.makeCompletedFuture { try prepare(channel) } }
                .withConnectedSocket(socket)
        }
        lane.add(from: Sender(origin, topic: "connection"), run: setUp) { close(socket) }
    }
}

/// The first handler of an incoming connection. Until the connection is a link, it passes bytes on only within a lane's
/// share of the time, and reads no more while some wait.
final class PacedReads: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer
    typealias OutboundIn = ByteBuffer

    private let lane: Lane
    private let sender: Sender
    private let isLinked: () -> Bool
    private var context: ChannelHandlerContext?
    private var waiting: [ByteBuffer] = []
    private var isQueued = false

    init(_ lane: Lane, origin: ClientOrigin, isLinked: @escaping () -> Bool) {
        self.lane = lane
        sender = Sender(origin, topic: "bytes")
        self.isLinked = isLinked
    }

    func handlerAdded(context: ChannelHandlerContext) { self.context = context }

    func handlerRemoved(context: ChannelHandlerContext) { (self.context, waiting) = (nil, []) }

    func read(context: ChannelHandlerContext) { if !isQueued { context.read() } }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        if waiting.isEmpty, isLinked() { context.fireChannelRead(data) } else { waiting.append(unwrapInboundIn(data)) }
        // The end of the stream or an error may follow without `channelReadComplete`.
        guard !waiting.isEmpty, !isQueued, !lane.runNow(passOn) else { return }
        isQueued = true
        let (handler, channel) = (NIOLoopBound(self, eventLoop: context.eventLoop), context.channel)
        lane.add(from: sender, run: { handler.value.resume() }, refuse: { channel.close(promise: nil) })
    }

    private func passOn() {
        let buffers = waiting
        waiting = []
        for buffer in buffers { context?.fireChannelRead(wrapInboundOut(buffer)) }
        context?.fireChannelReadComplete()
    }

    private func resume() {
        isQueued = false
        passOn()
        context?.read()
    }
}
