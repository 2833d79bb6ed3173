// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import CommandKit
import Testing
import Vocabulary

@testable import Checks
@testable import Operations
@testable import StatusFixtures

@Suite struct CauseTests {
    /// One cause each, with all that it brings about, and a part of the remedy.
    private static let incidents: [(check: String, peer: Int, remedy: String, group: Group)] = [
        ("peers_answer", 3, "on 10.0.0.3: systemctl restart prodha;", Group { $0.kill(3) }),
        (
            "clock", 1, "on 10.0.0.1: timedatectl",
            Group { group in
                group.peers[0].evidence.clockOffsetMS = -6900
                (group.chain.linkedNodes, group.chain.lagBlocks, group.chain.blocksWithoutVotes) = ([], 9, 20)
                group.unlink(1, from: "relay:9876")
                group.unlink(2, from: "10.0.0.1:9876")
            }
        ),
        (
            "disk_space", 1, "remove nothing in /var/lib/prodha; then: prodha restart east/1",
            Group { group in
                group.peers[0].evidence.disk?.freeBytes = 0
                group.peers[0].evidence.diskBlocked = true
                group.peers[0].nodeos?.reachable = false
                group.peers[0].raft.commitIndex = 10
                group.unlink(2, from: "10.0.0.1:9876")
            }
        ),
        (
            "disk_space", 1, "less than 85 % full; then: prodha restart east/1",
            Group { group in
                group.peers[0].evidence.nodeosDisks = [
                    .init(freeBytes: 9 << 30, totalBytes: 100 << 30, path: "/chain")
                ]
                group.peers[0].nodeos?.reachable = false
            }
        ),
        (
            "state_space", 1, "chain-state-db-size-mb",
            Group { group in
                group.chain.stateDatabase = .init(freeBytes: 130 << 20, totalBytes: 1 << 30)
                group.peers[0].nodeos?.reachable = false
            }
        ),
        (
            "peer_links", 3, "10.0.0.3:8988",
            Group { group in
                for other in [1, 2] { group.cut(3, other) }
                group.loseLeader(3)
                group.peers[2].raft.commitIndex = 10
            }
        ),
        (
            "p2p_links", 1, "list only nodes of this chain in nodeos.p2p.peers, with: prodha config edit",
            Group { group in
                (group.chain.linkedNodes, group.chain.peersOfOtherChains) = (["node2"], ["relay:9876"])
                group.unlink(1, from: "relay:9876")
            }
        ),
        (
            "producer_key", 2, "prodha key add",
            Group { group in
                group.peers[1].evidence.chain?.authorities?[0].weight = 0
                group.everywhere { $0.evidence.chain?.turns[1].kept = 0 }
            }
        ),
        (
            "group_current", 1, "prodha rejoin",
            Group { group in
                for other in [2, 3] { group.kill(other) }
                group.loseLeader(1)
                group.peers[0].production.reason = .groupSuperseded
                group.chain.headAgeMS = 60_000
            }
        ),
    ]

