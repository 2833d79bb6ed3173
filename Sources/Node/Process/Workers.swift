// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Glibc
import NIOCore
import NIOPosix
import Pacing

/// The threads that do what callers ask for, and the one queue through which their work reaches the node's loop. They
/// run until the process ends.
struct Workers {
    /// On the node's loop.
    let queue: WorkQueue
    /// The API's sockets, TLS and HTTP, and the listener of the peers' port.
    let outerLoop: any EventLoop
    let parser: Parser

    /// - Parameter makeLoop: others than the default are for tests.
    init(beside nodeLoop: any EventLoop, makeLoop: (_ name: String) -> any EventLoop = Workers.startLoop) {
        queue = WorkQueue(eventLoop: nodeLoop)
        outerLoop = makeLoop("api")
        parser = Parser(on: WorkQueue(eventLoop: makeLoop("parser")), answeringOn: queue)
    }

    /// A thread that callers can keep busy does not share the process's raised priority, or it would take a core from
    /// nodeos. On Linux each thread has its own value.
    private static func startLoop(named name: String) -> any EventLoop {
        let loop = MultiThreadedEventLoopGroup._makePerpetualGroup(threadNamePrefix: "\(name)-", numberOfThreads: 1)
            .next()
        loop.execute {
            let thread = __priority_which_t(PRIO_PROCESS.rawValue)
            if getpriority(thread, 0) < 0 { _ = setpriority(thread, 0, 0) }
        }
        return loop
    }
}
