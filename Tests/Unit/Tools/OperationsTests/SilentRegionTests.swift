// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import CommandKit
import Configuration
import Testing
import Vocabulary

@testable import Checks
@testable import Operations
@testable import StatusFixtures

@Suite struct SilentRegionTests {
    private static let force = "prodha failover --region west --force --accept-loss"

    private func lose(_ region: String, heard: Milliseconds = 60_000, by failure: PeerFailure = silence) -> TwoRegions {
        var regions = TwoRegions()
        regions.silent[region] = [1: failure, 2: failure, 3: failure]
        regions.eachOfWest { $0.hears[0].ageMS = heard }
        regions.eachOfEast { $0.hears[0].ageMS = heard }
        return regions
    }

    private func screen(_ regions: TwoRegions, width: Int = 80) -> String {
        Report<ClusterView>(format: .table, width: width).text(regions.view)
    }

    @Test func aLostActiveRegionIsTheFirstFindingAndHasItsCommand() {
        let regions = lose("east")
        #expect(regions.view.regions[1].findings.first?.check == .regionsAnswer)
        for width in 60...100 { #expect(screen(regions, width: width).contains(Self.force), "\(width)") }
    }

    @Test func noSwitchIsForcedOnARegionThatRuns() {
        let denial = PeerFailure.httpError(status: 401, name: "unauthorized", message: "")
        for regions in [lose("west"), lose("east", heard: 300), lose("east", by: denial), lose("east", by: .brokenOff)]
        {
            #expect(!screen(regions).contains("--force") && screen(regions).contains("! region "), "\(screen(regions))")
        }
    }

    @Test func aSilentRegionExplainsTheStandstillAndTheLinksToItsGates() {
        var regions = lose("east")
        regions.eachOfWest { peer in
            peer.nodeos = .init(http: "", reachable: true)
            peer.nodeos?.p2p = .init()
            peer.nodeos?.p2p?.peers = ["10.9.0.1:9876", "10.9.0.9:9876"].map { address in
                var entry = StatusDocument.P2P.Peer(address: address)
                entry.failures = 5
                return entry
            }
        }
        let reports = regions.reports.map { report in
            var report = report
            guard var answer = report.answer else {
                report.target.api = ServiceURL(endpoint: HostPort(host: "10.9.0.\(report.target.id ?? 0)", port: 9988))
                return report
            }
            answer.status.evidence.chain = .init()
            answer.status.evidence.chain?.headAgeMS = 60_000
            report.outcome = .success(answer)
            return report
        }
        let findings = view(reports).regions[1].findings
        let effects = findings.filter { $0.cause?.check == "regions_answer" }
        #expect(Set(effects.map(\.check.name)) == ["chain_advances", "p2p_peers"], "\(findings.map(\.sentence))")
        #expect(!effects.contains { $0.text.contains("10.9.0.9") })
        #expect(findings.complaints.contains { $0.text.contains("10.9.0.9") })
    }

    @Test(arguments: [true, false]) func aDeadNodeosExplainsTheLinkToItsGateOnASharedMachine(isDead: Bool) {
        var regions = TwoRegions()
        regions.eachOfWest { peer in
            peer.nodeos = .init(http: "", reachable: true)
            peer.nodeos?.p2p = .init()
            var entry = StatusDocument.P2P.Peer(address: "10.9.0.1:9871")
            entry.failures = 5
            peer.nodeos?.p2p?.peers = [entry]
        }
        let reports = regions.reports.map { report in
            guard var answer = report.answer else { return report }
            answer.status.peer.address = "10.9.0.1:8988"
            if answer.status.peer.region == "east" {
                answer.status.nodeos = .init(http: "", reachable: !isDead || answer.id != 1)
                answer.status.nodeos?.p2p = .init()
                answer.status.nodeos?.p2p?.ports = [9870 + (report.target.id ?? 0)]
            }
            for index in answer.status.peers.indices { answer.status.peers[index].address = "10.9.0.1:8988" }
            return StatusReply(target: report.target, outcome: .success(answer))
        }
        #expect(view(reports).regions[1].findings.contains { $0.check.name == "p2p_peers" } == !isDead)
    }

    @Test func aRefusedTokenIsOneFindingAndNoOutage() throws {
        let denial = PeerFailure.httpError(status: 401, name: "unauthorized", message: "")
        var ofLeader = TwoRegions()
        ofLeader.silent["east"] = [try #require(ofLeader.view.regions[0].leader?.id): denial]
        for regions in [ofLeader, lose("east", heard: 300, by: denial)] {
            #expect(regions.view.regions.flatMap(\.findings.complaints).count == 1, "\(screen(regions))")
            #expect(
                !screen(regions).contains("0 of 3 up") && !screen(regions).contains("are down"), "\(screen(regions))")
        }
    }

    @Test func theHeadlineBeginsWithTheRegionThatLosesBlocks() {
        var regions = TwoRegions()
        regions.eachOfEast { ($0.can, $0.reason) = (false, .noQuorum) }
        #expect(view(regions.reports.reversed()).headline.hasPrefix("east"))
        #expect(view(TwoRegions().reports.reversed()).headline.hasPrefix("west"))
    }

    @Test func theHeadlineKeepsTheCause() {
        var regions = lose("east")
        regions.eachOfWest { peer in
            (peer.active, peer.state) = (true, .active)
            if peer.id == 1 {
                peer.reason = .regionUnconfirmed
            } else {
                peer.nodeos = .init(http: "", reachable: false)
            }
        }
        let headline = regions.view.headline
        #expect(
            headline.contains("the other regions have not confirmed it") && headline.contains("east is unreachable"))
        #expect(!headline.contains("...") && wrapped(headline, width: 80).count <= 2, "\(headline)")
    }

    @Test func aSurvivorThatProducesIsNotSaidToBeUnable() {
        let survivor = PeerFixture.leader { ($0.quorum, $0.cutOff) = (1, [1, 3]) }
        let region = view([missing(1, silence), survivor.report, missing(3, silence)]).regions[0]
        #expect(!region.findings.contains { $0.check == .production }, "\(region.findings.map(\.sentence))")
    }

    @Test(arguments: 24...70) func aWrappedCommandStaysOneCommand(_ width: Int) {
        let command = "prodha maintenance off 3 --region west --reason 'new disk'"
        let lines = wrapped(
            "when the work is done, run on any machine: \(command); then look again", width: width, indent: 2)
        let pasted = lines.map(\.trimmed).joined(separator: "\n").replacing("\\\n", with: "")
        #expect(pasted.contains(command) && lines.allSatisfy { $0.count <= width }, "\(lines)")
    }
}
