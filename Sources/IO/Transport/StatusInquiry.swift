// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import NIOCore
import NIOPosix
import NIOSSL
import Networking
import Vocabulary

/// Asks a peer for its status over the peers' port, for a command on a machine whose own peer is down. The APIs of the
/// other machines usually listen on loopback only.
///
/// The inquiry takes the place of a greeting, so it passes the same TLS check as a peer, never becomes a link, and
/// cannot disturb one.
public enum StatusInquiry {
    public enum Failure: Error, Sendable {
        case refused
        /// The machine has accepted the connection.
        case noAnswer
        case cannotConnect(String)
        /// Something listens there, and gave no status.
        case declined(String)
    }

    /// The body of a `call` frame.
    static let question = ByteBuffer(string: "PRHA status?")
    /// A status is far below this.
    private static let maxAnswerBytes = 1 << 20

    /// Returns the status as JSON. Fails only with `Failure`.
    public static func ask(
        _ address: HostPort, as identity: TLSIdentity?, timeout: TimeAmount, on eventLoop: any EventLoop
    ) -> EventLoopFuture<[UInt8]> {
        let answer = eventLoop.makePromise(of: [UInt8].self)
        let deadline = NIODeadline.now() + timeout
        let connected = eventLoop.flatSubmit {
            ClientBootstrap(group: eventLoop).channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    let pipeline = channel.pipeline.syncOperations
                    if let identity {
                        try pipeline.addHandler(NIOSSLClientHandler(context: identity.context, serverHostname: nil))
                    }
                    try pipeline.addHandler(Asker(answer))
                }
            }.connect(to: address, within: timeout, on: eventLoop)
        }
        connected.whenFailure {
            answer.fail($0.isRefusedConnection ? Failure.refused : .cannotConnect(plainReason($0)))
        }
        connected.whenSuccess { channel in
            let timer = eventLoop.scheduleTask(deadline: deadline) { answer.fail(Failure.noAnswer) }
            answer.futureResult.whenComplete { _ in
                timer.cancel()
                channel.close(promise: nil)
            }
        }
        return answer.futureResult
    }

    private final class Asker: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer
        typealias OutboundOut = ByteBuffer

        /// It keeps its first result.
        private let answer: EventLoopPromise<[UInt8]>
        private var reader = FrameReader(maxBodyBytes: maxAnswerBytes)

        init(_ answer: EventLoopPromise<[UInt8]>) { self.answer = answer }

        func channelActive(context: ChannelHandlerContext) {
            context.writeAndFlush(wrapOutboundOut(.frame(.call) { $0.writeImmutableBuffer(question) }), promise: nil)
        }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            reader.append(unwrapInboundIn(data))
            do {
                guard let frame = try reader.next() else { return }
                guard frame.type == .callAnswer else { return answer.fail(Failure.declined(frame.body.reason)) }
                answer.succeed(Array(buffer: frame.body))
            } catch {
                answer.fail(Failure.declined("it sent \(error)"))
            }
        }

        func channelInactive(context: ChannelHandlerContext) {
            answer.fail(Failure.declined("it closed the connection"))
        }

        func errorCaught(context: ChannelHandlerContext, error: any Error) {
            if case NIOSSLError.uncleanShutdown = error { return }
            answer.fail(Failure.declined(tlsReason(error)))
        }
    }
}
