// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Logging
import NIOCore
import Networking
import Raft
import Vocabulary

/// Handles what connections report: keeps one link for each peer, records its status, and notifies the owner.
extension PeerLinks {
    enum Refuser { case thisSide, theOtherSide }

    func forget(_ connection: Connection) {
        connections[ObjectIdentifier(connection)] = nil
        unauthenticated.removeAll { $0 === connection }
    }

    func connected(_ connection: Connection) {
        guard isRunning else {
            connection.shut()
            return
        }
        addUnauthenticated(connection)
    }

    /// Counts an incoming connection that is not a link against `maxUnauthenticatedConnections`.
    func addUnauthenticated(_ connection: Connection) {
        guard connection.role == .accepted else { return }
        unauthenticated.append(connection)
        guard unauthenticated.count > settings.limits.maxUnauthenticatedConnections else { return }
        guard let displaced = memberOrigins.displaced(among: unauthenticated, origin: \.origin) else { return }
        unauthenticated.removeAll { $0 === displaced }
        displaced.end("more than \(settings.limits.maxUnauthenticatedConnections) connections wait to greet")
    }

    /// An incoming greeting does not fit. One with this group's data comes from a member all the same.
    func turnedAway(_ connection: Connection, greeting: Greeting) {
        guard let remote = remotes[greeting.sender], let group = greeting.group,
            group == owner?.makeGreeting(to: greeting.sender).group
        else { return }
        remote.copyWatch.visited(by: .init(session: greeting.session, address: connection.remoteAddress), at: .now())
    }

    /// Both sides have accepted the greetings.
    func linked(_ connection: Connection, to peer: PeerID, greeting: Greeting) {
        unauthenticated.removeAll { $0 === connection }
        // The peer may be a leader that joined with an entry that this peer does not have yet.
        if remotes[peer] == nil { add(peer, HostPort(host: connection.remoteAddress, port: 0)) }
        guard let remote = remotes[peer] else { return }
        remote.copyWatch.linked(with: .init(session: greeting.session, address: connection.remoteAddress), at: .now())
        if let older = remote.connection {
            logThrottled(
                .warning, kind: "\(peer) again",
                "peer \(peer) connects again, from \(connection.remoteAddress): its link from \(older.remoteAddress) ends"
            )
            older.end("a newer connection of peer \(peer) takes its place")
        }
        // The owner may have stopped the links in `linkDown`.
        guard isRunning, connection.isUp else { return }
        remote.connection = connection
        if connection.role == .accepted { remote.linkedFrom = connection.origin }
        noteMembersAddresses()
        remote.unreachedSince = nil
        remote.status.connectedSince = wallClock()
        remote.status.lastRefusal = nil
        remote.status.outdatedVersion = nil
        remote.metOtherGroupAt = nil
        remote.status.linksMade += 1
        logger.info(
            "linked to peer \(peer) at \(connection.remoteAddress)",
            metadata: ["version": "\(greeting.softwareVersion)", "wire_version": "\(connection.wireVersion)"])
        owner?.linkUp(peer, greeting: greeting)
    }

    func lost(_ connection: Connection, to peer: PeerID, reason: String) {
        guard isRunning, let remote = remotes[peer], remote.connection === connection else { return }
        remote.connection = nil
        remote.status.lastFailure = reason
        let uptime = connection.upSince.map { Duration(NIODeadline.now() - $0) } ?? .zero
        if uptime >= settings.limits.settledAfter { remote.pause.reset() }
        logThrottled(.warning, kind: "\(peer) lost \(reason)", "the link to peer \(peer) is down: \(reason)")
        owner?.linkDown(peer, reason: reason)
    }

    /// The connection ended before it was a link. `wasSilent`: it sent nothing, like a port check.
    func failed(_ connection: Connection, reason: String, wasSilent: Bool) {
        guard isRunning else { return }
        let from = connection.remoteAddress
        if let peer = connection.peer, let remote = remotes[peer] {
            remote.status.lastFailure = reason
            logThrottled(.warning, kind: "\(peer) failed \(reason)", "no link to peer \(peer) at \(from): \(reason)")
        } else if wasSilent {
            logger.debug("a silent connection from \(from) ended: \(reason)")
        } else {
            logThrottled(.warning, kind: "unauthenticated", "a connection from \(from) is closed: \(reason)")
        }
    }

    func refused(_ connection: Connection, by refuser: Refuser, with refusal: LinkRefusal) {
        guard isRunning else { return }
        let reason = refusal.encoded
        let remote = connection.peer.flatMap { remotes[$0] }
        remote?.status.lastRefusal = reason
        remote?.status.lastFailure = reason
        if case .outdated(_, let version) = refusal { remote?.status.outdatedVersion = version }
        if case .otherGroup = refusal { remote?.metOtherGroupAt = .now() }
        let from = connection.remoteAddress
        let who = connection.peer.map { "peer \($0)" } ?? "an unauthenticated client"
        // It happens at ordinary restarts. If the link stays down, the peer that is to connect warns of its own attempts.
        if case .wrongDirection = refusal { return logger.debug("the inquiry with \(who) at \(from) ends: \(reason)") }
        switch refuser {
        case .thisSide:
            logThrottled(.warning, kind: "\(who) refused \(reason)", "\(who) at \(from) is refused: \(reason)")
        case .theOtherSide:
            logThrottled(.warning, kind: "\(who) refuses \(reason)", "\(who) at \(from) refuses this peer: \(reason)")
            // An incoming connection without an accepted greeting could be anybody's, and must not stop this peer.
            let isMember = connection.isUp || connection.role != .accepted
            if isMember, refusal == .removed(settings.id) { owner?.removedFromGroup() }
            if isMember, let peer = connection.peer { owner?.refused(by: peer, with: refusal) }
        }
    }

    func disconnected(_ connection: Connection) {
        guard case .dialed(let peer) = connection.role, let remote = remotes[peer] else { return }
        // Another program may listen at this address.
        if connection.upSince == nil {
            NameResolver.shared.order.skipLastAddress(of: remote.address)
            reportFailedAttempt(remote)
        }
        dialLater(remote)
    }
}
