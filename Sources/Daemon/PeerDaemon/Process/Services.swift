// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Configuration
import Gate
import Glibc
import HTTP
import Keys
import Logging
import NIOConcurrencyHelpers
import NIOCore
import Networking
import ReplicatedState
import Transport
import Vocabulary

/// Starts and stops a peer with its listeners, and gives it the files that a reload has read.
final class Services {
    let peer: RunningPeer
    let systemd: SystemdNotifier
    private let links: PeerLinks
    /// Nil without systemd.
    private let portsFile: String?
    /// The certificates for new connections.
    private var security: Security
    /// `security.api`, for the API's loop.
    private let apiIdentity: NIOLockedValueBox<APIIdentity>?
    private lazy var server = peer.api.makeServer { [apiIdentity] in
        apiIdentity.map { current in { try current.withLockedValue { $0 }.prepare($0) } }
    }

    private var node: Node { peer.node }
    private var live: LiveSettings { peer.live }

    init(_ node: Node, security: Security, nodeos: AttachmentSettings?, origin: FileProbe.Origin) throws {
        self.security = security
        apiIdentity = security.api.map(NIOLockedValueBox.init)
        systemd = SystemdNotifier(environment: origin.environment)
        portsFile = origin.environment[PortReservation.variable]
        peer = try RunningPeer(node, security: security, nodeos: nodeos, origin: origin)
        links = PeerLinks(
            eventLoop: node.eventLoop, queue: node.workers.queue, listenerLoop: node.workers.handshakeLoop,
            settings: node.settings.links, owner: peer, logger: node.logger,
            wallClock: Clock.unixMilliseconds)
    }

    /// Applies the reloaded files. Existing connections continue.
    func renew(_ new: Security, _ configuration: Configuration) {
        live.sharedAccess.withLockedValue { $0 = new.access }
        // Enabling or disabling TLS needs a restart, which `RunningPeer.reload` reports.
        if security.api != nil, let api = new.api {
            security.api = api
            apiIdentity?.withLockedValue { $0 = api }
        }
        if security.links != nil, let tls = new.links {
            security.links = tls
            links.renew(tls)
        }
        peer.regions.beacon?.renew(new.regions)
        live.certificates = OwnCertificates(security)
        for (use, certificate) in live.certificates.byUse {
            node.problems.update(.certificate(use), holds: false, at: Clock.now())
            node.logger.notice("the certificate for \(use.audience) is \(certificate.subject)")
        }
        // The keys are in force only once their files have been read.
        let signer = live.configuration.nodeos.signer
        live.configuration = live.configuration.reloaded(from: configuration)
        live.configuration.nodeos.signer = signer
        peer.membership.follow(reloaded: configuration)
        peer.regions.beacon?.allRegions = live.configuration.regions
        peer.readiness.reloaded()
    }

    /// Applies the reloaded signing keys. Turning the signature gate on or off needs a restart.
    func renew(_ keys: [SigningKey], _ configuration: Configuration) {
        guard let attachment = peer.attachment, let port = attachment.signing?.port else { return }
        port.setSigners(keys.map { KeySigner($0, client: attachment.http) })
        live.configuration.nodeos.signer = live.configuration.reloaded(from: configuration).nodeos.signer
        node.logger.notice("the signature gate signs for \(keys.map(\.publicKey.description).joined(separator: ", "))")
        peer.readiness.signs(with: keys)
    }

    private var done: EventLoopFuture<Void> { node.eventLoop.makeSucceededVoidFuture() }

    func start() -> EventLoopFuture<Void> {
        let address = live.configuration.apiListen
        peer.start(links: links)
        return server.start(host: address.host, port: address.port, isReserved: security.api == nil).assumeIsolated()
            .flatMap(serveUnixSocket)
            .flatMap { self.links.start(self.security.links) }
            .flatMap { self.peer.attachment?.start() ?? self.done }
            .flatMap(recordPorts)
            .map(reportReadiness).nonisolated()
    }

    /// A failure does not stop the peer, which has the ports now.
    private func recordPorts() -> EventLoopFuture<Void> {
        guard let portsFile else { return done }
        let logger: Logger = node.logger
        return PortReservation.record(for: live.configuration, in: portsFile, on: node.eventLoop).recover { error in
            logger.error(
                """
                cannot write \(portsFile), so other accounts may take this peer's ports while it is down; check the disk \
                and the folder's permissions, and restart the peer: \(error)
                """)
        }
    }

    private func serveUnixSocket() -> EventLoopFuture<Void> {
        guard let socket = live.configuration.apiUnixSocket else { return done }
        return node.eventLoop.makeCompletedFuture { try socket.removeStaleFile() }.assumeIsolated()
            .flatMap { self.server.start(unixSocket: socket.path) }
            .flatMapThrowing(socket.applyMode).nonisolated()
    }

    private func reportReadiness() {
        let head = node.replica.state.head.map { "\($0.block.number) \($0.block.id.hex)" } ?? "none"
        let version = node.settings.versions.software
        node.logger.notice(
            "runs", metadata: ["api": "\(live.configuration.apiListen)", "version": "\(version)", "head": "\(head)"])
        checkAccountsAreKnown()
        live.keepLastGoodCopy(on: node.eventLoop, logger: node.logger)
        systemd.ready()
        feedWatchdog()
    }

    /// A sandbox may keep the peer from asking who owns a socket, even its own.
    private func checkAccountsAreKnown() {
        let file: Configuration = live.configuration
        let isSignerWithoutSecret: Bool = file.nodeos.signer.map { $0.secretFile == nil } ?? false
        guard !live.access.hasCredentials || file.tls == nil || isSignerWithoutSecret else { return }
        guard LocalAccount.listening(at: file.apiListen) == nil else { return }
        node.logger.error(
            """
            the system does not tell this peer who its local callers are, so it refuses those without credentials: permit \
            AF_NETLINK in its sandbox and load the kernel module tcp_diag, or set api.token_file, \
            nodeos.signer.secret_file and enable_ssl
            """)
    }

    private func feedWatchdog() {
        guard let interval = systemd.interval else { return }
        systemd.reportAlive(status: node.replica.statusLine(at: Clock.now()))
        node.eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(interval), feedWatchdog)
    }

    /// Hands over leadership first, so that another peer continues at once. The API stops last, when its callers have
    /// their responses.
    func stop() -> EventLoopFuture<Void> {
        peer.shutDown().assumeIsolated()
            .flatMap { self.peer.transactions.stop() }
            .flatMap { self.peer.regions.beacon?.stop() ?? self.done }
            .flatMap { self.peer.attachment?.stop() ?? self.done }
            .flatMap { self.server.stop() }
            .map { if let socket = self.live.configuration.apiUnixSocket { unlink(socket.path) } }
            .flatMap { self.links.stop() }.nonisolated()
    }
}
