// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import Gate
import Glibc
import HTTP
import NIOCore
import NIOSSL
import Transport

/// Creates, starts and stops what runs around the node on its event loop: peer links, API, gates, beacon and queue.
final class Services {
    let node: Node
    let systemd: SystemdNotifier
    private let links: PeerLinks
    /// The certificates for new connections.
    private var security: Security
    private lazy var server = NodeAPI(node: node).makeServer(security: security.api == nil ? nil : apiTLS)

    init(_ node: Node, _ security: Security, _ nodeos: AttachmentSettings?, _ origin: FileProbe.Origin) throws {
        let environment = origin.environment
        self.node = node
        self.security = security
        systemd = SystemdNotifier(environment: environment)
        let configuration = node.configuration
        if let nodeos {
            node.attachment = try NodeosAttachment(nodeos, node: node, halt: DebugHalt(environment["PRODHA_HALT_AT"]))
        }
        node.readiness = Readiness(node, origin: origin)
        if !configuration.otherRegions.isEmpty {
            node.beacon = RegionBeacon(configuration.otherRegions, security: security.regions, node: node)
        }
        if let queue = configuration.amqp { node.transactions.queue = QueueService(queue, node: node) }
        links = PeerLinks(
            eventLoop: node.eventLoop, settings: node.settings.links, owner: node, logger: node.logger,
            wallClock: Clock.unixMilliseconds)
        node.certificates = OwnCertificates([(.peers, security.links?.certificate), (.api, security.api?.certificate)])
    }

    private var apiTLS: ChannelSecurity {
        ChannelSecurity(
            prepare: { channel in
                guard let context = self.security.api?.context else { preconditionFailure("a reload keeps TLS on") }
                try channel.pipeline.syncOperations.addHandler(NIOSSLServerHandler(context: context))
            },
            subjectOfClient: { channel in
                let certificate = try? channel.pipeline.syncOperations.nioSSL_peerCertificate()
                return certificate.map { CertificateNames($0).description }
            })
    }

    /// Applies the reloaded files. Existing connections continue.
    func renew(_ new: Security, _ configuration: Configuration) {
        if new.access.isOpen, !node.access.isOpen {
            // The API keeps its addresses, which may be reachable for everybody.
            node.logger.error(
                "the configuration no longer restricts access to the API. This needs a restart; until then the old restrictions apply"
            )
        } else {
            node.access = new.access
        }
        // Enabling or disabling TLS needs a restart, which `Node.reload` reports.
        if security.api != nil, let api = new.api { security.api = api }
        if security.links != nil, let tls = new.links {
            security.links = tls
            links.renew(tls)
        }
        node.beacon?.renew(new.regions)
        node.certificates = OwnCertificates([(.peers, security.links?.certificate), (.api, security.api?.certificate)])
        for (use, certificate) in node.certificates.byUse {
            node.logger.notice("the certificate for \(use.audience) is \(certificate.subject)")
        }
        // The keys are in force only once their files have been read.
        let signer = node.configuration.nodeos.signer
        node.configuration = node.configuration.reloaded(from: configuration)
        node.configuration.nodeos.signer = signer
        node.membership.adoptList(of: configuration)
        node.membership.followWithGate()
        node.readiness?.reloaded()
    }

    /// Applies the reloaded signing keys. Turning the signature gate on or off needs a restart.
    func renew(_ keys: [SigningKey], _ configuration: Configuration) {
        guard let attachment = node.attachment, let gate = attachment.signatures else { return }
        gate.setSigners(keys.map { KeySigner($0, client: attachment.http) })
        attachment.soleCheck.ownKeys = Set(keys.flatMap { [$0.publicKey.text, "\($0.publicKey)"] })
        node.configuration.nodeos.signer = node.configuration.reloaded(from: configuration).nodeos.signer
        node.logger.notice("the signature gate signs for \(keys.map(\.publicKey.description).joined(separator: ", "))")
        node.readiness?.signs(with: keys)
    }

    private var done: EventLoopFuture<Void> { node.eventLoop.makeSucceededVoidFuture() }

    func start() -> EventLoopFuture<Void> {
        let address = node.configuration.apiListen
        node.start(links: links)
        node.readFlag(node.configuration.isActive)
        return server.start(host: address.host, port: address.port).assumeIsolated()
            .flatMap(serveUnixSocket)
            .flatMap { self.links.start(self.security.links) }
            .flatMap { self.node.attachment?.start() ?? self.done }
            .map(reportReadiness).nonisolated()
    }

    private func serveUnixSocket() -> EventLoopFuture<Void> {
        guard let socket = node.configuration.apiUnixSocket else { return done }
        return node.eventLoop.makeCompletedFuture { try socket.removeStaleFile() }.assumeIsolated()
            .flatMap { self.server.start(unixSocket: socket.path) }
            .flatMapThrowing(socket.applyMode).nonisolated()
    }

    private func reportReadiness() {
        let head = node.replica.state.head.map { "\($0.block.number) \($0.block.id.hex)" } ?? "none"
        let version = node.settings.versions.software
        node.logger.notice(
            "runs", metadata: ["api": "\(node.configuration.apiListen)", "version": "\(version)", "head": "\(head)"])
        systemd.ready()
        feedWatchdog()
    }

    private func feedWatchdog() {
        guard let interval = systemd.interval else { return }
        systemd.reportAlive(status: node.statusLine)
        node.eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(interval), feedWatchdog)
    }

    /// Hands over leadership first, so that another peer continues at once. The API stops last, when its callers have
    /// their responses.
    func stop() -> EventLoopFuture<Void> {
        node.shutDown().assumeIsolated()
            .flatMap { self.node.transactions.stop() }
            .flatMap { self.node.beacon?.stop() ?? self.done }
            .flatMap { self.node.attachment?.stop() ?? self.done }
            .flatMap { self.server.stop() }
            .map { if let socket = self.node.configuration.apiUnixSocket { unlink(socket.path) } }
            .flatMap { self.links.stop() }.nonisolated()
    }
}
