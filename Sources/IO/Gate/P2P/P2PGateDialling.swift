// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Configuration
import Guard
import HTTP
import Logging
import NIOCore
import NIOPosix
import Networking
import Raft
import Vocabulary

// The p2p gate's outgoing connections, to the configured peers and to the local nodeos, and their retries.

/// A node of `nodeos.p2p.peers` and the state of its link.
final class P2PGatePeer {
    enum State {
        case idle
        case dialling
        /// Connects again when the timer fires.
        case pausing(Scheduled<Void>)
        /// Connects again as soon as the local nodeos accepts connections.
        case waitingForNodeos
        case linked(P2PLink)
    }

    let address: HostPort
    let traffic: P2PEndpoint.Traffic
    var state = State.idle
    var pause: RetryPause
    /// Only the latest attempt to connect counts.
    var attempts: UInt64 = 0
    var failures = 0
    var lastFailure: String?
    /// The last attempt failed for that reason.
    var isOfAnotherChain = false

    init(_ endpoint: P2PEndpoint, pause: RetryPause) {
        address = endpoint.address
        traffic = endpoint.traffic
        self.pause = pause
    }

    var link: P2PLink? { if case .linked(let link) = state { link } else { nil } }

    /// The node has accepted a connection, or has not been dialled yet because nodeos is not ready.
    var awaitsHandshake: Bool {
        switch state {
        case .idle, .waitingForNodeos: true
        case .dialling, .pausing: false
        case .linked(let link): !link.isUp
        }
    }

    var status: StatusDocument.P2P.Peer {
        var status = StatusDocument.P2P.Peer(address: address.description)
        status.linked = link?.isUp ?? false
        status.failures = failures
        status.lastFailure = lastFailure
        return status
    }
}

/// What is known about the connection to the local nodeos.
struct P2PNodeosState {
    /// The gate has just started, and no connection has failed.
    var isFirstWait = false
    var waiting: [P2PLink] = []
    var probe: Scheduled<Void>?
    var wait = ReconnectDelay()
}

extension P2PGate {
    // MARK: - Peers

    /// Connects to every peer that is idle.
    func dialPeers() {
        guard isRunning, settings.node != nil, facts.chainID != nil else { return }
        for peer in peers {
            guard case .idle = peer.state else { continue }
            if !nodeos.wait.isOver { peer.state = .waitingForNodeos } else { dial(peer) }
        }
    }

    private func dial(_ peer: P2PGatePeer) {
        peer.state = .dialling
        peer.attempts += 1
        connect(to: peer.address, side: .outside) { [attempt = peer.attempts] result in
            // The peer may have been taken off the list meanwhile.
            guard self.peers.contains(where: { $0 === peer }), peer.attempts == attempt, case .dialling = peer.state
            else {
                return (try? result.get())?.close() ?? ()
            }
            switch result {
            case .success(let end): self.joinLocal(self.add(.dialedOut, peer, end, traffic: peer.traffic))
            case .failure(let error): self.redial(peer, reason: "cannot be dialled: \(plainReason(error))")
            }
        }
    }

    func peer(of link: P2PLink) -> P2PGatePeer? { peers.first { $0.link === link } }

    func peerLost(_ link: P2PLink, reason: String) {
        nodeos.waiting.removeAll { $0 === link }
        guard isRunning, let peer = peer(of: link) else { return }
        if let upSince = link.upSince, NIODeadline.now() - upSince >= TimeAmount(limits.settledAfter) {
            peer.pause.reset()
            peer.failures = 0
        }
        if isDuplicate(link) {
            // Not a failure: the other side has already connected to us.
            peer.failures = 0
            wait(peer, limits.duplicatePause)
        } else {
            // The node may admit this machine in only one of the families.
            NameResolver.shared.order.skipLastAddress(of: peer.address)
            redial(peer, reason: link.isOfAnotherChain ? "it is on another chain" : reason)
            peer.isOfAnotherChain = link.isOfAnotherChain
        }
    }

