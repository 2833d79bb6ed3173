// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import Testing
import Vocabulary

@testable import Guard
@testable import ReplicaFixtures
@testable import ReplicatedState

/// What leaves the p2p gate, and on which proof. The group's head is block 100, and nodeos's block 99 is irreversible.
@Suite struct ProofTests {
    private static let (own, rival) = (Name(rawValue: 1), Name(rawValue: 2))
    private let peer: GuardRig
    private let signature: Signature
    private let head: BlockID

    init() throws {
        peer = try GuardRig()
        signature = try #require(Signature(k1: [UInt8](repeating: 31, count: 65)))
        head = try #require(peer.groupState.head?.block.id)
        (peer.nodeosStatus.head, peer.nodeosStatus.irreversible) = (head, BlockID(number: 99, digest: .zero))
    }

    private func header(on previous: BlockID, slot: UInt32 = 0, by producer: Name = own) throws -> BlockHeader {
        let builder = BlockBuilder(previous: previous, timestamp: BlockTimestamp(slot: slot), producer: producer)
        return try BlockHeader(parsingPrefixOf: try builder.build())
    }

    private func signed(_ header: BlockHeader) -> NodeosHeader { NodeosHeader(header, signature: signature) }

    /// Blocks of the own producer, each on the one before.
    private func chain(_ heights: ClosedRange<UInt32>) throws -> [NodeosHeader] {
        var previous = BlockID(number: heights.lowerBound - 1, digest: .zero)
        return try heights.map { _ in
            let block = signed(try header(on: previous))
            previous = block.id
            return block
        }
    }

    private func beAmongOthers() {
        peer.value.producers = .only([Self.own])
        let keys: [Name: Set<String>] = [Self.own: ["a"], Self.rival: ["b"]]
        _ = peer.value.scheduleWasRead(
            ActiveSchedule(turns: ProducerSchedule([Self.own, Self.rival]), keys: keys), at: peer.facts.now)
    }

    private func answer(_ header: NodeosHeader?) -> [GuardRig.ProofAction] {
        peer.proofAnswered(.success(.header(header)))
        return peer.advanceProofs()
    }

    // MARK: - Blocks

    @Test func aRunOfOldBlocksNeedsOneQuestion() throws {
        let blocks = try chain(10...60)
        let ticket = peer.submit(outgoing: blocks)
        #expect(peer.advanceProofs() == [.ask(.headerAt(60))])
        #expect(answer(blocks.last) == [.judged(ticket, blocks.map { _ in .pass })])
    }

    @Test(arguments: [false, true]) func anOrphanedBlockStaysAlthoughItsHeightIsIrreversible(isKnown: Bool) throws {
        beAmongOthers()
        let kept = try chain(50...52)
        let orphaned = signed(try header(on: kept[0].id, slot: 7))
        let ticket = peer.submit(outgoing: [kept[0], orphaned, kept[2]])
        #expect(peer.advanceProofs() == [.ask(.headerAt(52))])
        #expect(answer(kept[2]) == [.ask(.headerAt(51))])
        #expect(answer(isKnown ? kept[1] : nil) == [.ask(.headerAt(50))])
        #expect(answer(kept[0]) == [.judged(ticket, [.pass, .hold, .pass])])
    }

    @Test func anotherProducersBlockProvesItsAncestorsWithoutAQuestion() throws {
        beAmongOthers()
        let blocks = try chain(101...103)
        let ticket = peer.submit(outgoing: blocks + [signed(try header(on: blocks[1].id, by: Self.rival))])
        #expect(peer.advanceProofs() == [.judged(ticket, [.pass, .pass, .hold, .pass])])
    }

    @Test func aSoleProducersUncommittedBlockStaysAlthoughNodeosHasMadeItIrreversible() throws {
        let block = signed(try header(on: head))
        peer.nodeosStatus.irreversible = block.id
        let ticket = peer.submit(outgoing: [block])
        #expect(peer.advanceProofs() == [.judged(ticket, [.hold])])
    }

