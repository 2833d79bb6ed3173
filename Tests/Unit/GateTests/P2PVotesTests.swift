// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Keys
import Raft
import Testing

@testable import Gate
@testable import GateRules

@Suite struct P2PVotesTests {
    private let now = Instant(nanoseconds: 0)

    private func vote(key: UInt8, block: UInt32 = 5) throws -> FinalizerVote {
        try FinalizerVote(parsing: Frames.vote(BlockID(number: block, digest: .zero), key: key).dropFirst(5))
    }

    @Test func aVoteCountsOnlyWhenNodeosPassesItOn() throws {
        var votes = P2PVotes()
        votes.received(try vote(key: 2), signatureEnd: 1, link: 1)
        #expect(votes.latest == LatestVotes())
        _ = votes.sent(try vote(key: 2), signatureEnd: 1, link: 2, at: now)
        #expect(votes.latest.ofOthers != nil && votes.latest.ofGroup == nil)
    }

    @Test func theGroupsOwnVotesDoNotCountAsVotesOfOthers() throws {
        var votes = P2PVotes()
        votes.peerKeys = [try #require(FinalizerKey(bytes: try vote(key: 2).key)).fingerprint]
        votes.received(try vote(key: 2), signatureEnd: 1, link: 1)
        _ = votes.sent(try vote(key: 2), signatureEnd: 1, link: 2, at: now)
        _ = votes.sent(try vote(key: 1), signatureEnd: 2, link: 2, at: now)
        #expect(votes.latest.ofOthers == nil && votes.latest.ofGroup != nil)
    }

    @Test func aForgedVoteDoesNotMakeAKeyLookShared() throws {
        var votes = P2PVotes()
        votes.received(try vote(key: 1), signatureEnd: 666, link: 1)
        #expect(votes.sent(try vote(key: 1), signatureEnd: 1, link: 1, at: now) == nil)
        #expect(votes.own.map { $0.isShared(at: now) } == [false])
    }
}
