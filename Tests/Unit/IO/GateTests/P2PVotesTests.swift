// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Keys
import Raft
import Testing

@testable import Gate
@testable import Guard

@Suite struct P2PVotesTests {
    private let now = Instant(nanoseconds: 0)

    private func vote(key: UInt8, block: UInt32 = 5) throws -> FinalizerVote {
        try FinalizerVote(parsing: Frames.vote(BlockID(number: block, digest: .zero), key: key).dropFirst(5))
    }

    @Test func aVoteCountsOnlyWhenNodeosPassesItOn() throws {
        var votes = P2PVotes()
        votes.received(try vote(key: 2), signatureEnd: 1, link: 1, at: now)
        #expect(votes.latest == LatestVotes())
        _ = votes.sent(try vote(key: 2), signatureEnd: 1, link: 2, at: now)
        #expect(votes.latest.ofOthers != nil && votes.latest.ofGroup == nil)
    }

    @Test func aVoteFromBeforeTheGatesStartDoesNotMakeAKeyLookLikeOurs() throws {
        var votes = P2PVotes(learnsFrom: now + .seconds(6))
        _ = votes.sent(try vote(key: 2), signatureEnd: 1, link: 1, at: now + .seconds(5))
        #expect(votes.own.isEmpty)
        _ = votes.sent(try vote(key: 1), signatureEnd: 2, link: 1, at: now + .seconds(7))
        #expect(try votes.own.map(\.key) == [FinalizerKey(bytes: vote(key: 1).key)])
    }

    @Test func theGroupsOwnVotesDoNotCountAsVotesOfOthers() throws {
        var votes = P2PVotes()
        votes.peerKeys = [try #require(FinalizerKey(bytes: try vote(key: 2).key)).fingerprint]
        votes.received(try vote(key: 2), signatureEnd: 1, link: 1, at: now)
        _ = votes.sent(try vote(key: 2), signatureEnd: 1, link: 2, at: now)
        _ = votes.sent(try vote(key: 1), signatureEnd: 2, link: 2, at: now)
        #expect(votes.latest.ofOthers == nil && votes.latest.ofGroup != nil)
    }

    @Test(arguments: [false, true]) func aFloodDoesNotMakeAnotherProducersKeyLookLikeOurs(repeatsVote: Bool) throws {
        var votes = P2PVotes()
        _ = votes.sent(try vote(key: 1), signatureEnd: 1, link: 1, at: now)
        votes.received(try vote(key: 2), signatureEnd: 2, link: 1, at: now)
        for number in 0..<UInt32(P2PVotes.maxVotes) {
            votes.received(try vote(key: 2, block: 100 + number), signatureEnd: 666, link: 2, at: now)
        }
        if repeatsVote { votes.received(try vote(key: 2), signatureEnd: 2, link: 2, at: now) }
        #expect(votes.sent(try vote(key: 2), signatureEnd: 2, link: 2, at: now) == nil)
        #expect(votes.latest.ofOthers != nil)
        // The own key stays up to date, and a new one is recognized when the flood is over.
        _ = votes.sent(try vote(key: 1, block: 6), signatureEnd: 3, link: 1, at: now)
        #expect(votes.own.map(\.block.blockNumber) == [6])
        votes.nodeosReported(head: 6, at: now + .seconds(21))
        _ = votes.sent(try vote(key: 3, block: 7), signatureEnd: 4, link: 1, at: now + .seconds(21))
        #expect(votes.own.map(\.block.blockNumber) == [6, 7])
    }

    /// The chain has gone on, or it has stood still, since the gate forgot the vote.
    @Test(arguments: [UInt32(100), 5]) func aVoteThatASlowLinkDeliversLateIsNotOurs(head: UInt32) throws {
        var votes = P2PVotes()
        votes.nodeosReported(head: 5, at: now)
        votes.received(try vote(key: 2), signatureEnd: 2, link: 1, at: now)
        for number in 0..<UInt32(P2PVotes.maxVotes) {
            votes.received(try vote(key: 9, block: 100 + number), signatureEnd: 666, link: 2, at: now)
        }
        votes.nodeosReported(head: head, at: now + .seconds(45))
        _ = votes.sent(try vote(key: 2), signatureEnd: 2, link: 3, at: now + .seconds(45))
        #expect(votes.own.isEmpty)
        #expect((votes.latest == LatestVotes()) == (head == 100))
    }

    @Test func aVoteThatWasForgottenDuringAStallIsNotOurs() throws {
        var votes = P2PVotes()
        let later = now + .seconds(30)
        votes.nodeosReported(head: 4, at: now)
        votes.received(try vote(key: 2), signatureEnd: 2, link: 1, at: now)
        for number in 0..<UInt32(P2PVotes.maxVotes) {
            votes.received(try vote(key: 9, block: 100 + number), signatureEnd: 666, link: 2, at: later)
        }
        votes.nodeosReported(head: 6, at: later)
        _ = votes.sent(try vote(key: 2), signatureEnd: 2, link: 3, at: later)
        #expect(votes.own.isEmpty)
    }

    @Test func aForgedVoteDoesNotMakeAKeyLookShared() throws {
        var votes = P2PVotes()
        votes.received(try vote(key: 1), signatureEnd: 666, link: 1, at: now)
        #expect(votes.sent(try vote(key: 1), signatureEnd: 1, link: 1, at: now) == nil)
        #expect(votes.own.map { $0.isShared(at: now) } == [false])
    }
}
