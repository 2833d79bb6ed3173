// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Keys
import Raft
import Testing

@testable import Guard

private func id(_ number: UInt32, _ branch: UInt8 = 1) -> BlockID {
    BlockID(number: number, digest: Checksum256([UInt8](repeating: branch, count: 32)) ?? .zero)
}

private func at(_ seconds: Int) -> Instant { Instant(nanoseconds: 0) + .seconds(seconds) }

@Suite struct HeadLagTests {
    private func lag(own: (UInt32, UInt32), peers: (UInt32, UInt32)..., clock: UInt32, isTurnNear: Bool = false)
        -> UInt32?
    {
        let head = { (head: (UInt32, UInt32)) in ChainHead(number: head.0, slot: BlockTimestamp(slot: head.1)) }
        return HeadLag.blocks(
            own: head(own), peers: peers.map(head), clock: BlockTimestamp(slot: clock), isTurnNear: isTurnNear)
    }

    @Test func justBeforeATurnThreeMissingBlocksAreALagOnceTheirTimeHasCome() {
        #expect(lag(own: (100, 500), peers: (103, 503), clock: 503, isTurnNear: true) == 3)
        #expect(lag(own: (100, 500), peers: (102, 502), clock: 503, isTurnNear: true) == nil)
        #expect(lag(own: (100, 500), peers: (104, 504), clock: 503, isTurnNear: true) == nil)
    }

    @Test func aNodeosLagsWhenAnotherIsTwoSecondsFurther() {
        #expect(lag(own: (100, 500), peers: (103, 503), clock: 503) == nil)
        #expect(lag(own: (100, 500), peers: (100, 500), (104, 504), clock: 504) == 4)
    }

    @Test func withoutVotesOneMissingBlockIsALag() {
        func missed(peer number: UInt32, age: Int64, voteAge: Int) -> UInt32? {
            let slot = BlockTimestamp(slot: 503)
            return HeadLag.blocksMissed(
                by: ChainHead(number: 100, slot: BlockTimestamp(slot: 502)),
                peers: [ChainHead(number: number, slot: slot)],
                wallClock: slot.unixMilliseconds + age, voteAge: .milliseconds(voteAge))
        }
        #expect(missed(peer: 101, age: 300, voteAge: 800) == 1)
        #expect(missed(peer: 101, age: 300, voteAge: 700) == nil)
        #expect(missed(peer: 100, age: 300, voteAge: 800) == nil)
        // The peer may just have read the block sooner.
        #expect(missed(peer: 101, age: 200, voteAge: 800) == nil)
    }

    @Test func aTurnThatLeavesOutTwoBlocksShowsInItsFirstBlock() {
        func leftOut(peer number: UInt32, slot: UInt32) -> UInt32? {
            HeadLag.blocksLeftOut(
                by: ChainHead(number: 100, slot: BlockTimestamp(slot: 504)),
                peers: [ChainHead(number: number, slot: BlockTimestamp(slot: slot))])
        }
        #expect(leftOut(peer: 101, slot: 503) == 2)
        #expect(leftOut(peer: 103, slot: 503) == 4)
        // One dropped block is usual at the change of producers, and the finalizers vote for either branch.
        #expect(leftOut(peer: 100, slot: 503) == nil)
        // The peer has the next producer's block sooner.
        #expect(leftOut(peer: 101, slot: 505) == nil)
    }

    @Test func theFirstBlockAfterAGapIsNoLag() {
        #expect(lag(own: (100, 500), peers: (101, 506), clock: 506) == nil)
        #expect(lag(own: (100, 500), peers: (102, 507), clock: 507) == 2)
    }

    @Test func whenAllAreBehindTheClockNoneLags() {
        #expect(lag(own: (100, 500), peers: (100, 500), (101, 501), clock: 9000) == nil)
        #expect(lag(own: (100, 500), clock: 9000) == nil)
    }

