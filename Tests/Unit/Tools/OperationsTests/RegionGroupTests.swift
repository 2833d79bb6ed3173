// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import CommandKit
import Foundation
import NIOCore
import SwitchEngine
import Testing
import Vocabulary

@testable import Checks
@testable import Operations
@testable import StatusFixtures

private func look(_ reports: [StatusReply]) -> RegionStatus { RegionStatus(name: "east", reports: reports) }

@Suite struct RegionGroupTests {
    // MARK: - Finding the leader

    @Test func onlyALeaderWithALeaseSpeaksForItsRegion() {
        let deposed = PeerFixture.leader(1) {
            $0.term = 6
            $0.epoch = 99
        }
        let west = look([deposed.report, PeerFixture.leader(2).report, PeerFixture.follower(3).report])
        #expect(west.leaseHolder?.status.peer.id == 2, "the later term counts")
        let waiting = PeerFixture.leader(2) {
            $0.can = false
            $0.lease = false
        }
        let none = look([waiting.report, missing(3)])
        #expect(none.leaseHolder == nil)
        #expect(none.trouble == "peer 2 leads and holds no lease")
        #expect(look([missing(1), missing(2)]).trouble == "no peer gives a status: connection refused")
        #expect(look([PeerFixture.follower(1).report]).trouble == "no peer that answers leads")
    }

    /// Waiting for the silent peer would take 30 seconds.
    @Test func aSilentPeerIsNotWaitedForWhenAQuorumAnswers() async throws {
        let net = Loopback()
        let ports = [
            try await net.listen(writing: "", thenClose: false),
            try await net.serve { _, _ in PeerFixture.leader(2).status.json() },
            try await net.serve { _, _ in PeerFixture.follower(3).status.json() },
        ]
        let client = net.client(.directory(try directory("east", ports)), timeout: .seconds(30))
        let targets = try directory("east", ports).targets
        let region = RegionView(
            checking: RegionStatus(
                name: "east",
                reports: targets.map { StatusReply(target: $0, outcome: .failure(.refused)) }, quorumInFile: 2))
        let group = RegionGroup(region, client, .init(statusMS: 30_000))
        let started = ContinuousClock.now
        let found = await withCheckedContinuation { continuation in
            Thread.detachNewThread { continuation.resume(returning: group.status()) }
        }
        #expect(found.leaseHolder?.target.id == 2)
        #expect(found.statuses.count == 2)
        #expect(ContinuousClock.now - started < .seconds(20))
        #expect(found.blockSources.map(\.id) == [3, 2], "the leader is asked last")
    }

    /// A leader and a quorum are enough, unless the switch waits for nodeos and a witness has answered first.
    @Test func morePeersArePolledUntilEnoughNodeosHaveAnswered() async throws {
        let loop = Loopback().loop
        func round(needed: Int, _ reports: [StatusReply]) -> [Bool] {
            let promise = loop.makePromise(of: RegionStatus.self)
            let round = RegionGroup.Round(promise, expected: 3) { $0.showsNodeos(needed) }
            defer { promise.fail(CancellationError()) }
            return reports.map { report in
                round.take(report)
                return round.isOver
            }
        }
        let leader = PeerFixture.leader(1) { $0.nodeos = nodeos(1034, "aa") }.report
        let witness = PeerFixture.follower(2).report
        let third = PeerFixture(id: 3, leader: 1, nodeos: nodeos(1034, "aa")).report
        #expect(round(needed: 1, [leader, witness]) == [false, true])
        #expect(round(needed: 2, [leader, witness, third]) == [false, false, true])
        #expect(round(needed: 2, [leader, witness, missing(3)]) == [false, false, true], "all have answered")
        #expect(round(needed: 2, [leader, third]) == [false, true])
        #expect(round(needed: 2, [PeerFixture.leader(1).report, witness]) == [false, true], "there is no nodeos")
    }

    // MARK: - The chain

    private func nodeos(_ head: UInt32, _ id: String, condition: NodeosCondition = "well") -> StatusDocument.Nodeos {
        var nodeos = StatusDocument.Nodeos(http: "", reachable: true, condition: condition)
        nodeos.head = BlockReference(blockNum: head, blockID: id)
        return nodeos
    }

