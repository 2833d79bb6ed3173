// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Configuration
import NIOCore
import Networking
import Raft
import Vocabulary

/// Looks up the names of members and services, so that the checks can tell which of them share a machine. It does not use the
/// thread of the other probes, which a silent name server would hold up.
final class HostProbe {
    private static let interval = Duration.seconds(60)
    /// Of one name, because the status goes to every other peer.
    private static let maxAddresses = 8

    private let eventLoop: any EventLoop
    private let resolver: NameResolver
    private var askedAt: [String: Instant] = [:]

    init(on eventLoop: any EventLoop, resolver: NameResolver = .shared) {
        self.eventLoop = eventLoop
        self.resolver = resolver
    }

    /// Without the names that have never resolved, or only to loopback.
    var found: [StatusDocument.Host] {
        askedAt.keys.sorted().compactMap { name -> StatusDocument.Host? in
            let remote: [String] = resolver.lastAddresses(of: HostPort(host: name, port: 0)).compactMap(\.ipAddress)
                .filter { !HostPort(host: $0, port: 0).isLoopback }
            return remote.isEmpty ? nil : .init(name, addresses: Array(remote.sorted().prefix(Self.maxAddresses)))
        }
    }

    /// Asks for the names that are new or due, and forgets those that are not among `places`.
    func lookUp(_ places: [HostPort], at now: Instant) {
        let names = Set(places.filter { !$0.isLoopback && $0.numeric == nil }.map { $0.host.lowercased() })
        askedAt = askedAt.filter { names.contains($0.key) }
        for name in names where askedAt[name].map({ now - $0 >= Self.interval }) ?? true {
            askedAt[name] = now
            _ = resolver.addresses(of: HostPort(host: name, port: 0), on: eventLoop)
        }
    }
}
