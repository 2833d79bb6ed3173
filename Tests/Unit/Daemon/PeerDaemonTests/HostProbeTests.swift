// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix
import Networking
import Raft
import Testing
import Vocabulary

@testable import PeerDaemon

@Suite(.timeLimit(.minutes(1))) struct HostProbeTests {
    @Test func theAddressesFollowTheNameServerAndTheConfiguration() async throws {
        let records = NIOLockedValueBox(["bp1": ["127.0.1.1"], "queue": ["fd00::9", "10.0.0.9"]])
        let resolver = NameResolver { name in
            let addresses = records.withLockedValue { $0[name] } ?? []
            return .success(addresses.compactMap { try? SocketAddress(ipAddress: $0, port: 0) })
        }
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        let probe = try await loop.submit { NIOLoopBound(HostProbe(on: loop, resolver: resolver), eventLoop: loop) }
            .get()
        let start = Clock.now()
        func expect(_ hosts: [StatusDocument.Host], of names: String..., inMinute minute: Int) async throws {
            let places = names.map { HostPort(host: $0, port: 1) }
            try await loop.submit { probe.value.lookUp(places, at: start + .seconds(60 * minute)) }.get()
            while try await loop.submit({ probe.value.found }).get() != hosts {
                try await Task.sleep(for: .milliseconds(5))
            }
        }
        try await expect(
            [.init("queue", addresses: ["10.0.0.9", "fd00::9"])], of: "bp1", "Queue", "10.0.0.2", inMinute: 0)
        records.withLockedValue { $0 = ["bp1": ["10.0.0.1", "127.0.1.1"]] }
        // The name of the queue no longer resolves, and keeps its last answer.
        let queue = StatusDocument.Host("queue", addresses: ["10.0.0.9", "fd00::9"])
        try await expect([.init("bp1", addresses: ["10.0.0.1"]), queue], of: "bp1", "queue", inMinute: 1)
        try await expect([queue], of: "queue", inMinute: 1)
    }
}