    /// The first peer leads.
    private func chain(
        _ nodeos: [StatusDocument.Nodeos?], last: BlockReference?, height: UInt32? = nil, needed: Int = 2
    )
        -> Chain
    {
        let reports = nodeos.enumerated().map { index, nodeos in
            PeerFixture(
                id: index + 1, region: "west", role: index == 0 ? .leader : .follower, lease: index == 0, nodeos: nodeos
            ).report
        }
        return Chain(look(reports), needed: needed, last: last, height: height)
    }

    @Test func aQuorumOfNodeosHoldsTheLastBlockByItsID() {
        let last = BlockReference(blockNum: 1034, blockID: "aa")
        #expect(chain([nil, nil, nil], last: last) == .none)
        #expect(
            chain([nodeos(1034, "aa"), nodeos(1034, "aa"), nodeos(9, "bb")], last: last)
                == .nodeos(behind: 0, holders: 2, of: last, needed: 2))
        #expect(
            chain([nodeos(1034, "aa"), nodeos(1034, "bb"), nodeos(1030, "cc")], last: last)
                == .nodeos(behind: 0, holders: 1, of: last, needed: 2), "the same height is not the same block")
        #expect(
            chain([nodeos(1034, "aa"), nodeos(1020, "cc"), nodeos(1010, "dd")], last: nil, height: 1034)
                == .nodeos(behind: 14, holders: 0, of: nil, needed: 2), "the second highest nodeos counts")
        #expect(
            chain([nodeos(1034, "aa"), nodeos(1034, "aa", condition: "diverged"), nil], last: last) == .unknown,
            "too few that can be believed")
    }

    @Test func aSwitchWaitsForTheLeadersNodeos() {
        let last = BlockReference(blockNum: 1034, blockID: "aa")
        let others = [nodeos(1034, "aa"), nodeos(1034, "aa")]
        #expect(
            chain([nodeos(1020, "cc")] + others, last: last) == .nodeos(behind: 14, holders: 0, of: last, needed: 2))
        #expect(chain([nil] + others, last: last) == .unknown)
        #expect(chain([nodeos(1034, "aa"), nil, nil], last: last, needed: 1).holds(last))
    }

    @Test func aNodeosCanContinueFromTheParentOrFromAHeadThatItsPeerDoesNotShow() {
        let last = BlockReference(blockNum: 1034, blockID: "aa")
        #expect(chain([nodeos(1033, "bb"), nodeos(1034, "")], last: last).holds(last))
        #expect(!chain([nodeos(1032, "bb"), nodeos(1034, "")], last: last).holds(last))
    }

    // MARK: - Blocks

    /// 8 MiB, which in hex is far above what any other answer may have.
    @Test func theLargestBlockIsRead() async throws {
        let net = Loopback()
        let bytes = [UInt8](repeating: 0, count: 8 << 20)
        let document = BlockDocument(blockNum: 7, blockID: String(repeating: "0", count: 64), block: HexBytes(bytes))
        let answer = document.json()
        let ports = [try await net.serve { _, _ in answer }]
        let client = net.client(.directory(try directory("east", ports)), timeout: .seconds(60))
        let reports = try directory("east", ports).targets.map { StatusReply(target: $0, outcome: .failure(.refused)) }
        let group = RegionGroup(
            RegionView(checking: RegionStatus(name: "east", reports: reports, quorumInFile: 1)), client, .init())
        let found = await withCheckedContinuation { continuation in
            Thread.detachNewThread { continuation.resume(returning: group.block("num=7")?.block) }
        }
        #expect(found?.bytes.count == bytes.count)
    }

    @Test func aBlockHeaderYieldsItsTimeAndParent() throws {
        let parent = String(repeating: "ab", count: 32)
        let block = FakeRegions.Block(number: 7, slot: 1_000_001, by: "west", previous: parent)
        let read = try #require(LoggedBlock(block))
        #expect(read.previous == parent && read.reference.blockNum == 7 && read.reference.blockID == block.id)
        #expect(UTCInstant(unixMilliseconds: read.time) == UTCInstant("2000-01-06T18:53:20.500Z"))
        #expect(LoggedBlock(BlockDocument(blockNum: 7, blockID: "", block: HexBytes([1, 2, 3]))) == nil)
    }
}

@Suite struct LossTests {
    private let net = Loopback()

    private func loss(_ blocks: Int, truncated: Bool) -> [UInt8] {
        LossDocument(
            region: "east",
            superseded: .init(
                by: "west", epoch: 1_000_000, base: BlockReference(blockNum: 1030, blockID: "00"),
                at: UTCInstant(unixMilliseconds: PeerFixture.now)),
            blocks: (0..<blocks).map {
                .init(
                    blockNum: UInt32(1031 + $0), blockID: "0000040\($0)",
                    transactions: $0 == 0 ? ["t1", "t2"] : [])
            }, truncated: truncated
        ).json()
    }

