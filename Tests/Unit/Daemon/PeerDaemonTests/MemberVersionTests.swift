// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import Testing

@testable import PeerDaemon

@Test func anOutdatedPeerIsRemovedOnlyIfNoOtherOneIsOutdated() {
    #expect(MemberAPI.outdatedPeer(wireVersions: [PeerID(2): 4, PeerID(3): 5], except: nil) == PeerID(2))
    #expect(MemberAPI.outdatedPeer(wireVersions: [PeerID(2): 4, PeerID(3): 5], except: 2) == nil)
    #expect(MemberAPI.outdatedPeer(wireVersions: [PeerID(2): 4, PeerID(3): 4], except: 2) == PeerID(3))
}
