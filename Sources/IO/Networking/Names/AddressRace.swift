// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Glibc
import NIOCore
import NIOPosix

/// Connects to the first of several addresses that accepts, as RFC 8305 describes. Confined to its event loop.
///
/// The attempts have no handlers, and the caller gets only the winner's socket. So no caller has to cope with channels that
/// lose. NIO's own race shows them all to the caller, always begins with IPv6, and hides a refusal behind a timeout.
final class AddressRace {
    /// The receiver must close the socket.
    typealias Winner = (socket: Int32, address: SocketAddress)

    /// How long an address may be silent before the next one is tried beside it (RFC 8305, section 5).
    private static let longestDelay = TimeAmount.milliseconds(250)

    private let eventLoop: any EventLoop
    private let deadline: NIODeadline
    private let delay: TimeAmount
    private let sources: [SocketAddress]
    private var untried: ArraySlice<SocketAddress>
    private var unfinished: Int
    private var channels: [any Channel] = []
    private var errors: [any Error] = []
    private var nextAttempt: Scheduled<Void>?
    /// Nil once the race is decided.
    private var outcome: EventLoopPromise<Winner>?

    private init(
        _ addresses: [SocketAddress], from sources: [SocketAddress], within limit: TimeAmount,
        outcome: EventLoopPromise<Winner>
    ) {
        precondition(!addresses.isEmpty, "a name has at least one address")
        (self.outcome, self.sources, eventLoop) = (outcome, sources, outcome.futureResult.eventLoop)
        (untried, unfinished, deadline) = (addresses[...], addresses.count, eventLoop.now + limit)
        // Under a short limit, such as a signature's, the last address must still have half of the time.
        delay = min(Self.longestDelay, .nanoseconds(limit.nanoseconds / Int64(2 * addresses.count)))
    }

    static func run(
        _ addresses: [SocketAddress], from sources: [SocketAddress] = [], within limit: TimeAmount,
        on eventLoop: any EventLoop
    )
        -> EventLoopFuture<Winner>
    {
        let outcome = eventLoop.makePromise(of: Winner.self)
        AddressRace(addresses, from: sources, within: limit, outcome: outcome).tryNextAddress()
        return outcome.futureResult
    }

    private func tryNextAddress() {
        nextAttempt.take()?.cancel()
        guard let address = untried.popFirst() else { return }
        nextAttempt = eventLoop.assumeIsolated().scheduleTask(in: delay) { self.tryNextAddress() }
        let race = NIOLoopBound(self, eventLoop: eventLoop)
        var bootstrap: ClientBootstrap = ClientBootstrap(group: eventLoop)
        if !address.isLoopback, var source = sources.first(where: { $0.protocol == address.protocol }) {
            source.port = 0
            bootstrap = bootstrap.bind(to: source)
        }
        bootstrap
            // What a server sends first must stay in the socket.
            .channelOption(.autoRead, value: false)
            .connectTimeout(max(deadline - eventLoop.now, .milliseconds(1)))
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture { race.value.channels.append(channel) }
            }
            .connect(to: address).assumeIsolated().whenComplete { self.ended($0, at: address) }
    }

    private func ended(_ attempt: Result<any Channel, any Error>, at address: SocketAddress) {
        guard outcome != nil else { return }
        do {
            decide(.success((try attempt.get().duplicateSocket(), address)))
        } catch {
            errors.append(error)
            unfinished -= 1
            guard unfinished == 0 else { return tryNextAddress() }
            // A refusal shows that the machine runs. A missing route says nothing about it.
            let telling = errors.first { $0.isRefusedConnection } ?? errors.first { $0.isConnectTimeout }
            decide(.failure(telling ?? error))
        }
    }

    private func decide(_ result: Result<Winner, any Error>) {
        let outcome = outcome.take()
        nextAttempt.take()?.cancel()
        while let channel = channels.popLast() { channel.close(promise: nil) }
        outcome?.completeWith(result)
    }
}

extension [SocketAddress] {
    /// The address for a library that makes its own connection. If there is a choice, a trial connection decides it.
    /// Call it on `eventLoop`.
    public func firstAccepting(within limit: TimeAmount, on eventLoop: any EventLoop) -> EventLoopFuture<SocketAddress>
    {
        guard count > 1 else { return eventLoop.makeSucceededFuture(self[0]) }
        return AddressRace.run(self, within: limit, on: eventLoop).map { winner in
            close(winner.socket)
            return winner.address
        }
    }
}

extension Channel {
    /// A descriptor that keeps the connection open after this channel is closed. Call it on the channel's loop.
    public func duplicateSocket() throws -> Int32 {
        let copy = try pipeline.syncOperations.withUnsafeTransportIfAvailable(of: NIOBSDSocket.Handle.self) {
            fcntl($0, F_DUPFD_CLOEXEC, 0)
        }
        guard let copy, copy >= 0 else { throw IOError(errnoCode: errno, reason: "fcntl") }
        return copy
    }
}
