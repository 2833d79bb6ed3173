// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import ChainFiles
import Configuration
import Gate
import Glibc
import HTTP
import Keys
import Logging
import NIOConcurrencyHelpers
import NIOCore
import Networking
import Raft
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
    /// The identity of `security.api`, for the API's loop.
    private let apiIdentity: NIOLockedValueBox<APIIdentity?>
    private lazy var server: ServerHandle = makeServer(hasTLS: live.configuration.apiTLS != nil)
    /// Serves the API on the network beside `server`: see `Configuration.opensAPIToRegions`.
    private var regionServer: ServerHandle?
    private var isListening: Bool = false
    private var newcomer: NewcomerSettings
    private var isRestartingForSettings: Bool = false

    /// The process ends in order to start again.
    var startsAgain: Bool { peer.survivors.isRejoining || isRestartingForSettings }

    private var node: Node { peer.node }
    private var live: LiveSettings { peer.live }

    init(
        _ node: Node, start: StartingConfiguration, security: Security, nodeos: AttachmentSettings?,
        origin: FileProbe.Origin
    ) throws {
        self.security = security
        apiIdentity = NIOLockedValueBox(security.api.identity)
        newcomer = NewcomerSettings(
            hasData: !node.replica.raft.hasEmptyDisk, knows: start.shared, at: Clock.unixMilliseconds())
        systemd = SystemdNotifier(environment: origin.environment)
        portsFile = origin.environment[PortReservation.variable]
        peer = try RunningPeer(node, start: start, security: security, nodeos: nodeos, origin: origin)
        links = PeerLinks(
            eventLoop: node.eventLoop, queue: node.workers.queue, listenerLoop: node.workers.handshakeLoop,
            settings: node.settings.links, owner: peer, logger: node.logger,
            wallClock: Clock.unixMilliseconds)
        peer.sync.onChange = { [weak self] in self?.followSharedConfiguration() }
    }

    private func makeServer(hasTLS: Bool) -> ServerHandle {
        peer.api.makeServer { [apiIdentity] in
            guard hasTLS else { return nil }
            return { channel in
                guard let identity = apiIdentity.withLockedValue({ $0 }) else { throw ChannelError.ioOnClosedChannel }
                return try identity.prepare(channel)
            }
        }
    }

    /// Applies the reloaded files. Existing connections continue.
    func renew(_ new: Security, _ file: Configuration) {
        live.renew(new.access)
        // Enabling or disabling TLS needs a restart, which `RunningPeer.reload` reports.
        if security.links != nil, let tls = new.links {
            security.links = tls
            links.renew(tls)
        }
        if (file.apiTLS == nil) == (live.running.apiTLS == nil) { renew(new.api) }
        live.certificates = OwnCertificates(security)
        for (use, certificate) in live.certificates.byUse {
            node.problems.update(.certificate(use), holds: false, at: Clock.now())
            node.logger.notice("the certificate for \(use.audience) is \(certificate.subject)")
        }
        if live.shared.settings[SharedSettings.outsideNodesKey] != nil,
            file.nodeos.p2p?.peers != live.file.nodeos.p2p?.peers
        {
            node.logger.warning(
                "the group's outside nodes replace those of the file; change them with: prodha config edit"
            )
        }
        live.file = file
        // Once the log has the members, the file's list only gives addresses, so it needs no restart.
        if node.replica.state.members != nil, file.selfPeer?.listeningPort == live.running.selfPeer?.listeningPort {
            (live.running.peers, live.running.quorumSize) = (file.peers, file.quorumSize)
        }
        peer.sync.reloaded()
        applySettings()
        peer.readiness.reloaded()
    }

    private func renew(_ new: APISecurity) {
        security.api = new
        peer.regions.beacon.renew(new.regions)
    }

    /// Puts in force what needs no restart, of the file and of the shared configuration.
    private func applySettings() {
        let written: Configuration = live.file.effective(with: live.shared.settings)
        var running: Configuration = live.running.reloaded(from: written)
        // The keys are in force only once their files have been read.
        running.nodeos.signer = live.running.nodeos.signer
        live.running = running
        peer.regions.beacon.allRegions = live.configuration.regions
        security.api.identity?.admitPeers(of: live.configuration)
        apiIdentity.withLockedValue { [identity = security.api.identity] in $0 = identity }
        peer.membership.followConfiguration()
        serveRegions()
    }

    private func followSharedConfiguration() {
        applySettings()
        restartIfNewcomer()
        peer.readiness.probe(Clock.now())
        guard live.configuration.callsRegionsWithTLS, !security.api.isForRegions else { return }
        Workers.forLosses(on: node.eventLoop) { [configuration = live.configuration] in try APISecurity(configuration) }
            .assumeIsolated().whenComplete { [self] result in
                do { renew(try result.get()) } catch {
                    node.logger.error(
                        "this peer cannot call the new region; correct the files, and reload it: \(error)")
                }
                applySettings()
            }
    }

    /// Opens the API to other regions while there are any, if the file does not.
    private func serveRegions() {
        guard live.configuration.opensAPIToRegions, security.api.identity != nil, isListening else {
            _ = regionServer.take()?.stop()
            return
        }
        guard regionServer == nil else { return }
        let (opened, port): (ServerHandle, Int) = (makeServer(hasTLS: true), live.configuration.apiListen.port)
        regionServer = opened
        // The listener on loopback is more specific, so it keeps its callers.
        opened.start(host: "::", port: port, isReserved: true).assumeIsolated().whenComplete { [self] result in
            guard case .failure(let error) = result else {
                return node.logger.notice("serves the API to other regions on port \(port), with TLS")
            }
            regionServer = nil
            node.logger.error("other regions cannot call this peer; remove the cause, and reload it: \(error)")
        }
    }

    /// A new machine gets the group's settings only after its start, and some of them need another one.
    private func restartIfNewcomer() {
        let isPending: Bool = live.file.describe(live.shared.settings, running: live.running).contains(
            where: \.needsRestart)
        let produces: Bool = node.isLeader && node.replica.state.region.activity == .active
        guard newcomer.mustRestart(for: live.shared, hasPendingSettings: isPending, produces: produces) else { return }
        peer.sync.flush().assumeIsolated().whenSuccess { [self] isStored in
            guard isStored else { return }
            isRestartingForSettings = true
            node.logger.notice("starts again, with the settings of the group")
            kill(getpid(), SIGTERM)
        }
    }

    /// Applies the reloaded signing keys. Turning the signature gate on or off needs a restart.
    func renew(_ keys: [SigningKey], _ configuration: Configuration) {
        guard let attachment = peer.attachment, let port = attachment.signing?.port else { return }
        port.setSigners(keys.map { KeySigner($0, client: attachment.http) })
        live.running.nodeos.signer = live.running.reloaded(from: configuration).nodeos.signer
        node.logger.notice("the signature gate signs for \(keys.map(\.publicKey.description).joined(separator: ", "))")
        peer.readiness.signs(with: keys)
    }

    private var done: EventLoopFuture<Void> { node.eventLoop.makeSucceededVoidFuture() }

    func start() -> EventLoopFuture<Void> {
        let address = live.configuration.apiListen
        peer.start(links: links)
        // Also with TLS: if the last run had none, `PortReservation` holds this port until the peer listens.
        return server.start(host: address.host, port: address.port, isReserved: true)
            .assumeIsolated()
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
        node.events.record(
            ProcessRecord.start(of: node.id, version: version, bootID: currentBootID(), after: node.events.earlier)
        )
        node.events.forgetEarlierRuns()
        isListening = true
        serveRegions()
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
        node.events.record(ProcessRecord.stop(of: node.id))
        return peer.shutDown().assumeIsolated()
            .flatMap { self.peer.transactions.stop() }
            .flatMap { self.peer.regions.beacon.stop() }
            .flatMap { self.peer.attachment?.stop() ?? self.done }
            .flatMap { self.regionServer?.stop() ?? self.done }
            .flatMap { self.server.stop() }
            .map { if let socket = self.live.configuration.apiUnixSocket { unlink(socket.path) } }
            .flatMap { self.links.stop() }.nonisolated()
    }
}
