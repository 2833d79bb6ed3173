// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import RegionRules
import ReplicatedState
import Testing
import Vocabulary

@testable import PeerDaemon

@Suite struct ChainSourcesTests {
    private let loss = LossDocument.Superseded(by: "west", epoch: 100)
    private let block = BlockID(number: 50, digest: .zero)

    private func report(
        _ name: String, _ activity: RegionActivity, activated: Epoch, head: BlockID? = nil, inherited: BlockID? = nil
    ) -> RegionReport {
        RegionReport(
            name: name, epoch: activated.next, activity: activity, activatedEpoch: activated, isCurrent: true,
            head: head,
            inherited: inherited)
    }

    private func names(_ reports: RegionReport..., isSole: Bool = true) -> [String]? {
        ChainSources(after: loss, among: reports, isOfSoleProducer: isSole)?.regions.map(\.name)
    }

    @Test func theRegionThatLostIsNoSource() {
        #expect(names(report("east", .standby, activated: 1)) == nil)
        #expect(names(report("east", .standby, activated: 100), report("west", .active, activated: 100)) == ["west"])
    }

    @Test func aFormerRegionIsASourceOnlyIfItHandedOver() {
        let east = report("east", .active, activated: 200, inherited: block)
        #expect(names(report("west", .standby, activated: 100, head: block), east) == ["east", "west"])
        #expect(names(report("west", .active, activated: 100, head: block), east) == ["east"])
        let replaced = report("west", .standby, activated: 100, head: BlockID(number: 51, digest: .zero))
        #expect(names(replaced, east) == ["east"])
        #expect(names(replaced, east, isSole: false) == ["east", "west"], "only irreversible blocks are read")
    }

    @Test func aPeerThatHasMissedTheLossIsNotAsked() throws {
        let east = report("east", .active, activated: 200)
        let sources = try #require(ChainSources(after: loss, among: [east], isOfSoleProducer: true))
        var peer = RegionReportDocument(east, peer: nil)
        #expect(sources.accepts(peer, for: east))
        peer.current = false
        #expect(!sources.accepts(peer, for: east))
        #expect(!sources.accepts(RegionReportDocument(report("east", .active, activated: 1), peer: nil), for: east))
    }
}
