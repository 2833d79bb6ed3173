// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import Testing

@testable import Guard

@Suite struct VoteWatchTests {
    private func at(_ milliseconds: Int64) -> Instant { Instant(nanoseconds: 0) + .milliseconds(milliseconds) }
    private func vote(_ time: Instant?) -> LatestVotes { LatestVotes(ofOthers: time) }

    @Test func votesThatStopAreMissedAfterTheFirstBlockWithoutOne() {
        var watch = VoteWatch()
        for slot in 0..<20 {
            let now = at(Int64(slot) * 500)
            watch.sawBlock(votes: vote(slot == 0 ? nil : now + .milliseconds(-400)), now: now)
            #expect(!watch.isSilent(votes: vote(now + .milliseconds(-400)), now: now))
        }
        let last = vote(at(9600))
        for slot in 20..<40 { watch.sawBlock(votes: last, now: at(Int64(slot) * 500)) }
        #expect(!watch.isSilent(votes: last, now: at(14_900)))
        #expect(watch.isSilent(votes: last, now: at(15_100)))
        // One vote is enough.
        watch.sawBlock(votes: vote(at(20_000)), now: at(20_100))
        #expect(!watch.isSilent(votes: vote(at(20_000)), now: at(20_100)))
    }

    @Test func votesAreNotMissedWithoutBlocksOrVoters() {
        var watch = VoteWatch()
        #expect(!watch.isSilent(votes: vote(nil), now: at(60_000)))
        watch.sawIrreversible(1, now: at(10))
        watch.sawIrreversible(2, now: at(20))
        watch.sawBlock(votes: vote(nil), now: at(100))
        #expect(!watch.isSilent(votes: vote(nil), now: at(60_000)))
        // The chain stands still since the last vote.
        #expect(!watch.isSilent(votes: vote(at(200)), now: at(60_000)))
    }

    /// With one p2p link, nodeos has nobody to pass votes on to.
    @Test func aNewIrreversibleBlockShowsThatVotesArrive() {
        var watch = VoteWatch()
        let votes = LatestVotes(ofGroup: at(9000), ofOthers: at(0))
        watch.sawIrreversible(7, now: at(0))
        watch.sawBlock(votes: votes, now: at(100))
        watch.sawIrreversible(7, now: at(8000))
        #expect(watch.isSilent(votes: votes, now: at(9000)))
        watch.sawIrreversible(8, now: at(9000))
        #expect(!watch.isSilent(votes: votes, now: at(9000)))
    }

    @Test func theGroupAloneIsSilentOnlyWhileOthersVote() {
        #expect(VoteWatch.lacksOnlyOwn(LatestVotes(ofGroup: at(0), ofOthers: at(4900)), now: at(5000)))
        #expect(!VoteWatch.lacksOnlyOwn(LatestVotes(ofGroup: at(4800), ofOthers: at(4900)), now: at(5000)))
        #expect(!VoteWatch.lacksOnlyOwn(LatestVotes(ofGroup: at(0), ofOthers: at(0)), now: at(5000)))
    }
}
