// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import ProducerHA
import Raft
import Testing

@testable import Node

@Test func chainReadsPreferAHealthyNodeosAndNeverGoToAWitness() {
    let members = GroupMembers((1...4).map { .init(id: PeerID($0), isWitness: $0 == 4) }, quorum: 3)
    func servers(among followers: [Int], healthy: [Int]) -> [Int] {
        ChainReads.servers(among: followers.map { PeerID($0) }, members, healthy: Set(healthy.map { PeerID($0) }))
            .map(\.value)
    }
    #expect(servers(among: [2, 3, 4], healthy: [1, 3]) == [3])
    #expect(servers(among: [2, 3, 4], healthy: [1]) == [2, 3])
    #expect(servers(among: [4], healthy: [1]) == [])
}