    private func losses(_ first: [UInt8], _ second: [UInt8]) async throws -> [RegionLoss] {
        let (leader, follower) = (
            PeerFixture.leader(1) { $0.members = [1, 2] }, PeerFixture.follower(2) { $0.members = [1, 2] }
        )
        let ports = [
            try await net.serve { path, _ in path.hasSuffix("/loss") ? first : leader.status.json() },
            try await net.serve { path, _ in path.hasSuffix("/loss") ? second : follower.status.json() },
        ]
        let source = PeerSource.directory(try directory("east", ports))
        let net = net
        return try await withCheckedThrowingContinuation {
            (continuation: CheckedContinuation<[RegionLoss], any Error>) in
            Thread.detachNewThread {
                do {
                    continuation.resume(returning: try net.client(source).losses(region: nil))
                } catch {
                    continuation.resume(throwing: error)
                }
            }
        }
    }

    /// The report must not claim that nothing is lost.
    @Test func aLossWithoutARecordIsNamedAsSuch() async throws {
        let found = try await losses(loss(0, truncated: true), Array("no".utf8))
        #expect(
            Report<RegionLoss>(format: .table, width: 200).text(found)
                == "east: west continued from block 1030, epoch 1000000; no peer that answers has a record of what was lost\n"
        )
    }

    @Test func thePeerWithTheMostCompleteLossListIsPreferred() async throws {
        let found = try await losses(loss(1, truncated: true), loss(3, truncated: false))
        #expect(found[0].peerID == 2 && found[0].document?.blocks.count == 3)
        let cut = try await losses(loss(2, truncated: true), loss(1, truncated: true))
        #expect(cut[0].peerID == 1)
        var unknown = try LossDocument(json: loss(3, truncated: false))
        unknown.forkKnown = false
        #expect(
            try await losses(unknown.json(), loss(2, truncated: false))[0].peerID == 2,
            "a peer that knows the fork is preferred")
    }

    /// These peers answer `loss/blocks` with another document.
    @Test func aRecordWhoseBlocksCannotBeFetchedIsNotReportedAsNoLoss() async throws {
        var document = try LossDocument(json: loss(1, truncated: false))
        let superseded = try #require(document.superseded)
        document.records = [LossRecordDocument(superseded: superseded, blockCount: 1, decided: true, saved: true)]
        let found = try await losses(loss(2, truncated: false), document.json())
        #expect(found[0].peerID == 2, "a peer that has compared its blocks is preferred to an older one")
        let text = Report<RegionLoss>(format: .table, width: 500).text(found)
        #expect(!found[0].isComplete && text.contains("what is lost is not known"), "\(text)")
        #expect(text.contains("! its blocks could not be fetched"), "\(text)")
    }

    @Test func noAnswerIsNotReportedAsNoLoss() async throws {
        let found = try await losses(Array("no".utf8), Array("no".utf8))
        #expect(found[0].document == nil)
        #expect(Report<RegionLoss>(format: .table, width: 100).text(found).contains("peer 1 leads"))
        let none = try await losses(LossDocument(region: "east").json(), Array("no".utf8))
        #expect(
            Report<RegionLoss>(format: .table, width: 100).text(none) == "east: it has no record of a loss\n")
    }
}

@Suite struct GivenUpTests {
    private let known = GivenUpRegion.Known(
        block: BlockReference(blockNum: 123, blockID: "0000007bab12cd340000"), toldBy: 2, source: .beacon, ageMS: 1200)

    private func entry(
        _ region: String, _ known: GivenUpRegion.Known?, base: UInt32? = 120, epoch: Epoch = 1_000_000
    ) -> HistoryEntry {
        HistoryEntry(
            index: 9, term: 2, epoch: epoch, at: UTCInstant(unixMilliseconds: PeerFixture.now - 60_000), event: .active,
            base: base, givenUp: GivenUpRegion(region: region, epoch: 3, known: known))
    }

