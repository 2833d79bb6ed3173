// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import ChainFiles
import CommandKit
import Operations
import Testing
import Vocabulary

@testable import Checks
@testable import Restore
@testable import Setup

/// The block of that height on the chain, or on a branch that leaves it after block 500.
private func block(_ number: UInt32, orphaned: Bool = false) -> BlockID {
    BlockID(number: number, digest: .sha256([orphaned && number > 500 ? 1 : 0]))
}

private func peer(_ id: Int, distance: Int = 1) -> RestoreFacts.Peer {
    .init(target: PeerTarget(region: "east", id: id, api: nil, origin: .file), name: "peer \(id)", distance: distance)
}

/// Each block is one minute later than the one before it.
private func time(of number: UInt32) -> UTCInstant { UTCInstant(unixMilliseconds: Int64(number) * 60_000) }

private func offer(_ number: UInt32, orphaned: Bool = false, at holder: RestoreFacts.Peer = peer(2))
    -> RestoreFacts.Offer
{
    .init(place: .peer(holder), block: block(number, orphaned: orphaned), time: time(of: number), bytes: 1, format: 6)
}

private func log(_ range: ClosedRange<UInt32>, orphaned: Bool = false) -> RestoreFacts.Log {
    .blocks(
        .init(first: range.lowerBound, last: block(range.upperBound, orphaned: orphaned)) {
            range.contains($0) ? block($0, orphaned: orphaned) : nil
        })
}

private let follower = RestoreFacts.Maker(peer: peer(2))
private let leader = RestoreFacts.Maker(peer: peer(1), isProducer: true)

/// A sole producer at block 1000, with a nodeos that has lost its power at block 900.
/// - Parameter inNodeos: the blocks of the other nodeos; nil if none runs.
private func facts(inNodeos: ClosedRange<UInt32>? = 1...1000, inLogs: ClosedRange<UInt32> = 800...1000) -> RestoreFacts
{
    RestoreFacts(
        nodeos: .ended(.dirty), chainHeight: 1000, blockLog: log(1...900),
        makers: inNodeos == nil ? [] : [leader, follower],
        now: time(of: 1000)
    ) { number in
        [(inNodeos, true), (inLogs, false)].filter { $0.0?.contains(number) == true }.map {
            .init(id: block(number), isFromNodeos: $0.1)
        }
    }
}

private func plan(_ facts: RestoreFacts, _ consent: RestorePlan.Consent = .init()) throws -> RestorePlan {
    try #require(try RestorePlan.decide(facts, consent))
}

private func refusal(_ facts: RestoreFacts, _ consent: RestorePlan.Consent = .init()) -> RestoreRefusal? {
    do {
        _ = try RestorePlan.decide(facts, consent)
        return nil
    } catch {
        return error
    }
}

extension RestoreRefusal {
    fileprivate var objections: [SnapshotObjection]? {
        if case .noSnapshot(let objections, _) = self { Array(objections.values) } else { nil }
    }

    fileprivate var lastCopy: Blocks? { if case .onlyCopy(let blocks, _) = self { blocks } else { nil } }
}

@Suite struct RestorePlanTests {
    @Test func aProducingNodeosIsRefusedAndAHealthyOneIsLeftAlone() throws {
        var facts = facts()
        facts.nodeos = .producing
        #expect(refusal(facts, .init(isForced: true, allowsLeader: true, replacesBlockLog: true)) == .producing)
        facts.nodeos = .healthy
        #expect(try RestorePlan.decide(facts, .init()) == nil && refusal(facts, .init(isForced: true)) == nil)
        facts.risk = "finality would stop"
        #expect(refusal(facts, .init(isForced: true)) == .neededByGroup(risk: "finality would stop"))
        facts.nodeos = .writingSnapshot
        #expect(refusal(facts) == .writingSnapshot)
        (facts.nodeos, facts.risk, facts.hasLastBlocks) = (.healthy, nil, true)
        #expect(refusal(facts, .init(isForced: true)) == .hasLastBlocks)
    }