    @Test func earlyBlocksDoNotCountBeforeTheirTime() {
        #expect(lag(own: (100, 500), peers: (112, 512), clock: 501) == nil)
        #expect(lag(own: (100, 500), peers: (112, 512), clock: 504) == 12)
    }

    @Test func aNodeosWithRecentBlocksOnADeadBranchLags() {
        #expect(lag(own: (100, 600), peers: (190, 590), clock: 600) == 90)
        // The peer on the chain does not lag behind that branch.
        #expect(lag(own: (190, 590), peers: (100, 600), clock: 600) == nil)
    }
}

@Suite struct ArrivedBlocksTests {
    private func arrived(_ numbers: ClosedRange<UInt32>) -> ArrivedBlocks {
        var blocks = ArrivedBlocks()
        for number in numbers { blocks.insert(.init(id: id(number), previous: id(number - 1)), signature: nil) }
        return blocks
    }

    @Test func onlyAncestorsOfNodeosHeadAreVerifiedAndEachOnce() {
        var blocks = arrived(5...9)
        blocks.insert(.init(id: id(7, 2), previous: id(6)), signature: nil)
        #expect(blocks.verify(below: id(8)).map(\.id) == [id(7), id(6), id(5)])
        #expect(blocks.verify(below: id(9)).map(\.id) == [id(8)])
        #expect(blocks.verify(below: id(20)).isEmpty)
    }

    @Test func aPredictedHeaderDoesNotMakeABlockKnownOutside() throws {
        let real = try #require(Signature(k1: [UInt8](repeating: 31, count: 65)))
        var blocks = ArrivedBlocks()
        blocks.insert(.init(id: id(5), previous: id(4)), signature: .zero)
        #expect(!blocks.contains(id(5), signedWith: real))
        blocks.insert(.init(id: id(5), previous: id(4)), signature: real)
        #expect(blocks.contains(id(5), signedWith: real))
    }

    @Test func theOldestArrivedBlocksAreForgotten() {
        let blocks = arrived(1...UInt32(ArrivedBlocks.capacity + 1))
        #expect(blocks.previous(of: id(1)) == nil && blocks.previous(of: id(2)) == id(1))
    }
}

@Suite struct BlocksFromElsewhereTests {
    @Test func aBlockThatTheLogHasNotReachedRaisesNoAlarm() {
        var watch = BlocksFromElsewhere()
        watch.suspect([id(10)])
        #expect(watch.judge(completeUpTo: 9, committed: { _ in nil }, at: at(0)) == nil)
        #expect(watch.judge(completeUpTo: 10, committed: { id($0) }, at: at(1)) == nil)
        #expect(watch.finding(at: at(1)) == nil && watch.count == 0)
    }

    @Test(arguments: [nil, id(10, 2)]) func aBlockThatTheLogLacksRaisesOneAlarmForTenMinutes(logged: BlockID?) {
        var watch = BlocksFromElsewhere()
        watch.suspect([id(10)])
        #expect(watch.judge(completeUpTo: 30, committed: { _ in logged }, at: at(0)) == id(10))
        watch.suspect([id(11)])
        #expect(watch.judge(completeUpTo: 30, committed: { _ in logged }, at: at(1)) == nil)
        #expect(watch.finding(at: at(600)) == id(11) && watch.count == 2)
        #expect(watch.finding(at: at(601)) == nil)
    }

    @Test func blocksThatASnapshotSkippedAreNotJudged() {
        var watch = BlocksFromElsewhere()
        watch.suspect([id(10)])
        watch.logJumped(to: 20)
        #expect(watch.judge(completeUpTo: .max, committed: { _ in nil }, at: at(0)) == nil)
    }
}

@Suite struct SoleProducerCheckTests {
    private let first = Name(rawValue: 1 << 60)
    private let second = Name(rawValue: 2 << 60)

    private func schedule(secondKey: String) -> ActiveSchedule {
        ActiveSchedule(turns: ProducerSchedule([first, second]), keys: [first: ["ours"], second: [secondKey]])
    }