    @Test func aBlockFromOutsideLeavesOnlyWithTheSignatureThatArrived() throws {
        beAmongOthers()
        let block = try header(on: head)
        for (arrived, verdict) in [(Signature.zero, P2POutgoingVerdict.hold), (signature, .pass)] {
            #expect(peer.judgeIncoming(block, signature: arrived, isFromUnlistedNode: true) == .pass)
            let ticket = peer.submit(outgoing: [signed(block)])
            #expect(peer.advanceProofs() == [.judged(ticket, [verdict])])
        }
        try peer.sign(.zero, as: signature)
        let ticket = peer.submit(outgoing: [signed(block)])
        #expect(peer.advanceProofs() == [.judged(ticket, [.hold])])
    }

    @Test func aBlockThatWasJustSignedStaysAlthoughAnotherProducerBuildsOnIt() throws {
        beAmongOthers()
        let block = try header(on: head)
        try peer.sign(.zero, as: signature)
        let ticket = peer.submit(outgoing: [signed(block), signed(try header(on: block.id, by: Self.rival))])
        #expect(peer.advanceProofs() == [.judged(ticket, [.hold, .pass])])
    }

    @Test func anUnlistedNodesFloodDoesNotMakeTheGateForgetWhatAConfiguredPeerHasSent() throws {
        beAmongOthers()
        let block = try header(on: head)
        #expect(peer.judgeIncoming(block, signature: signature, isFromUnlistedNode: false) == .pass)
        for slot in 1...UInt32(ArrivedBlocks.capacity) {
            _ = peer.judgeIncoming(try header(on: head, slot: slot), signature: .zero, isFromUnlistedNode: true)
        }
        let ticket = peer.submit(outgoing: [signed(block)])
        #expect(peer.advanceProofs() == [.judged(ticket, [.pass])])
    }

    @Test func whatARunningTestMakesIrreversibleIsNoProof() throws {
        peer.groupState.region.activity = .standby
        peer.value.productionTest.begin(
            for: Self.own, in: BlockTimestamp(slot: 200), resumeDue: peer.facts.now, above: head)
        let block = signed(try header(on: head, slot: 200))
        peer.nodeosStatus.irreversible = block.id
        let ticket = peer.submit(outgoing: [block])
        #expect(peer.advanceProofs() == [.judged(ticket, [.hold])])
        _ = peer.submit(outgoing: try chain(10...12))
        #expect(peer.advanceProofs() == [.ask(.headerAt(12))])
    }

    @Test func aRunIsJudgedAnewAfterItsAnswer() throws {
        let blocks = try chain(10...10)
        let ticket = peer.submit(outgoing: blocks)
        #expect(peer.advanceProofs() == [.ask(.headerAt(10))])
        peer.nodeosStatus.condition = .diverged(head)
        #expect(answer(blocks[0]) == [.failed(ticket, reason: leftBranch(10))])
    }

    private func leftBranch(_ height: UInt32) -> String {
        "the local nodeos may have its block \(height) from a branch that the group has left"
    }

    @Test(arguments: [false, true], [GuardedProducers.all, .only([own])])
    func afterASwitchANodeosThatSeemsBehindCannotProveItsOwnBlocks(isActive: Bool, producers: GuardedProducers) throws {
        peer.value.producers = producers
        let blocks = try chain(10...12)
        (peer.groupState.region.epoch, peer.groupState.region.activatedEpoch) = (7, 7)
        peer.groupState.region.activity = isActive ? .active : .standby
        peer.nodeosStatus.condition = .behind(by: 80)
        #expect(!peer.value.hasFinalBlocks(peer.facts))
        let ticket = peer.submit(outgoing: blocks)
        #expect(peer.advanceProofs() == [.failed(ticket, reason: leftBranch(12))])
    }

