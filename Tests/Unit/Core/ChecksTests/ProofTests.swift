// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import CommandKit
import Testing
import Vocabulary

@testable import Checks
@testable import Operations
@testable import StatusFixtures

/// What has not been read or tried has not passed.
@Suite struct ProofTests {
    private func losses(_ group: Group) -> [String] {
        group.view.regions[0].losses.map { String($0.survival.text.split(separator: ", because")[0]) }
    }

    @Test func aQuorumThatNeedsASlowDiskMissesSlots() {
        let missed = "blocks continue, slots are missed"
        #expect(losses(Group { $0.peers[2].evidence.writeMS = 700 }) == [missed, missed, "survives"])
        #expect(losses(Group { $0.peers[2].evidence.writeMS = 300 }).allSatisfy { $0 == "survives" })
        #expect(Group { $0.peers[2].evidence.writeMS = 700 }.view.regions[0].risk(ofRestarting: 1) != nil)
    }

    @Test func aDiskThatWasNotMeasuredProvesNoSurvival() {
        let group = Group { $0.peers[2].evidence.writeMS = nil }
        #expect(losses(group) == ["unknown", "unknown", "survives"])
        #expect(group.view.regions[0].risk(ofRestarting: 1) == nil)
    }

    @Test func shortTurnsFollowFromASlowDiskOnlyIfTheQuorumNeedsIt() {
        var group = Group { $0.everywhere { $0.evidence.chain?.turns = PeerFixture.turns(kept: 7, 6) } }
        group.peers[2].evidence.writeMS = 700
        func cause() -> String? { group.findings.first { $0.check.name == "short_turns" }?.cause?.check }
        #expect(cause() == nil)
        group.kill(1)
        #expect(cause() == "disk_speed")
    }

    @Test(
        arguments: [
            .refusesTransactions, .noAccount, .noPermission, .wrongKey, .notLinked, .noCPU, .noNET,
            "of_a_later_version",
        ] as [StatusDocument.ActivationTest.Obstacle])
    func votesStopIfTheActivationWouldBeRefused(_ obstacle: StatusDocument.ActivationTest.Obstacle) {
        let group = Group { $0.everywhere { $0.evidence.chain?.activationTest?.obstacle = obstacle } }
        #expect(losses(group) == ["survives", "blocks continue, votes stop", "survives"])
        #expect(group.findings.rootCauses.merged.map(\.first.check.name) == ["finalizer_activation"])
        #expect(group.view.regions[0].risk(ofRestartingNodeosOf: 2)?.contains("cannot be activated") == true)
        #expect(!group.status.contains("regfinkey"), "\(group.status)")
        let region: RegionView = group.view.regions[0]
        #expect(region.peers.allSatisfy { region.readinessText(of: $0) == "cannot activate" })
    }

    @Test func aFailedActivationDoesNotAdviseToRegisterTheKey() {
        let group = Group { $0.peers[1].nodeos?.finalizerActivation?.state = .failed }
        #expect(group.status.contains("not activated") && !group.status.contains("regfinkey"), "\(group.status)")
    }

    @Test func anActivationThatNoPeerHasTestedProvesNothing() {
        var group = Group { $0.everywhere { $0.evidence.chain?.activationTest = nil } }
        #expect(losses(group) == ["survives", "unknown", "survives"])
        group.chain.activationTest = Group().chain.activationTest
        #expect(losses(group)[1] == "survives", "a group of which one peer has been upgraded")
    }

    @Test func anActivationAtAContractWithoutTheTableOfKeysProvesNothing() {
        let group = Group { $0.everywhere { $0.evidence.chain?.finalizerRegistered = nil } }
        #expect(group.view.regions[0].survival(ofLosing: [2]).isSurvived == nil)
        #expect(Group().view.regions[0].survival(ofLosing: [2]) == .survives)
    }