    @Test func theBranchThatFinalityHasChosenIsNeverDiscarded() {
        var facts = facts()
        let final = FinalBranch(
            regions: ["east"], rivals: ["west"], isAbandoned: true, progress: .irreversible)
        facts.abandonedFinalBranch = final
        for nodeos in [RestoreFacts.Nodeos.ended(.dirty), .faulty("diverged"), .healthy] {
            facts.nodeos = nodeos
            let refused = refusal(facts, .init(isForced: true, replacesBlockLog: true))
            #expect(refused == .finalBranch(final, isDirty: nodeos == .ended(.dirty)))
            #expect(
                refused?.error.kind == .refused && refused?.error.reason.contains("--region east --own-branch") == true)
        }
    }

    @Test func aSnapshotThatKeepsTheBlockLogComesBeforeANewerOne() throws {
        var facts = facts()
        facts.offers = [offer(950), offer(300), offer(600), offer(600, at: peer(3, distance: 0))]
        #expect(try plan(facts).source == .existing(facts.offers[3]) && plan(facts).blockLog == .kept)
        facts.history = [log(1...400), .empty]
        #expect(try plan(facts).source == .existing(offer(300)) && plan(facts).history == .kept)
        (facts.blockLog, facts.history) = (.empty, [])
        #expect(try plan(facts).source == .existing(offer(950)) && plan(facts).blockLog == .absent)
        facts.now = time(of: 10_000)
        #expect(try plan(facts).source == .new(follower))
    }

    @Test func thePlanSaysWhyALogCannotBeKept() throws {
        var facts = facts()
        facts.history = [log(1...900)]
        #expect(try plan(facts).source == .new(follower))
        #expect(
            try plan(facts).fateLines.count { $0.contains("cannot be kept") && $0.contains("blocks 1 to 900") } == 2)
        facts.offers = [offer(950)]
        #expect(try plan(facts).fateLines.count { $0.contains("without the snapshot's block 950") } == 2)
    }

    @Test func theLeaderMakesASnapshotOnlyOnTheOperatorsWord() throws {
        var facts = facts()
        let standby = RestoreFacts.Maker(peer: peer(4, distance: 2))
        facts.makers = [leader, .init(peer: peer(2), risk: "finality would stop"), standby]
        #expect(try plan(facts, .init(allowsLeader: true)).source == .new(standby))
        facts.makers = [leader]
        #expect(try refusal(facts) == .noSnapshot([:], .onlyLeader(cost: #require(RestorePlan.cost(of: leader)))))
        let allowed = try plan(facts, .init(allowsLeader: true))
        #expect(allowed.source == .new(leader) && allowed.warnings.joined().contains("makes no blocks"))
    }

    @Test func orphanedBlocksComeBackNeitherFromASnapshotNorFromTheBlockLog() throws {
        var facts = facts()
        facts.blockLog = log(1...900, orphaned: true)
        facts.offers = [offer(600, orphaned: true), offer(400)]
        facts.offers[0].isFinal = true
        #expect(try plan(facts).source == .existing(offer(400)))
        #expect(try plan(facts).blockLog == .replaced(because: "its block 900 is not on the chain"))
        (facts.offers, facts.makers) = ([facts.offers[0]], [])
        #expect(refusal(facts)?.objections == [.offTheChain])
    }

    @Test func aSupersededRegionVerifiesNoSnapshot() {
        var facts = facts(inNodeos: nil)
        (facts.blockLog, facts.offers) = (log(1...900, orphaned: true), [offer(600, orphaned: true)])
        facts.testimonies = { [.init(id: block($0, orphaned: true), isFromNodeos: true, isAuthority: false)] }
        #expect(refusal(facts)?.objections == [.unverified])
    }

    @Test func afterAllHaveLostPowerTheBlockLogProvesAnOldSnapshot() throws {
        var facts = facts(inNodeos: nil)
        facts.offers = [offer(100)]
        #expect(try plan(facts).blockLog == .kept && plan(facts).warnings.isEmpty)
        facts.blockLog = log(1...700)
        #expect(refusal(facts)?.objections == [.unverified])
        (facts.isAmongOthers, facts.offers[0].isFinal) = (true, true)
        #expect(try plan(facts).blockLog == .kept)
    }

    @Test func theOnlyCopyOfCommittedBlocksIsNotReplaced() throws {
        var alone = facts(inNodeos: nil)
        alone.offers = [offer(100)]
        #expect(refusal(alone, .init(replacesBlockLog: true))?.lastCopy == .needed(101))
        var oldest = facts(inNodeos: 950...1000)
        #expect(refusal(oldest)?.lastCopy == .history(from: 2))
        #expect(refusal(oldest, .init(replacesBlockLog: true)) == nil)
        oldest.blockLog = .damaged("it is torn")
        #expect(refusal(oldest)?.lastCopy == .unknown)
        oldest.isAmongOthers = true
        #expect(refusal(oldest) == nil)
    }

    @Test func aSnapshotIsPassedOverIfNobodyHasTheBlocksAfterItOrItsFormatIsTooNew() throws {
        var facts = facts(inNodeos: 1...100)
        (facts.blockLog, facts.offers) = (.empty, [offer(100)])
        #expect(try plan(facts).source == .new(follower))
        facts.offers = [offer(900)]
        facts.newestFormat = 5
        #expect(try plan(facts).source == .new(follower))
    }

    @Test func aLongerOrphanedBranchIsComparedAtTheChainsHeight() throws {
        var facts = facts(inNodeos: 1...508, inLogs: 501...510)
        (facts.chainHeight, facts.irreversibleHeight, facts.hasTraces) = (510, 508, true)
        (facts.blockLog, facts.history, facts.offers) = (log(1...600, orphaned: true), [log(1...600)], [offer(400)])
        let orphaned = try plan(facts)
        #expect(orphaned.blockLog == .replaced(because: "its block 510 is not on the chain"))
        #expect(orphaned.history != .kept && orphaned.traces == orphaned.history)
        facts.blockLog = log(1...505)
        #expect(try [plan(facts).blockLog, plan(facts).history, plan(facts).traces] == [.kept, .kept, .kept])
    }

    @Test func aBranchIsNotOrphanedWhileNoRegionIsActive() throws {
        var facts = facts()
        (facts.blockLog, facts.isBranchUndecided) = (log(1...900, orphaned: true), true)
        #expect(refusal(facts) == .branchUndecided && refusal(facts, .init(isForced: true)) == nil)
        facts.blockLog = log(1...400)
        #expect(refusal(facts) == nil)
    }

    @Test func blocksThatNobodyKnowsDoNotFitWhereTheRegionHasOrphanedOnes() throws {
        var facts = facts(inNodeos: 1...500, inLogs: 400...500)
        (facts.chainHeight, facts.blockLog, facts.offers) = (500, log(1...600, orphaned: true), [offer(400)])
        #expect(try plan(facts).blockLog == .kept)
        facts.orphanedHeights = OrphanedHeights(ranges: [501...601])
        #expect(try plan(facts).blockLog == .replaced(because: "its blocks after 500 may be orphaned"))
    }

    @Test func aRegionWithoutALossTrustsItsOwnSnapshotsOnlyIfNobodyElseAnswers() throws {
        var facts = facts(inNodeos: nil)
        (facts.testimonies, facts.chainHeight, facts.offers) = ({ _ in [] }, 0, [offer(600)])
        #expect(refusal(facts)?.objections == [.unverified])
        facts.isAlone = true
        #expect(try plan(facts).blockLog == .kept)
        facts.offers = [offer(600, orphaned: true)]
        facts.offers[0].isFinal = true
        #expect(refusal(facts)?.objections == [.notInBlockLog])
        (facts.offers, facts.orphanedHeights) = ([offer(600)], OrphanedHeights(nil))
        #expect(refusal(facts)?.objections == [.unverified])
    }

    @Test func onlyARecordWithBlocksMakesHeightsSuspect() {
        let superseded = LossDocument.Superseded(by: "west", epoch: 3, head: BlockReference(blockNum: 600, blockID: ""))
        var record = LossRecordDocument(superseded: superseded, blockCount: 0, decided: true, saved: true)
        #expect(OrphanedHeights([record]).ranges.isEmpty)
        record.blockCount = 100
        #expect(OrphanedHeights([record]).ranges == [0...600])
        record.fork = BlockReference(blockNum: 500, blockID: "")
        #expect(OrphanedHeights([record]).ranges == [501...600] && OrphanedHeights(nil).contains(7))
    }

    @Test func aLogThatNeededConsentOrMayBeTheOnlyCopyIsNotOfferedForDeletion() throws {
        var facts = facts()
        #expect(try !plan(facts).retainsLog && plan(facts, .init(replacesBlockLog: true)).retainsLog)
        facts.testimonies = { _ in [] }
        #expect(refusal(facts)?.lastCopy == .history(from: 2))
        facts.isAmongOthers = true
        #expect(try !plan(facts).retainsLog)
        let report = ReinitReport(
            outcome: .done, lines: [], movedAside: ["/state/r", "/blocks/r"], retained: ["/blocks/r"])
        #expect(report.text.hasSuffix("rm -r /state/r\n") && report.text.hasPrefix("Keep /blocks/r"))
    }

    @Test func aNearSnapshotAndAnEarlierCopyComeFirstAndARefusedOneLast() throws {
        var facts = facts()
        facts.offers = [offer(899, at: peer(4, distance: 2)), offer(898, at: peer(3, distance: 0)), offer(880)]
        #expect(try plan(facts).source == .existing(facts.offers[1]))
        facts.offers[2].copiedBytes = 1
        #expect(try plan(facts).source == .existing(facts.offers[2]))
        facts.offers[2].wasRefused = true
        #expect(try plan(facts).source == .existing(facts.offers[1]))
    }

    @Test func theRefusalNamesWhyRunningNodeosCannotMakeASnapshot() {
        var facts = facts(inNodeos: nil)
        facts.obstacles = ["production is paused", "production is paused"]
        #expect(refusal(facts) == .noSnapshot([:], .obstacles(["production is paused"])))
    }

    @Test func theAutomaticRestoreYieldsToAnOperatorWhoHasBegunMeanwhile() throws {
        let automatic: RestorePlan.Consent = .init(isAutomatic: true)
        var facts: RestoreFacts = facts()
        facts.offers = [offer(880)]
        #expect(try plan(facts, automatic).blockLog == .kept)
        for nodeos in [RestoreFacts.Nodeos.faulty("it replays"), .ended(.inUse), .ended(.clean)] {
            var changed: RestoreFacts = facts
            changed.nodeos = nodeos
            #expect(refusal(changed, automatic) == .operatorIsAtWork)
            #expect(refusal(changed) == nil)
        }
        facts.isInMaintenance = true
        #expect(refusal(facts, automatic) == .operatorIsAtWork)
        #expect(refusal(facts) == nil)
    }

    @Test(arguments: [false, true])
    func theAutomaticRestoreKeepsTheOnlyLogWithTheOldestBlocks(isAmongOthers: Bool) throws {
        let automatic: RestorePlan.Consent = .init(isAutomatic: true)
        var (only, copied): (RestoreFacts, RestoreFacts) = (facts(inNodeos: 700...1000), facts())
        (only.isAmongOthers, copied.isAmongOthers) = (isAmongOthers, isAmongOthers)
        #expect(refusal(only, automatic)?.error.cause == .onlyBlockLog)
        #expect(try plan(copied, automatic).blockLog != .kept)
    }

    @Test func theLogOfANodeosThatHasOnlyBegunAChainIsMovedAsideWithoutConsent() throws {
        var facts = facts(inNodeos: 700...1000)
        facts.blockLog = log(1...1)
        #expect(try plan(facts).blockLog != .kept)
        facts.blockLog = log(1...2)
        #expect(refusal(facts)?.lastCopy == .history(from: 2))
    }
}

@Suite struct ConfirmedPlanTests {
    @Test func aRestoreThatReplacesMoreThanTheConfirmedPlanIsRefused() throws {
        var confirmed: RestorePlan = try plan(facts())
        confirmed.blockLog = .kept
        var later: RestorePlan = confirmed
        try later.requireConsent(toLose: confirmed.losses)
        later.blockLog = .replaced(because: "it is damaged")
        #expect(throws: CommandError.self) { try later.requireConsent(toLose: confirmed.losses) }
        try confirmed.requireConsent(toLose: later.losses)
        (later.blockLog, later.state) = (.kept, .deleted)
        #expect(throws: CommandError.self) { try later.requireConsent(toLose: confirmed.losses) }
        try later.requireConsent(toLose: nil)
    }
}