    @Test(arguments: incidents.indices) func theCauseComesFirstAndAlone(_ index: Int) throws {
        let (check, peer, remedy, group) = Self.incidents[index]
        let first = try #require(group.findings.first)
        #expect(first.id == .init(check: check, peer: peer) && first.remedy.contains(remedy), "\(group.status)")
        #expect(
            group.findings.count > 1 && group.findings.dropFirst().allSatisfy { $0.cause == first.id },
            "\(group.status)")
        for start in ["! ", "  effects: ", "  remedy: "] {
            #expect(group.status.split(separator: "\n").count { $0.hasPrefix(start) } == 1, "\(group.status)")
        }
        #expect(group.doctor().contains("follows from: \(check) of peer \(peer)"))
    }

    @Test func everyDeclaredCauseIsACheck() {
        let named = Set(Check.all.flatMap(\.causes).flatMap { $0.checks ?? [] })
        #expect(named.subtracting(Check.all.map(\.name)) == [])
    }

    @Test func aDeadPeerOnLocalhostExplainsTheLinkToItsGate() {
        let group = Group { group in
            group.everywhere { status in
                for index in status.peers.indices where status.peers[index].id == 3 {
                    status.peers[index].address = "localhost:8988"
                }
            }
            group.kill(3)
            group.everywhere { $0.nodeos?.p2p?.peers = [] }
            group.unlink(2, from: "127.0.0.1:9876")
        }
        #expect(group.findings.complaints.map(\.check.name) == ["peers_answer"])
    }

    @Test func aFindingDoesNotHideWhatItCannotExplain() {
        let group = Group { group in
            group.kill(3)
            group.unlink(2, from: "relay:9876")
            group.peers[0].evidence.disk?.freeBytes = 130 << 30
            group.peers[0].nodeos?.reachable = false
        }
        #expect(
            Set(group.findings.complaints.map(\.check.name)) == [
                "peers_answer", "nodeos_answers", "disk_space", "p2p_peers",
            ])
        #expect(wrapped(group.view.headline, width: 80).count <= 2)
    }

    @Test func survivalIsNotAdvisedWhileTheProducersBlocksArrive() {
        var group = Group { $0.kill(3) }
        group.kill(2)
        group.loseLeader(1)
        #expect(group.status.contains("prodha survive"))
        group.peers[0].nodeos?.arrivingBlockNum = 1050
        #expect(!group.status.contains("survive") && group.status.contains("1050"), "\(group.status)")
    }

    @Test func aPeerFindsDeadPeersByItsLinks() {
        var group = Group { $0.kill(3) }
        let one = CheckInput(group.peers[0], others: [group.peers[1]], now: PeerFixture.inDays(0)).findings.complaints
        #expect(
            one.map(\.id) == [.init(check: "peers_answer", peer: 3)] && one.first?.remedy.contains("survive") == false)
        group.kill(2)
        group.loseLeader(1)
        let two = CheckInput(group.peers[0], others: [], now: PeerFixture.inDays(0)).findings.complaints
        #expect(two.map(\.peer) == [2, 3] && two.allSatisfy { $0.remedy.contains("prodha survive") })
        #expect(two.allSatisfy { $0.impact == .critical })
        #expect(group.status.contains("likewise for peer 3: 10.0.0.3, prodha@3"), "\(group.status)")
    }

    @Test(
        arguments: [
            (.refused, "journalctl -u prodha@1"), (.noAnswer(withinMS: 9), "machine is off"),
            (.portUnreachable("no answer"), "firewalls pass 10.0.0.1:8988"),
        ] as [(PeerFailure, String)])
    func theRemedyForSilentPeersFitsWhatWasSeen(_ silence: PeerFailure, _ advice: String) throws {
        let group = Group { group in
            for id in [1, 3] { group.kill(id) }
            group.silence = silence
        }
        let remedy = try #require(group.findings.first).remedy
        #expect(remedy.contains(advice) && remedy.contains("machine is off") == (silence == .noAnswer(withinMS: 9)))
        #expect(group.status.contains("! peers 1 and 3 do not answer"), "\(group.status)")
    }

    @Test func aPeerThatReachesNobodyIsSentToItsOwnNetwork() {
        var group = Group { $0.silence = .noAnswer(withinMS: 9) }
        for id in [2, 3] { group.kill(id) }
        group.unlink(1, from: "relay:9876")
        #expect(!group.doctor(width: 999).contains("check the network of"))
        group.chain.linkedNodes = []
        #expect(group.doctor(width: 999).contains("check the network of 10.0.0.1 first"))
        #expect(group.findings.complaints.allSatisfy { $0.check == .peersAnswer }, "\(group.status)")
    }

    @Test func aCorrectListOfP2PPeersIsNotBlamedForSilentLinks() {
        var group = Group { $0.chain.linkedNodes = [] }
        group.peers[0].nodeos?.p2p?.peers = [.init(address: "relay:9876")]
        #expect(group.findings.first?.remedy.contains("repair the network") == true)
    }

    @Test func aKeyInUseElsewhereExplainsForksButNoLostQuorum() {
        var group = Group { group in
            group.peers[0].nodeos?.signedElsewhere = BlockReference(blockNum: 7, blockID: "07")
            group.peers[0].nodeos?.condition = .diverged
            (group.chain.steady, group.chain.turns) = (false, PeerFixture.turns(kept: 12, 0))
        }
        let ofPeer = CheckInput(group.peers[0], others: Array(group.peers[1...]), now: PeerFixture.inDays(0)).findings
        for findings in [group.findings, ofPeer] {
            #expect(findings.complaints.map(\.check) == [.safety] && findings.count == 3)
            #expect(findings.first?.remedy.contains("leave the group's running") == true)
        }
        for id in [2, 3] { group.kill(id) }
        group.loseLeader(1)
        #expect(group.findings.first { $0.check == .production }?.cause?.check == "peers_answer")
    }

    @Test func aNodeosThatRejectsTheChainsBlocksIsNoFaultOfTheNetwork() {
        var group = Group {
            $0.chain.rejectedBlockNum = 412_345_679
            $0.chain.lagBlocks = 30
            $0.chain.linkedNodes = []
            $0.unlink(1, from: "seed:9876")
            $0.unlink(2, from: "10.0.0.1:9876")
        }
        #expect(group.findings.complaints.map(\.label) == ["rejects blocks"], "\(group.status)")
        group.peers[0].evidence.clockOffsetMS = -9000
        #expect(group.findings.complaints.map(\.check.name) == ["clock"], "\(group.status)")
    }

    @Test func aLockedKeosdIsLookedForWhereItRuns() {
        var group = Group { $0.chain.signerTest = .init(problem: "locked", keosd: "10.0.0.9:8900") }
        group.peers[0].evidence.services = [.init(.keosd, at: "10.0.0.9:8900")]
        #expect(group.findings.first?.remedy.hasPrefix("cleos --wallet-url http://10.0.0.9:8900 wallet unlock") == true)
    }

    @Test(
        arguments: [
            (
                500,
                "on 10.0.0.1: cleos --wallet-url http://localhost:8900 wallet unlock -n WALLET; if no wallet has the key"
            ),
            (
                nil,
                "on 10.0.0.1: cleos --wallet-url http://localhost:8900 wallet unlock -n WALLET; if keosd does not answer"
            ),
            (400, "add http-alias = localhost:8900 to keosd's config.ini"), (404, "on 10.0.0.1, remove the path"),
        ] as [(Int?, String)])
    func theRemedyFollowsFromKeosdsAnswer(status: Int?, remedy: String) {
        let group = Group { $0.chain.signerTest = .init(problem: "no", keosd: "localhost:8900", httpStatus: status) }
        #expect(group.findings.first?.remedy.hasPrefix(remedy) == true, "\(group.status)")
    }

    @Test func theLossOfTheLastSignerIsCritical() {
        var group = Group { $0.everywhere { $0.evidence.chain?.signerTest = .init(problem: "locked") } }
        #expect(group.findings.complaints.map(\.severity) == [.critical, .critical, .critical])
        group.chain.signerTest = .init(problem: nil)
        #expect(group.findings.complaints.map(\.severity) == [.fault, .fault])
    }

    @Test func aDiskWithoutFreeSpaceIsCalledFull() {
        var group = Group { $0.peers[0].evidence.disk?.freeBytes = 1 << 30 }
        #expect(group.findings.first?.label == "disk nearly full")
        group.peers[0].evidence.diskBlocked = true
        group.peers[0].evidence.disk?.freeBytes = 4096
        #expect(group.status.contains("disk full") && !group.status.contains("nearly"), "\(group.status)")
    }

    @Test func aMinorityIsToldThatItMayBeTheSideThatIsCutOff() {
        var group = Group { $0.silence = .noAnswer(withinMS: 9) }
        group.kill(3)
        #expect(group.findings.first?.remedy.hasPrefix("on 10.0.0.3") == true)
        group.kill(2)
        group.loseLeader(1)
        #expect(group.findings.first?.remedy.hasPrefix("first run prodha status on the other machines") == true)
    }

    @Test func theLossOfTheLastWayOutIsCritical() {
        var group = Group { $0.everywhere { $0.evidence.chain?.linkedNodes = ["node1", "node2"] } }
        #expect(group.findings.first?.severity == .critical)
        group.chain.linkedNodes.append("outside")
        #expect(group.findings.first?.severity == .fault)
    }

    @Test func theStepsOfATakeOverAreNoComplaints() {
        var group = CheckTests.standby
        group.kill(1)
        group.everywhere { ($0.production.activatedEpoch, $0.peers[0].lastContactMS) = (0, nil) }
        #expect(!group.status.contains(/\n! |remedy|too few links/) && group.view.exitCode == 2, "\(group.status)")
        #expect(group.status.contains("- peer 1 has not joined yet"))
        group.everywhere { $0.production.activatedEpoch = 2 }
        #expect(group.findings.complaints.map(\.check.name) == ["region_active", "peers_answer"])
    }

    @Test func theOldProducerMayHaveTheFinalizerKeyUntilItJoins() {
        var group = CheckTests.standby
        group.everywhere { ($0.production.activatedEpoch, $0.nodeos!.finalizers) = (0, []) }
        #expect(group.findings.contains { $0.check.name == "finalizer_active" })
        group.kill(1)
        #expect(!group.findings.contains { $0.check.name == "finalizer_active" })
    }

    @Test func aPeerInMaintenanceMayBeDownWhileNoBlockIsLost() {
        let act = OperatorAct(operation: "x", who: "alice", from: "", reason: "", at: 0)
        var group = Group { $0.everywhere { $0.maintenance = [.init(peer: 1, act: act)] } }
        group.kill(1)
        #expect(group.findings.complaints.isEmpty, "\(group.status)")
        group.kill(2)
        group.loseLeader(3)
        #expect(group.findings.complaints.map(\.peer) == [1, 2])
    }

    @Test func aDeadEntryAmongGoodP2PPeersIsANote() {
        var group = Group { $0.unlink(1, from: "seed:9876") }
        #expect(group.view.exitCode == 2)
        group.chain.linkedNodes.append("another")
        #expect(group.view.exitCode == 0 && group.status.contains("- peer 1's p2p gate has no link to seed:9876"))
        #expect(
            !CheckInput(group.peers[0], others: [], now: PeerFixture.inDays(0)).peerResults.contains { $0.raisesAlert })
    }

    @Test func nobodyIsAdvisedToDeleteTheDataOfAnotherChain() {
        let group = Group { group in
            group.everywhere { $0.nodeos?.chainID = "aa" }
            (group.peers[2].nodeos!.chainID, group.peers[0].evidence.peersOfOtherGroups) = ("bb", [3])
        }
        #expect(group.status.contains("different chains") && !group.status.contains("empty"), "\(group.status)")
    }

    @Test(arguments: [(84, nil, false), (85, nil, true), (89, 95, false), (90, 95, true)] as [(UInt64, Int?, Bool)])
    func theDiskWarnsFivePercentBeforeNodeosStops(_ share: UInt64, _ threshold: Int?, _ warns: Bool) {
        let disk = StatusDocument.Disk(freeBytes: (100 - share) << 34, totalBytes: 100 << 34, path: "/a b")
        for var group in [
            Group { $0.peers[0].evidence.disk = disk }, Group { $0.peers[0].evidence.nodeosDisks = [disk] },
        ] {
            group.peers[0].evidence.diskThreshold = threshold
            #expect(group.status.contains("! peer 1's disk of '/a b' is \(share) % full") == warns)
        }
    }
}