    @Test func aFollowerIsNotReadyBeforeItsFirstChecksAndALeaderKeepsTheLead() {
        let group = Group { $0.everywhere { $0.evidence.chain?.awaitsFirstChecks = true } }
        let region = group.view.regions[0]
        #expect(region.peers.map(region.isReady) == [false, true, false])
        #expect(losses(group)[1] != "survives")
    }

    @Test func aPeerThatRefusesTheTokenIsNotCountedAsDead() {
        var group = Group { $0.kill(3) }
        #expect(losses(group) == ["stops", "stops", "survives"])
        group.silence = .httpError(status: 401, name: "unauthorized", message: "")
        #expect(losses(group) == ["unknown", "unknown", "survives"])
    }

    @Test func aQuorumThatGivesNoStatusHereMayStillProduce() throws {
        var group = Group { for id in [2, 3] { $0.kill(id) } }
        group.loseLeader(1)
        #expect(group.view.regions[0].state == .stopped(.noQuorum))
        for failure in [
            .httpError(status: 401, name: "unauthorized", message: ""),
            .outdated(try #require(OutdatedVersion("0.5.0"))),
        ] as [PeerFailure] {
            group.silence = failure
            #expect(group.view.regions[0].state == .unknown)
        }
    }

    @Test func aPeerNamesTheUpgradeAndNoRestartForAnOutdatedOne() throws {
        var group = Group { $0.kill(3) }
        var link = StatusDocument.PeerLink(peer: 3)
        link.outdated = OutdatedVersion("0.5.0")?.description
        group.peers[0].evidence.links = [link]
        let findings = CheckInput(group.peers[1], others: [group.peers[0]], now: PeerFixture.inDays(0)).findings
        let finding = try #require(findings.first { $0.check == .peersAnswer })
        #expect(finding.text.contains("0.5.0") && finding.remedy == OutdatedVersion.remedy)
    }

    @Test func lostTransactionsAreAFindingUntilOnePeerHasFoundThemAll() {
        var group = Group { $0.everywhere { $0.production.lostTransactions = [.init(epoch: 1_000_000, count: 3)] } }
        group.peers[2].production.lostTransactions?[0].count = 1
        #expect(
            group.findings.map(\.text) == ["the chain lacks 1 transaction of blocks that a forced switch has orphaned"])
        #expect(group.findings[0].remedy.hasSuffix("discard-loss 1000000; to list them: prodha history --loss"))
        #expect(group.view.exitCode == 2)
        #expect(group.view.regions[0].obstaclesToActivation().isEmpty, "it does not bar the failback")
        group.peers[2].production.lostTransactions?[0].count = 0
        #expect(group.view.exitCode == 0)
    }

    @Test func aNodeosThatRunsBeyondItsDiskLimitIsNotSaidToStopThere() {
        func status(free: UInt64) -> String {
            Group { $0.peers[0].evidence.disk?.freeBytes = free << 30 }.view.status(width: 1000)
        }
        #expect(status(free: 120).contains("nodeos stops itself at 90 %"))
        #expect(status(free: 50).contains("95 % full") && !status(free: 50).contains("stops itself"))
    }

    @Test func doctorListsTheP2PLinks() {
        var group = Group { $0.peers[0].nodeos?.p2p?.peers = [.init(address: "relay:9876")] }
        group.unlink(1, from: "seed:9876")
        group.chain.linkedAddresses = [
            .init(nodeID: "aa", address: "relay:9876"), .init(nodeID: "bb", address: "10.0.0.3:41000"),
        ]
        for line in ["link to relay:9876, node aa", "link from 10.0.0.3:41000, node bb", "no p2p link to seed:9876"] {
            #expect(group.doctor().contains(line), "\(group.doctor())")
        }
    }

    @Test func aCommandAfterWhichNothingProducesNamesTheOneThatHelps() {
        #expect(CheckTests.standby.view.stepToProduction(in: nil)?.contains("prodha activate") == true)
        #expect(Group().view.stepToProduction(in: nil) == nil)
    }
}
