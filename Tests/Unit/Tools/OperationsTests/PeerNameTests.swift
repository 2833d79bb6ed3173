// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import CommandKit
import Configuration
import NIOCore
import Testing
import Vocabulary

@testable import Checks
@testable import Operations
@testable import StatusFixtures

@Suite struct PeerNameTests {
    private func found(_ name: String, in region: String? = nil, _ view: ClusterView = TwoRegions().view) -> String {
        do { return try view.peer(named: PeerName(name), in: region).report.target.label } catch {
            return "\(error.exitCode)"
        }
    }

    @Test func everyFormOfANameFindsItsPeer() {
        for name in ["2", "east/2", "east-2", "EAST/2", "10.0.0.2", "10.0.0.2:8988", "http://10.0.0.2:9988"] {
            #expect(found(name) == "east/2", "\(name)")
        }
        for name in ["west/2", "west-2", "10.1.0.2", "10.1.0.2:9988"] { #expect(found(name) == "west/2", "\(name)") }
        #expect(found("2", in: "west") == "west/2" && found("west-2", in: "WEST") == "west/2")
    }

    @Test func anIDHasOneSpelling() {
        for name in ["02", "+2", "east/02", "east-+2", "east/", ""] { #expect(found(name) == "64", "\(name)") }
    }

    @Test func aHostIsFoundInAnyCaseAndByItsFirstPart() {
        var status = PeerFixture.leader().status
        status.peer.address = "BP2.example.com:8988"
        var report = PeerFixture.leader().report
        report.outcome = .success(PeerAnswer(status: status, at: .now, roundTrip: 1))
        let view = view([report])
        for name in ["bp2.example.com", "BP2.Example.COM.", "bp2"] { #expect(found(name, view) == "east/2", "\(name)") }
        #expect(found("bp", view) == "64" && found("10") == "64")
        let error = #expect(throws: CommandError.self) { try view.peer(named: "bp9") }
        #expect(error?.description.contains("2 (BP2.example.com)") == true)
    }

    @Test func aRegionStandsForItsLeaderOnlyWhereAPeerIsAsked() throws {
        let view = TwoRegions().view
        let peer = try view.peer(toAsk: "West")
        #expect(peer.isLeader && peer.report.target.region == "west" && found("west") == "64")
    }

    @Test func noRegionIsSuggestedInWhichThePeerIsAnotherMachine() {
        let view = TwoRegions().view
        #expect(view.remark(onActingOn: view.regions[1], peer: nil)?.hasSuffix("--region east") == true)
        #expect(view.remark(onActingOn: view.regions[1], peer: "1") == "east is the active region, not west")
    }

    @Test func aNameThatContradictsTheRegionIsRefused() {
        #expect(found("west/2", in: "east") == "64" && found("10.1.0.2:9988", in: "east") == "64")
    }

    @Test func aBareIDNeverLeadsToAnotherRegion() throws {
        let view = view(TwoRegions().reports + [missing(4, region: "west")])
        #expect(found("4", view) == "64" && found("west/4", view) == "west/4")
        #expect(try view.regionName(of: "4", given: nil) == nil)
        // A peer that was removed keeps a repeated command in its region.
        #expect(try view.regionName(of: "west-9", given: nil) == "west")
    }

    @Test func withoutAnAnswerNoPeerIsCalledUnknown() {
        let seed = PeerTarget(region: nil, id: nil, api: url("east", 1), origin: .given)
        let dead = view([StatusReply(target: seed, outcome: .failure(.refused))])
        #expect(
            ["2", "west/2", "10.1.0.2"].allSatisfy { found($0, dead) == "69" } && found("2", in: "west", dead) == "69")
        #expect(found("7", view((1...3).map { missing($0) })) == "69")
        #expect(found("7") == "64" && found("north/1") == "64")
    }

    @Test func aRegionThatRefusesTheTokenIsNotCalledUnknown() {
        #expect(found("west/2", view(TwoRegions().east.map(\.report))) == "77")
    }

    @Test func addressesOfDifferentGroupsAreNotMixed() async throws {
        let net = Loopback()
        var foreign = PeerFixture.follower(1).status
        foreign.peer.address = "127.0.0.1:1"
        foreign.peers = []
        var own = PeerFixture.leader().status
        own.peers = []
        var ports: [Int] = []
        for status in [own, foreign] { ports.append(try await net.serve { _, _ in status.json() }) }
        let mixed = ClusterView(try await net.client(.apis(ports.map(api))).inspect().get())
        #expect(mixed.exitCode == 69 && mixed.synopsis.contains("different groups"), "\(mixed.synopsis)")
        let spare = try await net.client(.apis([api(try net.closedPort()), api(ports[0])])).inspect().get()
        #expect(spare.reports.map(\.target.label) == ["east/2"] && spare.reports[0].answer != nil)
    }

    @Test func aLookUpIgnoresARegionThatHasNotHeardOfItsLoss() {
        var regions = TwoRegions()
        #expect(regions.view.currentPeers.map(\.region) == ["east", "east", "east", "west", "west", "west"])
        regions.eachOfWest {
            ($0.active, $0.state, $0.epoch, $0.activatedEpoch) = (true, .active, 1_000_000, 1_000_000)
        }
        #expect(regions.view.currentPeers.map(\.region) == ["west", "west", "west"])
    }
}
