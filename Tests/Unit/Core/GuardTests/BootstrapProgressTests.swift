// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import Testing
import Vocabulary

@testable import Guard

@Suite struct BootstrapProgressTests {
    private func block(_ number: UInt32, branch: UInt8 = 0) throws -> BlockID {
        BlockID(number: number, digest: try #require(Checksum256([UInt8](repeating: branch, count: 32))))
    }

    @Test func aLeaderWaitsForABlockThatAQuorumOfTheOtherNodeosHas() throws {
        let ahead = try [block(9), block(8)]
        #expect(BootstrapProgress.quorumHeight(above: 8, others: [ahead, ahead], quorum: 2) == 9)
        #expect(BootstrapProgress.quorumHeight(above: 9, others: [ahead, ahead], quorum: 2) == nil)
        #expect(BootstrapProgress.quorumHeight(above: 8, others: [ahead, ahead], quorum: 3) == nil)
    }

    @Test func nobodyWaitsForABlockThatNeverLeftItsNodeos() throws {
        let others = try [[block(9, branch: 1), block(8)], [block(9, branch: 2), block(8)]]
        #expect(BootstrapProgress.quorumHeight(above: 8, others: others, quorum: 2) == nil)
        #expect(BootstrapProgress.quorumHeight(above: 8, others: others, quorum: 1) == nil)
    }

}
