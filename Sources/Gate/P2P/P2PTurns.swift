// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Glibc
import NIOCore
import NIOPosix
import Vocabulary

/// Makes the event loop look at its sockets between two turns of long work. NIO runs tasks, timers included, until none
/// is left, so tasks that follow each other would keep it from reading any link. A byte that the loop sends to itself
/// arrives only when it has looked. Confined to the event loop.
final class P2PTurns: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private let eventLoop: any EventLoop
    private var sockets: (sender: CInt, receiver: any Channel)?
    private var isStopped = false
    private var hasPolled = false
    private var waiting: [() -> Void] = []

    init(eventLoop: any EventLoop) { self.eventLoop = eventLoop }

    func start() -> EventLoopFuture<Void> {
        var pair: [CInt] = [-1, -1]
        let type = CInt(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue)
        guard socketpair(AF_UNIX, type, 0, &pair) == 0 else {
            return eventLoop.makeFailedFuture(PlainError("the p2p gate cannot open a socket: error \(errno)"))
        }
        let (sender, turns) = (pair[0], NIOLoopBound(self, eventLoop: eventLoop))
        return ClientBootstrap(group: eventLoop).channelInitializer { channel in
            channel.eventLoop.makeCompletedFuture { try channel.pipeline.syncOperations.addHandler(turns.value) }
        }.withConnectedSocket(pair[1]).assumeIsolated().flatMap { receiver in
            self.sockets = (sender, receiver)
            return self.isStopped ? self.stop() : self.eventLoop.makeSucceededVoidFuture()
        }.nonisolated()
    }

    func stop() -> EventLoopFuture<Void> {
        (isStopped, waiting) = (true, [])
        guard let (sender, receiver) = sockets else { return eventLoop.makeSucceededVoidFuture() }
        sockets = nil
        close(sender)
        receiver.close(promise: nil)
        return receiver.closeFuture
    }

    /// Some socket has just been read, so the next turn needs no signal.
    func notePoll() { hasPolled = true }

    /// Runs `turn` soon, and after the loop has looked at its sockets since the previous turn.
    func take(_ turn: @escaping () -> Void) {
        guard let sockets else { return }
        guard !hasPolled else {
            hasPolled = false
            return eventLoop.assumeIsolated().execute(turn)
        }
        waiting.append(turn)
        // At most one byte is unread, so there is room for it.
        if waiting.count == 1 { _ = send(sockets.sender, [0] as [UInt8], 1, CInt(MSG_NOSIGNAL)) }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        // As tasks, the turns come after all sockets that were ready with this one.
        for turn in waiting { eventLoop.assumeIsolated().execute(turn) }
        waiting = []
    }
}
