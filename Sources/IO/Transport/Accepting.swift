// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Glibc
import Logging
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix
import NIOSSL
import Networking
import Vocabulary

/// The addresses of the members, and those from which they were last linked. May be used from any thread.
struct MemberOrigins: Sendable {
    private let origins = NIOLockedValueBox<Set<ClientOrigin>>([])

    func set(_ new: Set<ClientOrigin>) { origins.withLockedValue { $0 = new } }

    func contains(_ origin: ClientOrigin) -> Bool { origins.withLockedValue { $0.contains(origin) } }

    /// Which of these connections, the oldest first, is closed to make room. Those of members come last.
    func displaced<Element>(among connections: [Element], origin: (Element) -> ClientOrigin) -> Element? {
        let members = origins.withLockedValue { $0 }
        let others = connections.filter { !members.contains(origin($0)) }
        let candidates = others.isEmpty ? connections : others
        return candidates.map(origin).indexToDisplace.map { candidates[$0] }
    }
}

/// Takes incoming connections through their TLS handshake on a loop of its own, and then moves them to the loop of the
/// links. That loop therefore never sees a connection without a certificate of the group's authority, and a link costs no
/// thread switch. Used only on its own loop.
final class Acceptor {
    /// Adds the handlers to a connection's new channel, on the loop of the links.
    typealias Adopt = @Sendable (any Channel, TLSSession?) throws -> Void

    /// What a connection takes from the loop of the links to become active and to be closed.
    private static let costOutsideJobs = TimeAmount.microseconds(300)

    /// Nil without TLS.
    var context: NIOSSLContext?
    let limits: LinkLimits
    private let members: MemberOrigins
    private let logger: Logger
    private let lanes: (members: Lane, others: Lane)
    private let arrivals: Lane
    private let adopt: Adopt
    /// The oldest first.
    private var handshakes: [Handshake] = []
    private var warnings: WarningLimiter
    private var isStopped = false

    /// - Parameter arrivals: a lane on the loop of the links.
    init(
        on queue: WorkQueue, arrivals: Lane, context: NIOSSLContext?, members: MemberOrigins, limits: LinkLimits,
        logger: Logger, adopt: @escaping Adopt
    ) {
        lanes = (queue.lane(limits.unauthenticatedLane), queue.lane(limits.unauthenticatedLane))
        self.arrivals = arrivals
        self.context = context
        self.members = members
        self.limits = limits
        self.logger = logger
        self.adopt = adopt
        warnings = WarningLimiter(interval: limits.warningInterval)
    }

    /// Throws if this channel is to be closed.
    func accept(_ channel: any Channel) throws {
        guard !isStopped else { throw ChannelError.ioOnClosedChannel }
        guard let context else {
            move(channel, with: nil)
            throw ChannelError.ioOnClosedChannel
        }
        let origin = ClientOrigin(channel.remoteAddress)
        let reads = PacedReads(members.contains(origin) ? lanes.members : lanes.others, sender: Sender(origin))
        let tls = MovableTLS(NIOSSLServerHandler(context: context))
        let handshake = Handshake(from: channel.remoteAddress, reads: reads, tls: tls, acceptor: self)
        try channel.pipeline.syncOperations.addHandlers(reads, tls, handshake)
        handshakes.append(handshake)
        guard handshakes.count > limits.maxUnauthenticatedConnections else { return }
        members.displaced(among: handshakes, origin: \.origin)?
            .fail("more than \(limits.maxUnauthenticatedConnections) connections wait to greet")
    }

    /// Gives the channel's socket a new channel on the loop of the links. The caller closes the old one.
    func move(_ channel: any Channel, with session: TLSSession?) {
        guard let socket = try? channel.duplicateSocket() else { return session?.discard() ?? () }
        let sender = Sender(ClientOrigin(channel.remoteAddress))
        let setUp: @Sendable () -> Void = { [arrivals, adopt] in
            arrivals.charge(Self.costOutsideJobs, to: sender)
            // The channel owns the socket, and closes it if anything fails.
            ClientBootstrap(group: arrivals.eventLoop).channelOption(.tcpOption(.tcp_nodelay), value: 1)
                .channelInitializer { channel in channel.eventLoop.makeCompletedFuture { try adopt(channel, session) } }
                .withConnectedSocket(socket).whenFailure { _ in session?.discard() }
        }
        arrivals.add(from: sender, run: setUp) {
            close(socket)
            session?.discard()
        }
    }

    func forget(_ handshake: Handshake) { handshakes.removeAll { $0 === handshake } }

    /// `wasSilent`: it sent nothing, like a port check.
    func failed(from address: String, reason: String, wasSilent: Bool) {
        guard !isStopped else { return }
        guard !wasSilent else { return logger.debug("a silent connection from \(address) ended: \(reason)") }
        logger.log(
            .warning, kind: "unauthenticated", "a connection from \(address) is closed: \(reason)", within: &warnings)
    }

    /// Closes the connections that have not moved.
    func stop() -> [EventLoopFuture<Void>] {
        isStopped = true
        return handshakes.compactMap { handshake in
            defer { handshake.fail("this peer stops") }
            return handshake.closeFuture
        }
    }
}

extension Logger {
    /// Logs a message, unless one of the same kind was logged recently.
    func log(_ level: Level, kind: String, _ text: @autoclosure () -> String, within limiter: inout WarningLimiter) {
        guard let suppressed = limiter.pass(kind, at: .now) else { return }
        let suffix = suppressed == 0 ? "" : " (and \(suppressed) times more since this was last logged)"
        log(level: level, "\(text())\(suffix)")
    }
}