    @Test func aSupersededRegionsNodeosCannotProveTheBlocksOfAnEarlierLoss() throws {
        let west = RegionReport(name: "west", epoch: 9, activity: .active, activatedEpoch: 9, isCurrent: true)
        (peer.groupState.region.activatedEpoch, peer.groupState.region.activity) = (7, .standby)
        peer.groupState.region.superseded = .init(by: west, orphanedFrom: 100, head: head, at: 0)
        peer.nodeosStatus.condition = .well
        let ticket = peer.submit(outgoing: try chain(10...12))
        #expect(peer.advanceProofs() == [.failed(ticket, reason: leftBranch(12))])
    }

    @Test func aNodeosWithOrphanedBlocksStillServesTheLogUpToTheFork() throws {
        let blocks = try chain(94...99)
        for block in blocks { peer.value.committedIDs.insert(block.id) }
        let west = RegionReport(
            name: "west", epoch: 9, activity: .active, activatedEpoch: 9, isCurrent: true, inherited: blocks[2].id)
        (peer.groupState.region.epoch, peer.groupState.region.activity) = (2, .standby)
        peer.groupState.region.superseded = .init(by: west, orphanedFrom: 2, head: head, at: 0)
        peer.nodeosStatus.irreversible = blocks[5].id
        let ticket = peer.submit(outgoing: blocks)
        #expect(peer.advanceProofs() == [.judged(ticket, [.pass, .pass, .pass, .hold, .hold, .hold])])
        // The node that has reached the fork must ask elsewhere.
        let rest = peer.submit(outgoing: Array(blocks[3...]))
        #expect(
            peer.advanceProofs() == [.failed(rest, reason: "the local nodeos has sent block 97 of its orphaned branch")]
        )
    }

    @Test(arguments: [false, true], [false, true])
    func aNodeosThatMayRestOnOrphanedBlocksProvesNothing(isRebased: Bool, isAmongOthers: Bool) throws {
        if isAmongOthers { beAmongOthers() }
        let west = RegionReport(name: "west", epoch: 9, activity: .active, activatedEpoch: 9, isCurrent: true)
        (peer.groupState.region.activatedEpoch, peer.groupState.region.activity) = (7, .standby)
        if isRebased {
            (peer.groupState.region.activatedAt, peer.groupState.region.base) = (0, head)
        } else {
            peer.groupState.region.superseded = .init(by: west, orphanedFrom: 100, head: head, at: 0)
        }
        let orphaned = BlockID(number: isRebased ? 105 : 100, digest: .zero)
        (peer.nodeosStatus.condition, peer.nodeosStatus.head) = (.well, orphaned)
        let ticket = peer.submit(outgoing: try chain(10...12))
        #expect(peer.advanceProofs() == [.failed(ticket, reason: leftBranch(12))])
        let isShown = { peer.value.mayShow($0, madeBy: Self.own, at: BlockTimestamp(slot: .max), peer.facts) }
        #expect(!isShown(orphaned))
        #expect(!isShown(BlockID(number: 110, digest: .zero)), "a survivor's log can end below the orphaned blocks")
        peer.nodeosStatus.head = BlockID(number: 120, digest: .zero)
        let status = peer.nodeosStatus
        _ = peer.value.publicBlocks.followHead(of: status, isOfOtherProducer: true, ids: CommittedIDs())
        #expect(isShown(BlockID(number: 121, digest: .zero)))
        peer.value.nodeosEnded()
        #expect(!isShown(orphaned))
    }

    @Test func aRebaseToThePresentBaseEndsTheProofOfLaterHeads() throws {
        let base = try #require(peer.groupState.head).bytes
        let bytes = try [UInt8].block(on: head, slot: 101)
        let block = try BlockHeader(parsingPrefixOf: bytes)
        func apply(_ kind: EntryKind, _ payload: [UInt8]) throws {
            let entry = Entry(index: peer.groupState.index + 1, term: 1, kind: kind, payload: payload)
            try #require(peer.groupState.apply(entry) == .accepted)
            let applied = ReplicatedState.Action.applied(entry, .accepted, kind == .block ? BlockRef(block) : nil)
            peer.value.follow(applied, peer.facts)
            peer.noteStatus()
        }
        try apply(.block, bytes)
        #expect(peer.value.publicBlocks.isInChain(block.id))
        let epoch = peer.groupState.region.epoch
        let rebase = RegionChange(expects: epoch, epoch: epoch.next, activity: .active, isPaused: false, base: base)
        try apply(.region, rebase.encoded())
        #expect(peer.groupState.region.base == head)
        #expect(peer.value.standing(of: signed(block), peer.facts) == .barred)
    }

    @Test func aProducingNodeosIsInDoubtFromTheMomentOfARebase() {
        (peer.groupState.region.activatedAt, peer.groupState.region.base) = (0, head)
        #expect(peer.value.hasFinalBlocks(peer.facts))
        peer.nodeosStatus.head = BlockID(number: 131, digest: .zero)
        peer.nodeosStatus.irreversible = BlockID(number: 130, digest: .zero)
        #expect(!peer.value.hasFinalBlocks(peer.facts))
    }

    @Test(arguments: [false, true]) func aForcedBaseKeepsTheFinalBlocksThatItContinues(isAmongOthers: Bool) {
        if isAmongOthers { beAmongOthers() }
        peer.value.recentBlocks.insert(head)
        let rival = BlockID(number: 100, digest: .zero)
        #expect(peer.value.keepsFinalBlocks(upTo: 99, atBase: head))
        #expect(peer.value.keepsFinalBlocks(upTo: 101, atBase: head) == isAmongOthers)
        #expect(peer.value.keepsFinalBlocks(upTo: 99, atBase: rival) == isAmongOthers)
        #expect(peer.value.keepsFinalBlocks(afterSnapshotOf: peer.groupState))
        peer.groupState.region.epoch = 2
        #expect(peer.value.keepsFinalBlocks(afterSnapshotOf: peer.groupState) == isAmongOthers)
    }

    @Test(arguments: [false, true]) func aLaterActivationAtTheLastBlockEndsTheLoss(isAtLastBlock: Bool) throws {
        let block = try header(on: BlockID(number: 49, digest: .zero))
        let last = try #require(peer.groupState.head?.block.id)
        for id in [block.id, last] { peer.value.committedIDs.insert(id) }
        (peer.groupState.region.epoch, peer.groupState.region.activity) = (2, .standby)
        func west(_ epoch: Epoch, from base: BlockID) -> RegionReport {
            RegionReport(
                name: "west", epoch: epoch, activity: .active, activatedEpoch: epoch, isCurrent: true, inherited: base)
        }
        let first = west(9, from: BlockID(number: 40, digest: .zero))
        peer.groupState.region.superseded = .init(by: first, orphanedFrom: 1, head: last, at: 0)
        peer.facts.replica.regions = RegionWatch(others: ["west"])
        let second = west(20, from: isAtLastBlock ? last : BlockID(number: last.blockNumber, digest: .sha256([7])))
        peer.facts.replica.regions.hear(second, from: PeerID(1), at: peer.facts.now)
        let verdict = peer.judgeIncoming(block, signature: signature, isFromUnlistedNode: false)
        #expect(verdict == (isAtLastBlock ? .pass : .drop(.orphaned)))
    }

    @Test func aTakeOverFromAboveTheHeadBarsNoBlockThatTheChainMayHave() throws {
        let block = try header(on: BlockID(number: 49, digest: .zero))
        peer.value.committedIDs.insert(block.id)
        (peer.groupState.region.epoch, peer.groupState.region.activity) = (2, .standby)
        func verdict(afterForkAt height: UInt32) -> P2PIncomingVerdict {
            let north = RegionReport(
                name: "north", epoch: 9, activity: .active, activatedEpoch: 9, isCurrent: true,
                inherited: BlockID(number: height, digest: .zero))
            peer.groupState.region.superseded = .init(by: north, orphanedFrom: 1, head: head, at: 0)
            return peer.judgeIncoming(block, signature: signature, isFromUnlistedNode: false)
        }
        #expect(verdict(afterForkAt: 40) == .drop(.orphaned))
        #expect(verdict(afterForkAt: 140) == .pass)
        #expect(
            peer.value.standing(of: signed(block), peer.facts) == .doubtful, "a relay may have kept an orphaned block")
        let successors = try header(on: block.previous, slot: 7)
        #expect(peer.judgeIncoming(successors, signature: signature, isFromUnlistedNode: false) == .pass)
        #expect(peer.value.standing(of: signed(successors), peer.facts) == .proved)
        #expect([block.id, head].map { peer.value.mayGetOrphanedBlocks(above: $0, peer.facts) } == [true, false])
    }

    @Test(arguments: [false, true], [GuardedProducers.all, .only([own])])
    func anOrphanedBlockThatComesBackAfterTheNextBaseProvesNothing(isActive: Bool, producers: GuardedProducers) throws {
        peer.value.producers = producers
        let orphaned = try header(on: BlockID(number: 49, digest: .zero))
        (peer.groupState.region.epoch, peer.groupState.region.activatedEpoch) = (8, 7)
        peer.groupState.region.activity = isActive ? .active : .standby
        peer.nodeosStatus.condition = .behind(by: 50)
        #expect(peer.judgeIncoming(orphaned, signature: signature, isFromUnlistedNode: false) == .pass)
        #expect(peer.value.standing(of: signed(orphaned), peer.facts) == .doubtful)
        #expect(!peer.value.mayShow(orphaned.id, madeBy: Self.own, at: BlockTimestamp(slot: .max), peer.facts))
    }

    @Test func aLoggedBlockBelowTheBaseDoesNotBarTheChainsBlock() throws {
        let block = signed(try header(on: BlockID(number: 49, digest: .zero)))
        peer.value.committedIDs.insert(BlockID(number: 50, digest: .zero))
        let before = peer.submit(outgoing: [block])
        #expect(peer.advanceProofs() == [.judged(before, [.hold])])
        (peer.groupState.region.activatedEpoch, peer.groupState.region.base) = (7, head)
        peer.nodeosStatus.condition = .well
        let ticket = peer.submit(outgoing: [block])
        #expect(peer.advanceProofs() == [.ask(.headerAt(50))])
        #expect(answer(block) == [.judged(ticket, [.pass])])
    }

    @Test func aNodeosWithAnUncommittedHeadStillServesOldBlocks() throws {
        let blocks = try chain(10...12)
        peer.nodeosStatus.condition = .diverged(try header(on: head).id)
        peer.nodeosStatus.irreversible = head
        let ticket = peer.submit(outgoing: blocks)
        #expect(peer.advanceProofs() == [.ask(.headerAt(12))])
        #expect(answer(blocks.last) == [.judged(ticket, [.pass, .pass, .pass])])
    }

    @Test func aSilentNodeosIsAskedAgainAndAtLastTheLinkEnds() throws {
        let ticket = peer.submit(outgoing: try chain(10...10))
        #expect(peer.advanceProofs() == [.ask(.headerAt(10))])
        peer.proofAnswered(.failure(.late("no answer")))
        #expect(peer.advanceProofs() == [])
        #expect(peer.value.proofs.nextWake == peer.facts.now + ProofQueue.pauseAfterFailure)
        peer.facts.now = peer.facts.now + ProofQueue.runWait
        #expect(peer.advanceProofs() == [.ask(.headerAt(10))])
        peer.proofAnswered(.failure(.late("no answer")))
        #expect(peer.advanceProofs() == [.failed(ticket, reason: "the local nodeos does not confirm its block 10")])
    }

    @Test func unlistedNodesCannotMakeThePeerAskNodeosWithoutPause() throws {
        let blocks = try chain(10...10)
        for _ in 0..<200 { _ = peer.submit(outgoing: blocks) }
        var (questions, actions) = (0, peer.advanceProofs())
        while actions.contains(.ask(.headerAt(10))) { (questions, actions) = (questions + 1, answer(blocks[0])) }
        #expect(questions == 51)
        #expect(peer.value.proofs.nextWake == peer.facts.now + ProofQueue.runPace)
    }

    @Test func aLongRunIsFollowedByALongerPause() throws {
        let blocks = try chain(10...60).flatMap { repeatElement($0, count: 200) }
        for _ in 0..<2 { _ = peer.submit(outgoing: blocks) }
        #expect(peer.advanceProofs() == [.ask(.headerAt(60))])
        peer.proofAnswered(.success(.header(blocks.last)))
        #expect(peer.advanceProofs() == [])
        let pause = ProofQueue.blockPace * blocks.count - ProofQueue.runBurst
        #expect(peer.value.proofs.nextWake == peer.facts.now + pause)
    }

    // MARK: - Votes and notices

    @Test func aVoteForASignedBlockWaitsForItsCommit() throws {
        let block = try header(on: head)
        try peer.sign(block.id.checksum, as: .zero)
        let ticket = peer.submit(naming: block.id)
        #expect(peer.advanceProofs() == [])
        peer.value.committedIDs.insert(block.id)
        peer.groupState = try Replica.active(at: .block(on: head, slot: 0)).state
        #expect(peer.advanceProofs() == [.named(ticket, mayLeave: true)])
    }

    @Test func aVoteForABlockThatWasJustSignedStaysAlthoughAnotherProducerBuildsOnIt() throws {
        beAmongOthers()
        let block = try header(on: head)
        let child = try header(on: block.id, by: Self.rival)
        try peer.sign(block.id.checksum, as: .zero)
        peer.noteStatus()
        #expect(peer.judgeIncoming(child, signature: nil, isFromUnlistedNode: true) == .pass)
        (peer.nodeosStatus.head, peer.nodeosStatus.headProducer) = (child.id, Self.rival)
        peer.noteStatus()
        #expect(peer.value.publicBlocks.isInChain(block.id))
        #expect(peer.value.standing(ofNamed: block.id, peer.facts) == .barred)
    }

    /// Spring votes for a block just before it can report its header.
    @Test func theHeaderForAVoteIsAskedForAgainWhenNodeosHasChanged() throws {
        beAmongOthers()
        let block = try header(on: head, by: Self.rival)
        let ticket = peer.submit(naming: block.id)
        #expect(peer.advanceProofs() == [.ask(.header(block.id))])
        #expect(answer(nil) == [])
        peer.noteStatus()
        #expect(peer.advanceProofs() == [.ask(.header(block.id))])
        #expect(answer(signed(block)) == [.named(ticket, mayLeave: true)])
    }

    /// The peer has restarted since it signed the block, and an unlisted node has predicted the header.
    @Test(arguments: [nil, Signature.zero]) func aVoteForAnOrphanedBlockNeverLeaves(arrived: Signature?) throws {
        beAmongOthers()
        let block = try header(on: BlockID(number: 50, digest: .zero))
        if let arrived { #expect(peer.judgeIncoming(block, signature: arrived, isFromUnlistedNode: true) == .pass) }
        let ticket = peer.submit(naming: block.id)
        #expect(peer.advanceProofs() == [.ask(.header(block.id))])
        #expect(answer(signed(block)) == [])
        peer.facts.now = try #require(peer.value.proofs.nextWake)
        #expect(peer.advanceProofs() == [.named(ticket, mayLeave: false)])
    }

    @Test func aVoteForAnotherProducersBlockLeavesEvenIfTheGateHasForgottenIt() throws {
        beAmongOthers()
        let (remembered, forgotten) = (
            try header(on: head, by: Self.rival), try header(on: head, slot: 1, by: Self.rival)
        )
        #expect(peer.judgeIncoming(remembered, signature: nil, isFromUnlistedNode: true) == .pass)
        let tickets = [remembered, forgotten].map { peer.submit(naming: $0.id) }
        #expect(peer.advanceProofs() == [.named(tickets[0], mayLeave: true), .ask(.header(forgotten.id))])
        #expect(answer(signed(forgotten)) == [.named(tickets[1], mayLeave: true)])
    }

    // MARK: - Evidence

    @Test(arguments: [false, true]) func onlyTheSignatureShowsThatNodeosHeadWasMadeElsewhere(isGenuine: Bool) throws {
        let block = try header(on: head)
        peer.listenForSurvivor()
        peer.noteStatus()
        #expect(peer.judgeIncoming(block, signature: isGenuine ? signature : .zero, isFromUnlistedNode: true) == .pass)
        peer.nodeosStatus.head = block.id
        peer.noteStatus()
        let wasMadeElsewhere = peer.value.isMadeElsewhere(block.id, peer.facts)
        #expect(peer.advanceProofs() == [.ask(.header(block.id))])
        #expect(answer(signed(block)) == [])
        #expect([wasMadeElsewhere, peer.value.isMadeElsewhere(block.id, peer.facts)] == [false, isGenuine])
    }

    /// The height proves nothing here, because nodeos may have made one uncommitted block itself.
    @Test(arguments: [false, true]) func aSingleBlockFromOutsideShowsASurvivor(isGenuine: Bool) throws {
        let block = try header(on: head)
        peer.listenForSurvivor()
        peer.noteStatus()
        _ = peer.judgeIncoming(block, signature: isGenuine ? signature : .zero, isFromUnlistedNode: true)
        (peer.nodeosStatus.head, peer.nodeosStatus.headProducer) = (block.id, Self.own)
        peer.noteStatus()
        _ = peer.advanceProofs() + answer(signed(block))
        #expect(peer.value.holdsSurvivorsBlock(peer.facts) == isGenuine)
    }

    @Test func predictedHeadersMakeNoUncommittedParentPublic() throws {
        beAmongOthers()
        peer.noteStatus()
        let first = try header(on: head)
        let second = try header(on: first.id)
        for block in [first, second] {
            #expect(peer.judgeIncoming(block, signature: .zero, isFromUnlistedNode: true) == .pass)
        }
        (peer.nodeosStatus.head, peer.nodeosStatus.headProducer) = (second.id, Self.own)
        peer.noteStatus()
        #expect(peer.advanceProofs() == [.ask(.header(second.id))])
        #expect(answer(signed(second)) == [])
        #expect(!peer.value.publicBlocks.isInChain(first.id))
        #expect(peer.value.findBlockSignedElsewhere(peer.facts) == nil)
    }

    /// The group has committed its own block 100 on its return, and a plain nodeos had made another.
    @Test func aPublicRivalOfACommittedBlockLeavesOnlyAStandby() throws {
        let rival = try header(on: BlockID(number: 99, digest: .zero), slot: 7)
        peer.groupState.region.activity = .standby
        #expect(peer.judgeIncoming(rival, signature: signature, isFromUnlistedNode: false) == .pass)
        #expect(peer.value.standing(of: signed(rival), peer.facts) == .proved)
        peer.groupState.region.activity = .active
        #expect(peer.value.standing(of: signed(rival), peer.facts) == .barred)
    }

    @Test func aRegionThatHasHandedOverTakesTheOtherOnesBlocks() throws {
        let next = try header(on: head)
        #expect(peer.judgeIncoming(next, signature: signature, isFromUnlistedNode: false) != .pass)
        peer.groupState.region.activity = .activating
        #expect(peer.judgeIncoming(next, signature: signature, isFromUnlistedNode: false) == .pass)
    }

    // MARK: - Reads

    @Test func aLeaderServesBlocksOnlyWhileItHasSignedNoFurtherOne() throws {
        peer.becomeLeader()
        #expect(peer.value.beginChainRead(of: .blocks, peer.facts) == nil, "an earlier process may have signed a block")
        peer.value.signer.confirmedPaused()
        let read = try #require(peer.value.beginChainRead(of: .blocks, peer.facts))
        #expect(peer.value.mayAnswer(read, peer.facts) && peer.value.beginChainRead(of: .state, peer.facts) == nil)
        try peer.sign(try header(on: head).id.checksum, as: signature)
        #expect(!peer.value.mayAnswer(read, peer.facts) && peer.value.beginChainRead(of: .blocks, peer.facts) == nil)
    }
}
