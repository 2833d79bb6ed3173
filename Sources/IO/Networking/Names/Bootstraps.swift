// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOCore
import NIOPosix
import Vocabulary

// Connecting and listening by name. NIO's own calls for that must not be used, and `make lint` refuses them: its client looks
// up all names of an event loop on one thread, and its server on the loop itself.

extension ClientBootstrap {
    /// Connects to the first address of `place` that accepts. Call it on `eventLoop`, which must be the bootstrap's.
    /// - Parameters:
    ///   - limit: for the look-up and the connection together, unless the look-up has its own.
    ///   - lookUpLimit: for a caller that would rather wait for a slow name server than never connect.
    public func connect(
        to place: HostPort, owner: NameResolver.Owner = .producer, within limit: TimeAmount,
        afterLookUpOf lookUpLimit: TimeAmount? = nil, on eventLoop: any EventLoop, names: NameResolver = .shared
    ) -> EventLoopFuture<any Channel> {
        if let address = place.numeric { return connectTimeout(limit).connect(to: address) }
        let deadline = eventLoop.now + limit
        let addresses = names.addresses(of: place, owner: owner, within: lookUpLimit ?? limit, on: eventLoop)
        return addresses.assumeIsolated().flatMap {
            self.resolver(KnownAddresses(addresses: $0, eventLoop: eventLoop))
                .connectTimeout(lookUpLimit == nil ? max(deadline - eventLoop.now, .milliseconds(1)) : limit)
                .connect(host: place.host, port: place.port)
        }.nonisolated()
    }
}

extension ServerBootstrap {
    /// Listens on the preferred address of `place`. Call it on `eventLoop`, which must be the bootstrap's.
    public func bind(to place: HostPort, on eventLoop: any EventLoop, names: NameResolver = .shared)
        -> EventLoopFuture<any Channel>
    {
        names.addresses(of: place, on: eventLoop).assumeIsolated().flatMap { self.bind(to: $0.preferred) }.nonisolated()
    }
}

/// Hands the result of a look-up to NIO, which tries the addresses of both families side by side (RFC 8305).
private struct KnownAddresses: Resolver, Sendable {
    let addresses: [SocketAddress]
    let eventLoop: any EventLoop

    func initiateAQuery(host _: String, port _: Int) -> EventLoopFuture<[SocketAddress]> {
        eventLoop.makeSucceededFuture(addresses.filter { $0.protocol == .inet })
    }

    func initiateAAAAQuery(host _: String, port _: Int) -> EventLoopFuture<[SocketAddress]> {
        eventLoop.makeSucceededFuture(addresses.filter { $0.protocol == .inet6 })
    }

    func cancelQueries() {}
}
