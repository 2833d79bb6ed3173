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
        let deadline = eventLoop.now + limit
        let addresses = names.addresses(of: place, owner: owner, within: lookUpLimit ?? limit, on: eventLoop)
        return addresses.assumeIsolated().flatMap {
            let rest = lookUpLimit == nil ? max(deadline - eventLoop.now, .milliseconds(1)) : limit
            return self.connect(to: place, at: $0, within: rest, on: eventLoop, names: names)
        }.nonisolated()
    }

    /// The same, with the addresses of an earlier look-up. The channel initializer runs at most once.
    /// - Parameter sources: addresses of this machine. It connects from the first one of the right family, if there is one.
    public func connect(
        to place: HostPort, at addresses: [SocketAddress], from sources: [SocketAddress] = [], within limit: TimeAmount,
        on eventLoop: any EventLoop, names: NameResolver = .shared
    ) -> EventLoopFuture<any Channel> {
        guard addresses.count > 1 || !sources.isEmpty else { return connectTimeout(limit).connect(to: addresses[0]) }
        return AddressRace.run(names.order.sorted(addresses, of: place), from: sources, within: limit, on: eventLoop)
            .assumeIsolated().flatMap { winner in
                names.order.noteAccepted(winner.address, of: place)
                return self.withConnectedSocket(winner.socket)
            }.nonisolated()
    }
}

extension ServerBootstrap {
    /// Listens on each address of `place` that this machine has, and fails if it has none. `::` stands for all addresses
    /// of both families, and for those of IPv4 if the kernel has no IPv6. Call it on `eventLoop`.
    public func bind(to place: HostPort, on eventLoop: any EventLoop, names: NameResolver = .shared)
        -> EventLoopFuture<[any Channel]>
    {
        names.addresses(of: place, on: eventLoop).assumeIsolated()
            .flatMap { self.bind(toEach: $0[...], beside: [], on: eventLoop) }
            .flatMapError { error in
                guard place.numeric?.ipAddress == "::", error.isMissingAddress else {
                    return eventLoop.makeFailedFuture(error)
                }
                return self.bind(to: HostPort(host: "0.0.0.0", port: place.port), on: eventLoop)
            }.nonisolated()
    }

    private func bind(
        toEach addresses: ArraySlice<SocketAddress>, beside bound: [any Channel], on eventLoop: any EventLoop
    )
        -> EventLoopFuture<[any Channel]>
    {
        guard var address = addresses.first else { return eventLoop.makeSucceededFuture(bound) }
        // The system may have chosen the port.
        address.port = bound.first?.localAddress?.port ?? address.port
        let rest = addresses.dropFirst()
        return bind(to: address).hop(to: eventLoop).map { bound + [$0] }
            .flatMapErrorThrowing { error in
                if error.isMissingAddress, !bound.isEmpty || !rest.isEmpty { return bound }
                for listener in bound { listener.close(promise: nil) }
                throw error
            }
            .assumeIsolated().flatMap { self.bind(toEach: rest, beside: $0, on: eventLoop) }.nonisolated()
    }
}
