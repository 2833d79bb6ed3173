// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Glibc
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix

/// Tells when an event loop has looked at its sockets: a byte that the loop sends to itself arrives only then. A timer
/// cannot tell, because other tasks may keep the loop busy until it is due.
final class PollSignal: Sendable {
    private final class Receiver: ChannelInboundHandler, Sendable {
        typealias InboundIn = ByteBuffer

        let waiting = NIOLockedValueBox<(@Sendable () -> Void)?>(nil)

        /// As a task, the work comes after all sockets that were ready with this one.
        func resume(on loop: any EventLoop) {
            if let next = waiting.withLockedValue({ $0.take() }) { loop.execute(next) }
        }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) { resume(on: context.eventLoop) }

        func handlerRemoved(context: ChannelHandlerContext) { resume(on: context.eventLoop) }
    }

    private let sender: CInt
    private let receiver = Receiver()

    /// Nil if the loop has no sockets, or the process can open none. Call it on the loop.
    init?(on loop: any EventLoop) {
        var pair: [CInt] = [-1, -1]
        let type = CInt(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue)
        guard let bootstrap = ClientBootstrap(validatingGroup: loop), socketpair(AF_UNIX, type, 0, &pair) == 0 else {
            return nil
        }
        sender = pair[0]
        bootstrap.channelInitializer { [receiver] in $0.pipeline.addHandler(receiver) }.withConnectedSocket(pair[1])
            .whenFailure { [receiver] _ in receiver.resume(on: loop) }
    }

    /// This closes the receiving channel too.
    deinit { close(sender) }

    /// Runs `next` after the loop's next look at its sockets, or returns false. Call it on the loop, one at a time.
    func afterPoll(_ next: @escaping @Sendable () -> Void) -> Bool {
        guard send(sender, [0] as [UInt8], 1, CInt(MSG_NOSIGNAL)) == 1 else { return false }
        receiver.waiting.withLockedValue { $0 = next }
        return true
    }
}