    /// The loss report for the silent region east, given west's history.
    private func find(_ entries: [HistoryEntry], _ change: (inout TwoRegions) -> Void = { _ in }) -> RegionLoss {
        var regions = TwoRegions()
        regions.silent["east"] = [1: silence, 2: silence, 3: silence]
        regions.eachOfWest { $0.hears = [.init(name: "east", ageMS: 61_000, report: report("east", epoch: 3))] }
        change(&regions)
        let view = regions.view.regions
        let east = view.first { $0.name == "east" }
        let found = east.flatMap { RegionLoss.GivenUp($0, [(by: "west", entries: entries)], view) }
        return RegionLoss(region: "east", note: "no peer answers", givenUp: found)
    }

    private func text(_ loss: RegionLoss) -> String { Report<RegionLoss>(format: .table, width: 500).text([loss]) }

    @Test func aSilentRegionIsReportedWithWhatWasKnownWhenItWasGivenUp() throws {
        let loss = find([entry("north", nil), entry("east", nil, epoch: 7), entry("east", known)])
        #expect(
            text(loss)
                == "east: it has not answered; when it was given up at 2026-09-21T14:12:20.000Z its last known block was "
                + "123 (0000007bab12cd34), reported by its peer 2; the region was heard last 1.2 s before; west continued from block 120: at least 3 "
                + "blocks are lost if it does not return\n")
        #expect(text(find([entry("east", known, base: 122)])).contains("at least 1 block is lost"))
        #expect(text(find([entry("east", known, base: 123)])).contains("no block that was known is lost"))
        let nothing = text(find([entry("east", nil)]))
        #expect(
            nothing.contains("no block of it was known") && nothing.contains("how many blocks are lost"), "\(nothing)")
        let json = Report<RegionLoss>(format: .json, width: 80).text([loss])
        #expect(
            Report<RegionLoss>(format: .tsv, width: 80).text([loss])
                .contains("east\twest\t1000000\t123\t0000007bab12cd340000\t\tlast_known\n"))
        #expect(json.contains("\"at_least\": 3") && json.contains("\"told_by\": 2"), "\(json)")
    }

    @Test func aRegionThatWasFencedOrReactivatedIsNotReportedAsLost() {
        let entries = [entry("east", known)]
        #expect(find([]).givenUp == nil && text(find([])) == "east: no peer answers\n")
        #expect(find([entry("north", known)]).givenUp == nil)
        var gone = report("east", epoch: 4, activated: 3)
        gone.state = .standby
        // East has since reported that it is standby. The report's age is irrelevant, because it comes from another
        // clock.
        for age in [59_000, 61_000] as [Milliseconds] {
            #expect(
                find(entries) { $0.eachOfWest { $0.hears = [.init(name: "east", ageMS: age, report: gone)] } }.givenUp
                    == nil)
        }
        // East's standby report predates its activation, and no report has arrived since.
        gone.epoch = 3
        #expect(
            find(entries) { $0.eachOfWest { $0.hears = [.init(name: "east", ageMS: 59_000, report: gone)] } }.givenUp
                != nil)
        let again = report("east", epoch: 1_000_001, activated: 1_000_001)
        #expect(
            find(entries) { $0.eachOfWest { $0.hears = [.init(name: "east", ageMS: 61_000, report: again)] } }.givenUp
                == nil)
        #expect(find(entries) { $0.eachOfWest { $0.hears = [] } }.givenUp != nil)
    }
}

@Suite struct ConfirmTests {
    private func confirm(_ fakes: FakeRegions, region: String) async throws -> CommandResult {
        let source = try fakes.source()
        return await withCheckedContinuation { continuation in
            Thread.detachNewThread {
                let runner = OperationRunner(fakes.net.client(source), timeoutMS: 2_000)
                let metadata = RequestMetadata(operation: "confirm-1", who: "alice@ops-1", reason: nil)
                continuation.resume(returning: runner.confirm(StartWord(), OperationRequest(region: region, metadata)))
            }
        }
    }

    @Test func confirmIsRefusedWhileAnotherRegionIsActive() async throws {
        let fakes = try await FakeRegions()
        let refused = try await confirm(fakes, region: "west")
        #expect(refused.kind == .refused && refused.cause == .peerError(.otherRegionActive), "\(refused.message)")
        #expect(refused.message.contains("east says that it is active"))
        #expect(fakes.world.requests == 0)
    }

    @Test func confirmNamesTheEpochThatWasSeen() async throws {
        let fakes = try await FakeRegions()
        fakes.change { $0.regions["west"]?.isSilent = true }
        let done = try await confirm(fakes, region: "east")
        #expect(done.kind == .done && done.message.contains("east is confirmed (epoch 3)"), "\(done.message)")
        #expect(fakes.world.confirmed == ["east 3"])
    }
}
