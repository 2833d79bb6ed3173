// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import Testing

@testable import ProducerHA

@Suite struct GreetedGroupsTests {
    private let old = GroupID(bytes: Array(repeating: 1, count: 16))
    private let survivors = GroupID(bytes: Array(repeating: 2, count: 16))

    @Test func anEmptyPeerLinksWithOneGroupAtATime() {
        var groups = GreetedGroups()
        groups.linkUp(PeerID(1), group: old, own: nil)
        #expect(groups.rival(of: survivors, greetedBy: PeerID(2)) == PeerID(1))
        #expect([old, nil].allSatisfy { groups.rival(of: $0, greetedBy: PeerID(2)) == nil })
        #expect(groups.rival(of: survivors, greetedBy: PeerID(1)) == nil, "its new link replaces the old one")
        groups.linkDown(PeerID(1))
        #expect(groups.rival(of: survivors, greetedBy: PeerID(2)) == nil)
    }

    @Test func aPeerThatHasJoinedGreetsOtherEmptyPeersAgain() {
        var groups = GreetedGroups()
        groups.linkUp(PeerID(1), group: old, own: nil)
        groups.linkUp(PeerID(2), group: nil, own: nil)
        #expect([nil, old, old].map { groups.toEnd(own: $0) } == [[], [PeerID(2)], []])
        groups.linkUp(PeerID(2), group: nil, own: old)
        #expect(groups.toEnd(own: old).isEmpty, "that peer knows this one's group now")
    }

    @Test func aNewGroupKeepsItsLinks() {
        var groups = GreetedGroups()
        for peer in 1...2 { groups.linkUp(PeerID(peer), group: nil, own: nil) }
        #expect(groups.toEnd(own: old).isEmpty)
    }
}
