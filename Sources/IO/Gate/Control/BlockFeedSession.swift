// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Configuration
import HTTP
import Keys
import NIOCore
import NIOPosix
import Networking
import Vocabulary

/// The gate's own p2p session with the local nodeos, which delivers the group's blocks as `signed_block` frames. It is
/// opened when there is a block to send, and again after nodeos has closed it.
///
/// `/v1/chain/push_block` is not used: Spring 1.2 writes zero bytes into its block log for blocks that come that way.
///
/// To nodeos, the gate is a node without blocks that wants no transactions. The gate ignores nodeos's requests.
/// Confined to one event loop.
public final class BlockFeedSession {
    /// Limit for opening the session, including nodeos's handshake.
    static let openingTime = TimeAmount.seconds(1)
    /// nodeos closes a session that is silent for 10 s.
    static let keepalive = TimeAmount.seconds(5)
    /// The gate's links come from 127.0.0.1. With an address of its own, the feed does not share nodeos's
    /// `p2p-max-nodes-per-host` with them.
    private static let loopbackSource = try? SocketAddress(ipAddress: "127.0.0.2", port: 0)

    private let eventLoop: any EventLoop
    private let node: HostPort
    private let key: PrivateKey?
    private let wallClock: () -> Int64
    /// The latest session. `channel` is nil while it is being opened.
    private var session: (opened: EventLoopFuture<any Channel>, channel: (any Channel)?)?
    private var isStopped = false

    /// `node` is where the local nodeos listens for p2p. `key` signs the handshake. `wallClock` returns milliseconds
    /// since 1970.
    public init(eventLoop: any EventLoop, node: HostPort, key: PrivateKey? = nil, wallClock: @escaping () -> Int64) {
        self.key = key
        self.eventLoop = eventLoop
        self.node = node
        self.wallClock = wallClock
    }

    /// Completes when the block is sent, which does not mean that nodeos accepted it. Fails only with `NodeosFailure`.
    func send(_ block: FeedBlock, chainID: Checksum256) -> EventLoopFuture<Void> {
        eventLoop.preconditionInEventLoop()
        let frame = P2PSessionOpening.frame(.signedBlock, ByteBuffer(bytes: block.bytes))
        return channel(chainID).flatMap { channel in
            channel.writeAndFlush(frame).flatMapErrorThrowing {
                throw NodeosFailure.noAnswer("the p2p session broke: \($0)")
            }
        }
    }

    /// Closes the session for good.
    public func stop() {
        isStopped = true
        session?.opened.whenSuccess { $0.close(promise: nil) }
    }

    private func channel(_ chainID: Checksum256) -> EventLoopFuture<any Channel> {
        guard !isStopped else { return eventLoop.makeFailedFuture(NodeosFailure.unreachable("shutting down")) }
        if let session, session.channel?.isActive ?? true { return session.opened }
        let opened = eventLoop.makePromise(of: (any Channel).self)
        session = (opened.futureResult, nil)
        let hello = P2PSessionOpening.handshake(
            chainID: chainID, unixMilliseconds: wallClock(), traffic: .blocks, key: key)
        let handler = NIOLoopBound(
            BlockFeedHandler(hello: hello, opened: opened, wallClock: wallClock), eventLoop: eventLoop)
        var bootstrap = ClientBootstrap(group: eventLoop)
        if node.host == "127.0.0.1", let source = Self.loopbackSource { bootstrap = bootstrap.bind(to: source) }
        bootstrap
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture { try channel.pipeline.syncOperations.addHandler(handler.value) }
            }
            .connect(to: node, within: Self.openingTime, on: eventLoop)
            .assumeIsolated().whenFailure { [node] error in
                opened.fail(
                    NodeosFailure.unreachable(
                        "its p2p port \(node) cannot be reached (\(plainReason(error))): compare nodeos.p2p.node with nodeos's "
                            + "p2p-listen-endpoint"))
            }
        opened.futureResult.assumeIsolated().whenComplete { [self] result in
            switch result {
            case .success(let channel): session?.channel = channel
            case .failure: session = nil
            }
        }
        return opened.futureResult
    }
}

/// Opens the session and keeps it open. Ignores what nodeos sends after its handshake.
private final class BlockFeedHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private let hello: ByteBuffer
    private let wallClock: () -> Int64
    /// Nil once the session has been opened, or has failed.
    private var opened: EventLoopPromise<any Channel>?
    private var reader = P2PFrameReader(maxFrameBytes: ChainLimits.frameSize)
    private var timer: RepeatedTask?

    init(hello: ByteBuffer, opened: EventLoopPromise<any Channel>, wallClock: @escaping () -> Int64) {
        self.hello = hello
        self.opened = opened
        self.wallClock = wallClock
    }

    func channelActive(context: ChannelHandlerContext) {
        context.writeAndFlush(wrapOutboundOut(hello), promise: nil)
        let loop = context.eventLoop.assumeIsolated()
        loop.scheduleTask(in: BlockFeedSession.openingTime) {
            guard self.opened != nil else { return }
            self.fail(.noAnswer("nodeos's p2p port accepts connections but sends no handshake"), context)
        }
        let channel = context.channel
        timer = context.eventLoop.scheduleRepeatedTask(
            initialDelay: BlockFeedSession.keepalive, delay: BlockFeedSession.keepalive
        ) { [time = NIOLoopBound(wallClock, eventLoop: context.eventLoop)] _ in
            channel.writeAndFlush(P2PSessionOpening.time(unixMilliseconds: time.value()), promise: nil)
        }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        do throws(P2PLinkError) {
            try reader.read(unwrapInboundIn(data)) { frame throws(P2PLinkError) in
                if frame.type == .goAway { throw .openingRefused(frame.goAwayReason) }
                if frame.type == .handshake {
                    try P2PSessionOpening.check(frame)
                    opened?.succeed(context.channel)
                    opened = nil
                }
                return .swallow
            } pass: { _ in
            }
        } catch {
            fail(.refused(status: 0, message: error.description), context)
        }
    }

    func channelInactive(context: ChannelHandlerContext) {
        timer?.cancel()
        fail(
            .noAnswer(
                "nodeos closed the p2p session at once: its max-clients or p2p-max-nodes-per-host may be reached"),
            context)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }

    private func fail(_ failure: NodeosFailure, _ context: ChannelHandlerContext) {
        opened?.fail(failure)
        opened = nil
        context.close(promise: nil)
    }
}
