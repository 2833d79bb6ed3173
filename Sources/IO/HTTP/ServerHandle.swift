// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOCore

/// Starts and stops a server that runs on another event loop than its owner. See `RemoteHandler`.
public struct ServerHandle: Sendable {
    private let server: EventLoopFuture<NIOLoopBound<HTTPServer>>
    private let ownerLoop: any EventLoop

    /// - Parameters:
    ///   - ownerLoop: where the futures complete.
    ///   - make: called on `serverLoop`.
    public init(on serverLoop: any EventLoop, ownerLoop: any EventLoop, make: @escaping @Sendable () -> HTTPServer) {
        server = serverLoop.submit { NIOLoopBound(make(), eventLoop: serverLoop) }
        self.ownerLoop = ownerLoop
    }

    public func start(host: String, port: Int, isReserved: Bool = false) -> EventLoopFuture<Void> {
        server.flatMap { $0.value.start(host: host, port: port, isReserved: isReserved) }.hop(to: ownerLoop)
    }

    public func start(unixSocket path: String) -> EventLoopFuture<Void> {
        server.flatMap { $0.value.start(unixSocket: path) }.hop(to: ownerLoop)
    }

    public func stop() -> EventLoopFuture<Void> { server.flatMap { $0.value.stop() }.hop(to: ownerLoop) }
}
