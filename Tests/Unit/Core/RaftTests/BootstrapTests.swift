// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Testing

@testable import Raft

/// Peer 3 of three starts without data.
@Suite struct BootstrapTests {
    private static let group = GroupID(bytes: Array(repeating: 1, count: 16))
    private static let start = Instant(nanoseconds: 1_000_000_000)
    private static let wait = Duration.seconds(2)

    private func metAnEmptyPeer() -> RaftCore {
        var settings = Settings(id: PeerID(3), peers: [1, 2, 3].map { PeerID($0) }, quorum: 2)
        settings.bootstrapWait = Self.wait
        var core = RaftCore(settings: settings, recovered: RecoveredLog(), randomSeed: 1, at: Self.start)
        _ = core.step(.linkUp(PeerID(2), emptyDisk: true, group: nil, remembers: .none), at: Self.start)
        return core
    }

    /// Wakes it whenever it asks for that.
    private func run(_ core: inout RaftCore, until end: Instant) {
        while core.nextWake <= end { _ = core.step(.tick, at: core.nextWake) }
    }

    @Test func aPeerWithDataThatLinksAMomentLaterKeepsEmptyPeersFromVoting() {
        var core = metAnEmptyPeer()
        let later = Self.start + .milliseconds(40)
        _ = core.step(.linkUp(PeerID(1), emptyDisk: false, group: Self.group, remembers: .none), at: later)
        _ = core.step(.linkDown(PeerID(1)), at: later)
        run(&core, until: later + Self.wait * 2)
        #expect(!core.isVoter)
    }

    @Test func aGroupThatWasSeenCountsUntilItsPeerReturnsWithoutData() {
        var core = metAnEmptyPeer()
        _ = core.step(.linkUp(PeerID(1), emptyDisk: false, group: Self.group, remembers: .none), at: Self.start)
        for peer in [1, 2] { _ = core.step(.linkDown(PeerID(peer)), at: Self.start) }
        _ = core.step(.linkUp(PeerID(2), emptyDisk: true, group: nil, remembers: .none), at: Self.start)
        let later = Self.start + Self.wait * 2
        run(&core, until: later)
        let hasBegunAGroup = core.isVoter
        #expect(!hasBegunAGroup)
        _ = core.step(.linkUp(PeerID(1), emptyDisk: true, group: nil, remembers: .none), at: later)
        #expect(core.isVoter)
    }

    @Test func anEmptyQuorumBeginsAGroupWhenItHasWaitedForTheOthers() {
        var core = metAnEmptyPeer()
        run(&core, until: Self.start + (Self.wait - .milliseconds(1)))
        #expect(!core.isVoter)
        run(&core, until: Self.start + Self.wait)
        #expect(core.isVoter)
    }

    @Test func anUnusedVoteForANewGroupEndsWhenAnOlderGroupAppears() {
        var core = metAnEmptyPeer()
        let later = Self.start + Self.wait
        run(&core, until: later)
        let hadVote = core.isVoter
        _ = core.step(.linkUp(PeerID(1), emptyDisk: false, group: Self.group, remembers: .none), at: later)
        #expect([hadVote, core.isVoter] == [true, false])
    }

    @Test func emptyPeersThatAreAllPresentBeginAGroupAtOnce() {
        var core = metAnEmptyPeer()
        _ = core.step(.linkUp(PeerID(1), emptyDisk: true, group: nil, remembers: .none), at: Self.start)
        #expect(core.isVoter)
    }
}