    @Test func aProducerWithAnotherKeyIsFoundInTheSchedule() {
        let (check, schedule) = (SoleProducerCheck(ownKeys: ["ours"]), schedule(secondKey: "theirs"))
        #expect(check.others(in: schedule, foreignHead: nil) == [second])
        #expect(check.own(in: schedule, foreignHead: nil) == [first])
        #expect(check.admits(second, schedule: schedule, silentFor: 0))
    }

    @Test func aProducerWithTheSameKeyIsFoundByItsBlocks() {
        let (check, schedule) = (SoleProducerCheck(ownKeys: ["ours"], ownNames: [first]), schedule(secondKey: "ours"))
        #expect(check.others(in: schedule, foreignHead: nil).isEmpty)
        #expect(!check.admits(second, schedule: schedule, silentFor: 500))
        #expect(check.admits(second, schedule: schedule, silentFor: 2000))
        #expect(check.others(in: schedule, foreignHead: second) == [second])
        #expect(check.own(in: schedule, foreignHead: second) == [first])
    }

    @Test func blocksOfTheGroupsOwnProducersAreNeverAdmitted() {
        let check = SoleProducerCheck(ownKeys: ["ours"], ownNames: [first, second])
        #expect(!check.admits(second, schedule: schedule(secondKey: "ours"), silentFor: 60_000))
        let alone = ActiveSchedule(turns: ProducerSchedule([first]), keys: [first: ["wrong"]])
        #expect(!SoleProducerCheck(ownKeys: ["ours"]).admits(first, schedule: alone, silentFor: 60_000))
        #expect(SoleProducerCheck(ownKeys: ["ours"]).others(in: alone, foreignHead: first).isEmpty)
    }
}

@Suite struct FinalizerChoiceTests {
    private func key(_ fill: UInt8) throws -> FinalizerKey {
        try #require(FinalizerKey(bytes: [UInt8](repeating: fill, count: FinalizerVote.keySize)))
    }

    @Test func theActiveKeyIsLookedForAmongTheLivingPeers() throws {
        let (own, other) = (try key(1), try key(2))
        typealias Place = FinalizerChoice.ActiveKey
        #expect(Place(own, own: own, peers: []) == .here)
        #expect(Place(other, own: own, peers: [[], [other.fingerprint]]) == .onLivingPeer)
        #expect(Place(other, own: own, peers: [[try key(3).fingerprint]]) == .onNoLivingPeer)
        #expect(Place(other, own: own, peers: [[], nil]) == .unknown)
        #expect(Place(nil, own: own, peers: []) == .unknown)
    }

    @Test func onlyAKeyOnADeadMachineShortensTheDelay() {
        func first(_ key: (Int) -> FinalizerChoice.ActiveKey) -> Int? {
            var choice = FinalizerChoice(delay: .seconds(60), since: at(0))
            return (0...100).first { choice.shouldActivate(key($0), at: at($0)) }
        }
        #expect(first { _ in .here } == nil)
        #expect(first { _ in .onLivingPeer } == 60)
        #expect(first { _ in .unknown } == 60)
        #expect(first { _ in .onNoLivingPeer } == 3)
        // The peer was only restarted.
        #expect(first { $0 < 2 ? .onNoLivingPeer : .onLivingPeer } == 60)
    }

    @Test(arguments: [(false, 60), (true, 12)])
    func onlyAnActionWithoutSuccessIsFollowedByALongPause(succeeds: Bool, next: Int) {
        var choice = FinalizerChoice(delay: .zero, since: at(0))
        choice.actionWasSent(at: at(0))
        if succeeds { choice.keyBecameActive(at: at(2)) }
        #expect((3...100).first { choice.shouldReadTable(at: at($0)) } == (succeeds ? 12 : 3))
        #expect((3...100).first { choice.shouldActivate(.onLivingPeer, at: at($0)) } == next)
    }
}
