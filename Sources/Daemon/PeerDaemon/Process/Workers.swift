// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOConcurrencyHelpers
import NIOCore
import NIOPosix
import Networking

/// The threads that do what callers ask for, and the one queue through which their work reaches the node's loop. They
/// run until the process ends.
struct Workers {
    /// On the node's loop.
    let queue: WorkQueue
    /// The API's sockets, TLS and HTTP.
    let outerLoop: any EventLoop
    /// Written on the node's loop, for the reads on `outerLoop`.
    let readEpoch: NIOLockedValueBox<ReadEpoch> = NIOLockedValueBox(ReadEpoch())
    /// The listener of the peers' port, and the TLS handshakes of its connections.
    let handshakeLoop: any EventLoop
    /// Receives and reads nodeos's replies to transactions. A flood of the API does not delay them.
    let replyLoop: any EventLoop
    let parser: Parser
    /// Parses the blocks that the guard fetches. It starts with the first one, and no caller's work waits on it.
    static let blockLoop = startLoop(named: "blocks")
    /// Reads, parses and writes for the records of losses and the peer's small files, and may block on the disk. It starts with the first job.
    private static let lossLoop = startLoop(named: "losses")
    /// Reads the kept snapshots for other machines. It starts with the first job.
    static let snapshotLoop = startLoop(named: "snapshots")

    /// Runs `work` on the thread for losses, in the order of the calls. The result arrives on `loop`.
    static func forLosses<Value: Sendable>(on loop: any EventLoop, _ work: @escaping @Sendable () throws -> Value)
        -> EventLoopFuture<Value>
    {
        lossLoop.submit(work).hop(to: loop)
    }

    /// - Parameter makeLoop: others than the default are for tests.
    init(beside nodeLoop: any EventLoop, makeLoop: (_ name: String) -> any EventLoop = Workers.startLoop) {
        queue = WorkQueue(eventLoop: nodeLoop, beside: nil)
        outerLoop = makeLoop("api")
        handshakeLoop = makeLoop("handshakes")
        replyLoop = makeLoop("replies")
        parser = Parser(on: WorkQueue(eventLoop: makeLoop("parser"), beside: queue), answeringOn: queue)
    }

    private static func startLoop(named name: String) -> any EventLoop {
        let loop = MultiThreadedEventLoopGroup._makePerpetualGroup(threadNamePrefix: "\(name)-", numberOfThreads: 1)
            .next()
        loop.execute { giveUpRaisedPriority() }
        return loop
    }
}
