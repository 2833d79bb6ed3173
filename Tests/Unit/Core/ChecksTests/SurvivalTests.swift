// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import CommandKit
import Testing
import Vocabulary

@testable import Checks
@testable import Operations
@testable import StatusFixtures

@Suite struct SurvivalTests {
    private func losses(_ group: Group) -> [String] {
        group.view.regions[0].losses.map { String($0.survival.text.split(separator: ", because")[0]) }
    }

    @Test func theOnlyRelayDiesWithItsMachineOrSite() {
        func group(relaysOn machines: Int...) -> Group {
            let links: [StatusDocument.LinkedNode] = machines.map {
                .init(nodeID: "relay\($0)", address: "10.0.0.\($0):9000")
            }
            return Group {
                $0.everywhere {
                    $0.evidence.chain?.linkedAddresses = links + [.init(nodeID: "node2", address: "10.0.0.2:9876")]
                }
            }
        }
        #expect(
            losses(group(relaysOn: 1)) == ["stops", "survives", "survives"] && group(relaysOn: 1).view.exitCode == 2)
        var two = group(relaysOn: 1, 3)
        #expect(losses(two) == ["survives", "survives", "survives"] && two.view.exitCode == 0)
        two.everywhere { ($0.peer.site, $0.raft.quorumSize) = ($0.peer.id == 2 ? "b" : "a", 1) }
        #expect(losses(two).suffix(2) == ["stops", "survives"])
    }

    @Test func aServiceDiesWithTheMachineOfItsAddress() {
        func outcomes(_ service: StatusDocument.Service) -> [String] {
            losses(Group { $0.everywhere { $0.evidence.services = [service] } })
        }
        #expect(outcomes(.init(.keosd, at: "10.0.0.3:8900")) == ["survives", "survives", "stops"])
        #expect(
            outcomes(.init(.broker, at: "10.0.0.1:5672")) == [
                "blocks continue, the queue stops", "survives", "survives",
            ])
        #expect(outcomes(.init(.keosd, at: "10.0.0.9:8900")) == ["survives", "survives", "survives"])
        #expect(outcomes(.init(.keosd, at: "wallet.example:8900")) == ["unknown", "unknown", "unknown"])
        let cluster: [StatusDocument.Service] = [1, 2].map { .init(.broker, at: "10.0.0.\($0):5672") }
        #expect(losses(Group { $0.everywhere { $0.evidence.services = cluster } }).allSatisfy { $0 == "survives" })
        var named = Group()
        named.peers[2].evidence.services = [.init(.broker, at: "queue.example:5672")]
        #expect(losses(named) == ["unknown", "unknown", "survives"])
    }

    @Test func aNamedServiceRunsWhereItsNameLeads() {
        func outcomes(walletAt addresses: String...) -> [String] {
            var group = Group()
            group.everywhere {
                $0.evidence.services = [.init(.keosd, at: "Wallet.example:8900")]
                $0.evidence.hosts = [.init("wallet.example", addresses: addresses)]
            }
            return losses(group)
        }
        #expect(outcomes(walletAt: "fd00::3", "10.0.0.3") == ["survives", "survives", "stops"])
        #expect(outcomes(walletAt: "fd00::9", "10.0.0.9") == ["survives", "survives", "survives"])
    }

    @Test func aMemberHasEveryAddressOfItsName() {
        var group = Group()
        group.everywhere { status in
            status.peer.address = "bp\(status.peer.id).example:8988"
            for index in status.peers.indices {
                status.peers[index].address = "bp\(status.peers[index].id).example:8988"
            }
            let others = status.peers
            status.evidence.links = others.map {
                .init(peer: $0.id, address: "[fd00::\($0.id)]:8988", problem: nil, copies: [])
            }
            status.evidence.hosts = others.map {
                .init("bp\($0.id).example", addresses: ["10.0.0.\($0.id)", "fd00::\($0.id)"])
            }
            status.evidence.services = [.init(.keosd, at: "10.0.0.3:8900")]
        }
        #expect(losses(group) == ["survives", "survives", "stops"])
    }

    @Test func theQueueStopsIfASuccessorCannotUseTheBroker() {
        var group = Group()
        group.everywhere { status in
            status.transactions = .init()
            status.transactions?.queue = .init()
        }
        group.peers[0].transactions?.queue?.state = .consuming
        #expect(losses(group) == ["survives", "survives", "survives"])
        group.peers[2].transactions?.queue?.brokerProblem = "login refused"
        #expect(losses(group) == ["blocks continue, the queue stops", "survives", "survives"])
    }

    @Test func aStandbyMayLoseAMachineForARestartButNotItsQuorum() {
        var group = CheckTests.standby
        group.everywhere { $0.evidence.chain?.productionTest?.proved = false }
        #expect(group.view.regions[0].risk(ofRestarting: 2) == nil)
        group.kill(3)
        #expect(group.view.regions[0].risk(ofRestarting: 2) == "2 votes are needed and 1 would be left")
    }

    @Test func aRestartOfNodeosNeedsAProvedSpareAndAnotherFinalizer() {
        func risk(_ group: Group) -> String? { group.view.regions[0].risk(ofRestartingNodeosOf: 2) }
        func expectsTest(_ group: Group) -> Bool { group.view.regions[0].expectsProductionTest(besides: 2) }
        var group = Group { $0.chain.productionTest?.proved = false }
        #expect(risk(group) == nil)
        group.peers[2].evidence.chain?.productionTest?.proved = false
        #expect(risk(group)?.contains("prodha transfer 1") == true && expectsTest(group))
        group.everywhere { $0.evidence.chain?.productionTest?.hindrance = .linksUnknown }
        #expect(risk(group) != nil && !expectsTest(group))
        group.everywhere { $0.nodeos?.scheduled = false }
        #expect(risk(group) == nil)
        #expect(risk(Group { $0.everywhere { $0.evidence.chain?.productionTest?.failedBefore = true } }) != nil)
        #expect(risk(Group { $0.everywhere { $0.nodeos?.finalizerActivation = nil } })?.contains("votes stop") == true)
        let services: [StatusDocument.Service] = [
            .init(.keosd, at: "10.0.0.2:8900"), .init(.keosd, at: "wallet.example:8900"),
            .init(.broker, at: "10.0.0.2:5672"),
        ]
        #expect(risk(Group { $0.everywhere { $0.evidence.services = services } }) == nil)
    }

    @Test(arguments: [(3, 3, false), (4, 3, true), (21, 15, true)] as [(Int, UInt64, Bool)])
    func amongOtherProducersALossIsSurvivedOnlyIfTheThresholdIs(finalizers: Int, threshold: UInt64, isSurvived: Bool) {
        let keys = [PeerFixture.finalizerKey] + (1..<finalizers).map { "OTHER\($0)." }
        let policy = StatusDocument.FinalizerPolicy(
            threshold: threshold, finalizers: keys.map { .init(publicKey: $0, weight: 1, voteLagBlocks: 0) })
        let group = Group { $0.everywhere { $0.evidence.chain?.finalizerPolicy = policy } }
        #expect(losses(group) == ["survives", isSurvived ? "survives" : "blocks continue, finality stops", "survives"])
        #expect(group.view.regions[0].risk(ofRestartingNodeosOf: 2) == nil, "the key moves before a restart")
    }

    @Test func anUnknownOutcomeIsFalseAndUncertainInJSON() {
        let unknown = Group { $0.everywhere { $0.evidence.services = [.init(.keosd, at: "wallet.example:8900")] } }
        for (group, value) in [(unknown, false), (Group(), true)] {
            let json = group.view.regions[0].losses[0].document.json()
            #expect(json.contains("\"survives\": \(value)") && json.contains("\"certain\": \(value)"))
        }
    }

    @Test func votesStopUnlessTheOthersCanActivateAKey() {
        #expect(losses(Group())[1] == "survives")
        #expect(
            losses(Group { $0.everywhere { $0.nodeos?.finalizerActivation = nil } }) == [
                "survives", "blocks continue, votes stop", "survives",
            ])
    }

    @Test(
        arguments: [(2, "survives"), (3, "blocks continue, finality stops"), (nil, "unknown")] as [(UInt64?, String)])
    func aSoleProducersOtherKeysMustReachTheThreshold(_ threshold: UInt64?, _ outcome: String) {
        #expect(losses(soleProducer(threshold: threshold)) == [outcome, outcome, outcome])
    }

    @Test(arguments: [false, true], [UInt64(1), 2]) func aNodeosThatHasStoppedVotingIsNotCountedOn(
        isBehind: Bool, threshold: UInt64
    ) {
        var group = soleProducer(threshold: threshold)
        group.everywhere { status in
            guard status.peer.id == 3 else { return }
            if isBehind {
                status.nodeos?.distance = 20
                status.nodeos?.condition = .behind
            } else {
                status.nodeos?.finalizers[0].lastVoteBlockNum -= 20
            }
        }
        let outcome = threshold == 1 ? "survives" : "unknown"
        #expect(losses(group) == [outcome, outcome, "survives"])
    }

    @Test(arguments: [(2000, "unknown"), (60_000, "survives")] as [(Double, String)])
    func aPeerThatHasJustStartedMayHaveAKey(_ uptime: Double, _ outcome: String) {
        var group = soleProducer(threshold: 3)
        group.everywhere { status in
            guard status.peer.id == 3 else { return }
            status.nodeos?.finalizers = []
            status.peer.uptimeMS = Milliseconds(uptime)
        }
        #expect(losses(group)[2] == outcome)
    }

    private func soleProducer(threshold: UInt64?) -> Group {
        var group = Group()
        group.everywhere { status in
            let vote = StatusDocument.Finalizer(
                publicKey: "KEY\(status.peer.id)", lastVoteBlockNum: 412_345_678, lastVoteMS: 1, shared: false)
            status.nodeos?.finalizers = [vote]
            status.evidence.chain?.amongOthers = false
            status.evidence.chain?.finalizerPolicy = threshold.map {
                .init(
                    threshold: $0, finalizers: (1...3).map { .init(publicKey: "KEY\($0)", weight: 1, voteLagBlocks: 0) }
                )
            }
        }
        return group
    }
}
