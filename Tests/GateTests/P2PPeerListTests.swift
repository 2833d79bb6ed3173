// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import Testing
import Vocabulary

@testable import Gate

@Suite struct P2PPeerListTests {
    @Test func aNewListEndsOnlyTheLinksOfFormerPeers() async throws {
        let node = try await FakeNode.start()
        let (former, kept, new) = (try await FakeNode.start(), try await FakeNode.start(), try await FakeNode.start())
        try await TestGate.run(node: node.port, peers: [former.port, kept.port], limits: quick()) { gate in
            try await eventually("both peers have a link") { try await gate.status.links.count == 2 }
            let list = [kept, new].map { P2PEndpoint(HostPort(host: "127.0.0.1", port: $0.port)) }
            let remaining = try await gate.on { gate in
                gate.setPeers(list, memberHosts: [])
                return gate.links.count
            }
            _ = try await new.wire(0)
            #expect(remaining == 1)
            #expect(try await gate.status.peers.map(\.address) == list.map(\.description))
        }
        for fake in [node, former, kept, new] { await fake.stop() }
    }
}
