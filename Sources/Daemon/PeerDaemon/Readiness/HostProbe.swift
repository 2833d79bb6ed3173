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

    private struct Entry {
        var askedAt: Instant
        var addresses: [String]
    }

    private let eventLoop: any EventLoop
    private let resolver: NameResolver
    private var entries: [String: Entry] = [:]

    init(on eventLoop: any EventLoop, resolver: NameResolver = .shared) {
        self.eventLoop = eventLoop
        self.resolver = resolver
    }

    /// Without the names whose last look-up failed.
    var found: [StatusDocument.Host] {
        entries.filter { !$0.value.addresses.isEmpty }.sorted { $0.key < $1.key }
            .map { .init($0.key, addresses: $0.value.addresses) }
    }

    /// Asks for the names that are new or due, and forgets those that are not among `places`.
    func lookUp(_ places: [HostPort], at now: Instant) {
        let names = Set(places.filter { !$0.isLoopback && $0.numeric == nil }.map { $0.host.lowercased() })
        entries = entries.filter { names.contains($0.key) }
        for name in names where entries[name].map({ now - $0.askedAt >= Self.interval }) ?? true {
            entries[name] = Entry(askedAt: now, addresses: entries[name]?.addresses ?? [])
            resolver.addresses(of: HostPort(host: name, port: 0), on: eventLoop).recover { _ in [] }
                .assumeIsolated().whenSuccess { [self] addresses in
                    let remote = addresses.compactMap(\.ipAddress).filter { !HostPort(host: $0, port: 0).isLoopback }
                    entries[name]?.addresses = Array(remote.sorted().prefix(Self.maxAddresses))
                }
        }
    }
}
