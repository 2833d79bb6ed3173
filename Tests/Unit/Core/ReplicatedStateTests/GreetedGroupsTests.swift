// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import Testing

@testable import ReplicatedState

@Suite struct GreetedGroupsTests {
    private let old = GroupID(bytes: Array(repeating: 1, count: 16))
    private let survivors = GroupID(bytes: Array(repeating: 2, count: 16))

    @Test func anEmptyPeerKeepsToTheGroupOfItsLeader() {
        var groups = GreetedGroups()
        groups.linkUp(PeerID(1), group: old, own: nil)
        #expect(groups.toEnd(own: nil, leader: nil).isEmpty && !groups.isRival(survivors), "peer 1 may be alone")
        groups.linkUp(PeerID(2), group: survivors, own: nil)
        #expect(groups.toEnd(own: nil, leader: PeerID(2)) == [PeerID(1)])
        for peer in 1...2 { groups.linkDown(PeerID(peer)) }
        _ = groups.toEnd(own: nil, leader: PeerID(2))
        #expect([old, survivors, nil].map(groups.isRival) == [true, false, false])
        _ = groups.toEnd(own: nil, leader: nil)
        #expect(!groups.isRival(old), "its leader is gone")
    }

    @Test func aPeerThatHasJoinedGreetsOtherEmptyPeersAgain() {
        var groups = GreetedGroups()
        groups.linkUp(PeerID(1), group: old, own: nil)
        groups.linkUp(PeerID(2), group: nil, own: nil)
        #expect([nil, old, old].map { groups.toEnd(own: $0, leader: PeerID(1)) } == [[], [PeerID(2)], []])
        groups.linkUp(PeerID(2), group: nil, own: old)
        #expect(groups.toEnd(own: old, leader: PeerID(1)).isEmpty, "that peer knows this one's group now")
    }

    @Test func aNewGroupKeepsItsLinks() {
        var groups = GreetedGroups()
        for peer in 1...2 { groups.linkUp(PeerID(peer), group: nil, own: nil) }
        #expect(groups.toEnd(own: old, leader: PeerID(1)).isEmpty)
    }
}