    /// Connects again after a partly random pause, so that two gates that refuse each other do not collide again and
    /// again.
    private func redial(_ peer: P2PGatePeer, reason: String) {
        guard isRunning else { return }
        peer.failures += 1
        peer.lastFailure = reason
        peer.isOfAnotherChain = false
        warn(kind: peer.address.description, "p2p: no link to peer \(peer.address): \(reason)")
        guard settings.node != nil else {
            peer.state = .idle
            return
        }
        let pause = peer.pause.next() * Double.random(in: 0.75...1)
        wait(peer, pause)
    }

    private func wait(_ peer: P2PGatePeer, _ pause: Duration) {
        peer.state = .pausing(
            eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(pause)) {
                peer.state = .idle
                self.dialPeers()
            })
    }

    func stopDialling() {
        for peer in peers {
            if case .pausing(let timer) = peer.state { timer.cancel() }
            peer.state = .idle
        }
        nodeos.probe?.cancel()
        nodeos.waiting = []
    }

    // MARK: - The local nodeos

    private static let unreachable = "the local nodeos cannot be reached"

    /// nodeos has connected to its gate and gets the peer without a link that has failed least often.
    func acceptNodeos(_ end: P2PLinkEnd) {
        guard isRunning, end.isOpen else { return end.close() }
        let free = peers.filter {
            switch $0.state {
            case .idle, .pausing, .waitingForNodeos: true
            case .dialling, .linked: false
            }
        }
        guard let peer = free.min(by: { $0.failures < $1.failures }) else {
            warn(
                kind: "local", "p2p: refused a connection from the local nodeos: all nodeos.p2p.peers have links")
            return end.close()
        }
        if case .pausing(let timer) = peer.state { timer.cancel() }
        joinOutside(add(.dialedByNodeos, peer, end, traffic: peer.traffic), peer)
    }

    private func joinOutside(_ link: P2PLink, _ peer: P2PGatePeer) {
        connect(to: peer.address, side: .outside) { result in
            switch (result, link.phase) {
            case (.success(let end), .joining): link.join(end, opening: nil)
            case (.success(let end), _): end.close()
            case (.failure, .joining):
                // nodeos waits with us, up to `joinTimeout`. After a closed connection it would wait 30 s before its
                // next attempt.
                let pause = TimeAmount(self.limits.probePause.upperBound)
                self.eventLoop.assumeIsolated().scheduleTask(in: pause) {
                    if case .joining = link.phase, self.isRunning { self.joinOutside(link, peer) }
                }
            case (.failure, _): break
            }
        }
    }

    /// Connects a link to the local nodeos, as soon as nodeos is available.
    func joinLocal(_ link: P2PLink) {
        guard let node = settings.node else { return end(link, reason: "nodeos.p2p.node is not given", by: nil) }
        guard nodeos.wait.isOver else { return nodeos.waiting.append(link) }
        connect(to: node, side: .local) { result in
            switch (result, link.phase) {
            case (.success(let end), .joining):
                self.join(link, end)
            case (.success(let end), _): end.close()
            case (.failure(let error), let phase):
                self.nodeosIsGone(plainReason(error))
                guard case .joining = phase else { return }
                switch link.direction {
                case .dialedIn: self.nodeos.waiting.append(link)
                case .dialedOut, .dialedByNodeos: self.postpone(link)
                }
            }
        }
    }

    /// The peer's connection is closed, and opened again when nodeos is available.
    private func postpone(_ link: P2PLink) {
        if let peer = peer(of: link) {
            peer.state = .waitingForNodeos
            peer.lastFailure = Self.unreachable
        }
        end(link, reason: Self.unreachable, by: .local)
    }

    private func join(_ link: P2PLink, _ local: P2PLinkEnd) {
        guard link.direction == .dialedOut else { return link.join(local, opening: nil) }
        guard let chainID = facts.chainID else {
            local.close()
            return end(link, reason: "the chain's id is not known", by: nil)
        }
        let opening = P2PSessionOpening.handshake(
            chainID: chainID, unixMilliseconds: wallClock(), traffic: link.traffic, key: key)
        link.join(local, opening: opening)
    }

    /// A nodeos that catches up asks for blocks as soon as it has a link. If the gate had to drop one of them, Spring
    /// would ask again only after ten seconds.
    func waitForNodeosAtStart() {
        guard let node = settings.node, !facts.isNodeosReady else { return }
        nodeos.isFirstWait = true
        beginProbing(node)
    }

    private func nodeosIsGone(_ reason: String) {
        guard isRunning, nodeos.wait.isOver, let node = settings.node else { return }
        warnUnreachable(node, reason)
        beginProbing(node)
    }

    private func warnUnreachable(_ node: HostPort, _ reason: String) {
        warn(kind: "node", "p2p: the local nodeos at \(node) cannot be reached: \(reason)")
    }

    private func beginProbing(_ node: HostPort) {
        nodeos.wait.begin()
        probe(node, after: RetryPause(limits.probePause))
    }

    /// Tries to connect until nodeos accepts a connection. Then all waiting links continue.
    private func probe(_ node: HostPort, after pause: RetryPause) {
        nodeos.probe = eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(pause.length)) {
            let pause = pause.extended
            self.connect(to: node, side: .local) { result in
                switch result {
                case .failure(let error):
                    if self.nodeos.isFirstWait {
                        self.warnUnreachable(node, plainReason(error))
                        for peer in self.peers { peer.lastFailure = Self.unreachable }
                    }
                    self.nodeos.isFirstWait = false
                    self.nodeos.wait.begin()
                    self.probe(node, after: pause)
                case .success(let end):
                    end.close()
                    self.refreshFacts {
                        self.nodeos.wait.portIsOpen(
                            isNodeosReady: self.facts.isNodeosReady, limit: self.limits.readyTime, at: Instant(.now()))
                        if self.nodeos.wait.isOver { self.nodeosIsBack() } else { self.probe(node, after: pause) }
                    }
                }
            }
        }
    }

    private func nodeosIsBack() {
        if !nodeos.isFirstWait { logger.info("p2p: the local nodeos accepts connections again") }
        nodeos.isFirstWait = false
        let waiting = nodeos.waiting
        nodeos.waiting = []
        for link in waiting { joinLocal(link) }
        for peer in peers {
            if case .waitingForNodeos = peer.state { peer.state = .idle }
        }
        dialPeers()
    }

    // MARK: - Connections

    /// `done` is called later, on the loop, unless the gate has stopped.
    private func connect(
        to address: HostPort, side: P2PLinkEnd.Side, _ done: @escaping (Result<P2PLinkEnd, any Error>) -> Void
    ) {
        let gate = NIOLoopBound(self, eventLoop: eventLoop)
        let bootstrap = ClientBootstrap(group: eventLoop)
            .channelOption(.autoRead, value: false)
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
            .channelOption(.socketOption(.so_keepalive), value: 1)
            .channelOption(.writeBufferWaterMark, value: waterMark)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    guard gate.value.isRunning else { throw P2PGate.stoppedError }
                    try channel.pipeline.syncOperations.addHandler(P2PLinkEnd(side: side, gate: gate.value))
                }
            }
        let channel = bootstrap.connect(
            to: address, owner: settings.owner(ofHost: address.host), within: TimeAmount(limits.connectTimeout),
            afterLookUpOf: NameResolver.longestWait, on: eventLoop)
        channel.assumeIsolated().whenComplete { result in
            let end = result.flatMap { channel in
                Result { try channel.pipeline.syncOperations.handler(type: P2PLinkEnd.self) }
            }
            if self.isRunning { done(end) } else { try? end.get().close() }
        }
    }
}
