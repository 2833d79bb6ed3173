// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Foundation
import Testing

@testable import Harness

extension Guarded {
    /// What other nodes get from the gates. The checks use only what those nodes see.
    @Suite struct OtherNodeTests {
        /// After a restart, a peer remembers nothing of the blocks that its log has compacted.
        @Test func aNodeThatSyncsGetsEveryOldBlockInOrder() async throws {
            try await withGuardedChain(GroupSettings(keys: ["snapshot_distance": 10])) { chain in
                try await chain.advances(by: 40)
                let machine = chain.others(than: try await chain.producer())[0]
                try await machine.kill(.prodha)
                try await machine.restart(.prodha)
                try await chain.settles()
                let info = try await machine.nodeos.info()
                let last = UInt32(try #require(info["last_irreversible_block_num"]?.int))
                let request = RawLink.frame(6, RawLink.little(UInt32(2)) + RawLink.little(last))
                let link = LinkWatch(
                    port: machine.gatePort, opening: try RawLink.handshake(info, isCaughtUp: false) + request)
                defer { link.stop() }
                try await eventually("the last block arrives") { link.seen.blocks.contains { $0.number == last } }
                #expect(link.seen.blocks.map(\.number).filter { $0 <= last } == Array(2...last))
            }
        }
    }
}
