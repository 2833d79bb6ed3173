// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import NIOCore
import NIOPosix
import Networking
import Vocabulary

/// Waits for the end of a process on another machine. Only a refused connection proves it: that machine is there, and
/// nothing listens any more. A network that fails gives timeouts instead. Blocks the calling thread.
///
/// Only the address that has accepted counts. A nodeos listens on IPv4 alone, so its IPv6 address always refuses. If IPv4
/// failed for a moment, the name as a whole would seem to refuse, and the group would begin beside a running producer.
struct ListenerWatch {
    /// The pause between two connections.
    private static let interval = Duration.milliseconds(100)
    private static let connectTimeout = TimeAmount.seconds(2)

    private let address: SocketAddress
    private let first: any Channel
    private let client: ClusterClient

    /// Fails with the reason why the listener cannot be watched.
    init(_ listener: HostPort, _ client: ClusterClient) throws(PlainError) {
        self.client = client
        let loop = client.eventLoop
        let attempt = loop.flatSubmit {
            ClientBootstrap(group: loop).connect(
                to: listener, within: Self.connectTimeout, afterLookUpOf: NameResolver.longestWait, on: loop
            ).flatMapThrowing { channel in
                guard let address = channel.remoteAddress else { throw ChannelError.ioOnClosedChannel }
                return (channel, address)
            }
        }
        do {
            (first, address) = try client.wait(for: attempt)
        } catch {
            attempt.whenSuccess { $0.0.close(promise: nil) }
            switch error as? NameResolver.Failure {
            case .unknown?: throw PlainError("is not a known host")
            case let failure?: throw PlainError("cannot be looked up: \(failure)")
            case nil: throw PlainError("accepts no connection: \(plainReason(error))")
            }
        }
    }

    /// Returns false after ^C.
    func waitUntilClosed() -> Bool {
        var (attempt, isFirst) = (client.eventLoop.makeSucceededFuture(first), true)
        defer { attempt.whenSuccess { $0.close(promise: nil) } }
        let outcome = Poll(every: Self.interval, progress: { _ in }).run { () -> Poll.Step<Void> in
            if !isFirst {
                attempt = ClientBootstrap(group: client.eventLoop).connectTimeout(Self.connectTimeout).connect(
                    to: address)
            }
            isFirst = false
            do {
                // An open connection shows the end at once, and spares the listener a stream of new ones.
                try client.wait(for: attempt.flatMap { $0.closeFuture })
            } catch {
                if error.isRefusedConnection { return .done(()) }
            }
            return .waiting("it still listens")
        }
        return outcome.value != nil
    }
}
