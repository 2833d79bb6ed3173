// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOCore
import Networking
import Raft
import Vocabulary

/// Who may be a peer without TLS. The address of a connection and, on this machine, its account take the place of a
/// certificate. They do not tell the accounts of another peer's machine apart, and prove nothing in a network in which
/// addresses can be forged.
enum PlainLinks {
    /// Any account can connect to the peers' port, and can listen on the port of a peer that is down. So both sides of a
    /// link ask this. Returns nil if nothing speaks against the other side.
    static func obstacle(ofAccount account: LocalAccount?, at source: SocketAddress, own: [SocketAddress]) -> String? {
        guard source.isLoopback || own.contains(where: source.isSameHost), account?.isPrivileged != true else {
            return nil
        }
        return
            "without enable_ssl, only \(LocalAccount.privilegedText) may run a peer on this machine, and the other side "
            + (account.map { "has \($0)" } ?? "cannot be identified")
    }

    /// Whether a connection comes from the host that has these addresses. The system chooses among those of loopback.
    static func isSource(_ source: SocketAddress, among addresses: [SocketAddress]) -> Bool {
        addresses.contains { source.isSameHost(as: $0) || source.isLoopback && $0.isLoopback }
    }
}

extension PeerLinks {
    /// Less than the time for a greeting.
    private static let lookUpTimeout: TimeAmount = .seconds(2)

    /// Why a connection without TLS cannot be that of this peer; nil if it can.
    func obstacle(toPeer peer: PeerID, from source: SocketAddress) -> EventLoopFuture<String?> {
        let rule: String = "without enable_ssl, peer \(peer) must connect from"
        guard let place = settings.peers[peer] ?? reportedHosts[peer].map({ HostPort(host: $0, port: 0) }) else {
            return eventLoop.makeSucceededFuture("\(rule) its own host, which peer \(settings.id) does not know yet")
        }
        return NameResolver.shared.addresses(of: place, within: Self.lookUpTimeout, on: eventLoop)
            .map {
                PlainLinks.isSource(source, among: $0) ? nil : "\(rule) \(place.host), not from \(source.plainHost)"
            }
            .recover { "\(rule) \(place.host), but \($0)" }
    }

    /// Whether a command without TLS runs on a member's machine.
    func isOfMember(_ source: SocketAddress) -> Bool {
        source.isLoopback
            || settings.peers.values.contains {
                PlainLinks.isSource(source, among: NameResolver.shared.lastAddresses(of: $0))
            }
    }

    /// The addresses from which the other peers expect this one, and which this machine has. On a machine with several,
    /// the system might choose another.
    func sources() -> EventLoopFuture<[SocketAddress]> {
        guard settings.tls == nil, let own = settings.peers[settings.id] else {
            return eventLoop.makeSucceededFuture([])
        }
        return NameResolver.shared.addresses(of: own, within: Self.lookUpTimeout, on: eventLoop).map { addresses in
            addresses.filter { !$0.isLoopback && $0.isOfThisMachine }
        }.recover { _ in [] }
    }
}
