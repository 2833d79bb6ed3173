// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Guard
import Raft
import ReplicatedState
import Testing
import Vocabulary

@testable import PeerDaemon

/// The parts at the end of a report, which may be missing.
@Suite struct PeerReportExtensionTests {
    @Test(arguments: [nil, ChainHead(number: 0xfedc_ba98, slot: BlockTimestamp(slot: 77))])
    func aChainReportIsDecodedCompletelyOrNotAtAll(head: ChainHead?) {
        let chain = PeerReport.Chain(acceptsOtherProducers: head == nil, head: head, finalizerKeys: [1, .max])
        let (bytes, shortest) = (PeerReport(chain: chain).encoded(), PeerReport().encoded())
        #expect(PeerReport(encoded: bytes)?.chain == chain)
        #expect(bytes.starts(with: shortest))
        for count in shortest.count..<bytes.count {
            let cut = PeerReport(encoded: Array(bytes.prefix(count)))
            #expect(cut != nil && cut?.chain == nil)
        }
    }

    @Test func theAnnouncedHeightFollowsAllThatReleasedVersionsRead() {
        let plain = PeerReport(chain: .init(acceptsOtherProducers: false))
        var longer = plain
        longer.announcedHeight = 110
        #expect(longer.encoded().starts(with: plain.encoded() + [0]), "no departures")
        #expect([plain, longer].map { PeerReport(encoded: $0.encoded())?.announcedHeight } == [nil, 110])
    }

    @Test(arguments: [nil, 110] as [UInt32?]) func theConfirmedActivationFollowsTheAnnouncedHeight(height: UInt32?) {
        var sent = PeerReport(chain: .init(acceptsOtherProducers: false))
        sent.announcedHeight = height ?? 0
        let shortest = sent.encoded()
        (sent.announcedHeight, sent.confirmedActivation) = (height, 7)
        let received = PeerReport(encoded: sent.encoded())
        #expect(sent.encoded().starts(with: shortest))
        #expect(received?.announcedHeight == height && received?.confirmedActivation == 7)
    }

    @Test(arguments: [nil, 7] as [Epoch?]) func whatAStartNeedsIsDecodedCompletelyOrNotAtAll(confirmed: Epoch?) {
        var sent = PeerReport(chain: .init(acceptsOtherProducers: false))
        sent.confirmedActivation = confirmed
        let shortest = sent.encoded()
        let block = Sighting(height: 61, slot: BlockTimestamp(slot: 900))
        (sent.start.hasBeenPresent, sent.start.latest) = (true, .init(block, age: .milliseconds(40)))
        (sent.start.rival, sent.start.excusedUpTo) = (block, BlockTimestamp(slot: 800))
        sent.start.links = [
            NodeLink(to: "192.0.2.9", .accepted, height: 42, silence: .milliseconds(7)),
            NodeLink(to: "127.0.0.1:9876", .listed, height: 43, silence: nil),
        ]
        sent.start.knownNodes = ["192.0.2.9", "2001:db8::9"]
        let bytes = sent.encoded()
        #expect(bytes.starts(with: shortest))
        #expect(PeerReport(encoded: bytes)?.start == sent.start)
        #expect(PeerReport(encoded: bytes)?.confirmedActivation == confirmed)
        for count in shortest.count..<bytes.count {
            #expect(PeerReport(encoded: Array(bytes.prefix(count)))?.start == GuardReport.Start())
        }
    }

    @Test func theWatermarkIsDecodedCompletelyOrNotAtAll() {
        var sent: PeerReport = PeerReport(chain: .init(acceptsOtherProducers: false))
        let shortest: [UInt8] = sent.encoded()
        sent.watermark = Watermark(voterSince: 3, writes: 70_000)
        let bytes: [UInt8] = sent.encoded()
        #expect(bytes.starts(with: shortest) && PeerReport(encoded: bytes)?.watermark == sent.watermark)
        #expect(PeerReport(encoded: bytes)?.start == GuardReport.Start())
        for count in shortest.count..<bytes.count {
            #expect(PeerReport(encoded: Array(bytes.prefix(count)))?.watermark == Watermark.none)
        }
        sent.watermark.writes = .max
        #expect(PeerReport(encoded: sent.encoded())?.watermark == Watermark.none)
    }

    @Test func theRecordFollowsAllThatReleasedVersionsRead() {
        let clean = PeerReport(chain: .init(acceptsOtherProducers: true))
        var failed = clean
        failed.record = LeadingRecord(failedInTerm: 7, expectedLoss: 12)
        #expect(failed.encoded().starts(with: clean.encoded() + [0]), "no departures")
        #expect([clean, failed].map { PeerReport(encoded: $0.encoded())?.record } == [LeadingRecord(), failed.record])
    }

    @Test(arguments: 0..<16) func eachFlagArrivesByItself(flags: Int) throws {
        let sent = PeerReport(
            chain: .init(acceptsOtherProducers: true), isStalling: flags & 1 != 0, defersBlocks: flags & 2 != 0,
            isAskingForHeads: flags & 4 != 0, mayChangeChain: flags & 8 != 0)
        let got = try #require(PeerReport(encoded: sent.encoded()))
        #expect(
            [got.isStalling, got.defersBlocks, got.isAskingForHeads, got.mayChangeChain]
                == [1, 2, 4, 8].map { flags & $0 != 0 })
    }

    @Test(arguments: [false, true]) func aFailedCheckIsOneBitThatReleasedVersionsIgnore(fails: Bool) {
        var report = PeerReport(chain: .init(acceptsOtherProducers: true), record: LeadingRecord(failedInTerm: 3))
        let shortest = report.encoded()
        report.record.failsCheck = fails
        #expect(PeerReport(encoded: report.encoded())?.record == report.record)
        #expect(report.encoded() == shortest.dropLast() + [fails ? 64 : 0])
    }

    @Test(arguments: [NodeosFitness.unusable, .faulty, .degraded, .healthy])
    func theFitnessFollowsAllThatReleasedVersionsRead(fitness: NodeosFitness) {
        func report(_ fitness: NodeosFitness) -> [UInt8] {
            let nodeos = PeerReport.Nodeos(fitness: fitness, chainID: .zero, irreversible: 1, recentBlocks: [])
            return PeerReport(nodeos: nodeos, chain: .init(acceptsOtherProducers: true)).encoded()
        }
        #expect(PeerReport(encoded: report(fitness))?.nodeos?.fitness == fitness)
        #expect(report(fitness).starts(with: report(.unusable)) == (fitness != .healthy))
    }
}
