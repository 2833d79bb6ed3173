// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Logging
import NIOCore
import NIOPosix
import Networking
import Vocabulary

/// Opens outgoing connections, with name look-ups and a growing pause between failed attempts.
extension PeerLinks {
    /// Connects to a peer, or learns from where it will connect, so that its handshake need not wait among
    /// unauthenticated connections.
    func begin(with remote: RemotePeer) {
        guard !remote.isDialed else { return dial(remote) }
        NameResolver.shared.addresses(of: remote.address, on: eventLoop).assumeIsolated().whenSuccess { _ in
            self.noteMembersAddresses()
        }
    }

    func dial(_ remote: RemotePeer) {
        guard isRunning, !remote.isBusy, remotes[remote.id] === remote else { return }
        remote.attemptBegan = .now()
        remote.isBusy = true
        // The look-up is no part of `remote.dial`, for which the end of the links waits.
        let addresses = NameResolver.shared.addresses(of: remote.address, on: eventLoop)
        addresses.and(sources()).assumeIsolated().whenComplete { result in
            guard self.isRunning, self.remotes[remote.id] === remote else { return }
            switch result {
            case .success(let (addresses, sources)): self.connect(to: remote, at: addresses, from: sources)
            case .failure(let error): self.dialFailed(remote, reason: "\(error)")
            }
        }
    }

    private func connect(to remote: RemotePeer, at addresses: [SocketAddress], from sources: [SocketAddress]) {
        let bound = NIOLoopBound(self, eventLoop: eventLoop)
        let id = remote.id
        let dial = ClientBootstrap(group: eventLoop)
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture { try bound.value.prepare(channel, role: .dialed(id)) }
            }
            .connect(
                to: remote.address, at: addresses, from: sources, within: TimeAmount(settings.limits.connectTimeout),
                on: eventLoop)
        remote.dial = dial.map { _ in }
        dial.assumeIsolated().whenComplete { result in
            remote.dial = nil
            // A connection reports its own end.
            if case .failure(let error) = result { self.dialFailed(remote, reason: plainReason(error)) }
        }
    }

    private func dialFailed(_ remote: RemotePeer, reason: String) {
        guard isRunning else { return }
        let reason = printable(reason, limit: .max)
        remote.status.lastFailure = reason
        let since = remote.unreachedSince ?? .now()
        remote.unreachedSince = since
        let isPersistent = NIODeadline.now() - since >= TimeAmount(settings.limits.patience)
        logThrottled(
            isPersistent ? .warning : .info, kind: "\(remote.id) dial\(isPersistent ? "" : " \(reason)")",
            "peer \(remote.id) at \(remote.address) is not reached: \(reason)")
        dialLater(remote)
        reportFailedAttempt(remote)
    }

    func reportFailedAttempt(_ remote: RemotePeer) {
        let began = remote.attemptBegan
        // Deferred, because an attempt can fail within the owner's own call.
        eventLoop.assumeIsolated().execute { self.owner?.failedToReach(remote.id, after: Duration(.now() - began)) }
    }

    func dialLater(_ remote: RemotePeer) {
        remote.isBusy = false
        guard isRunning, remote.isDialed, remote.redial == nil else { return }
        let pause = remote.pause.next() * Double.random(in: 0.5...1)
        remote.redial = eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(pause)) {
            remote.redial = nil
            self.dial(remote)
        }
    }
}
