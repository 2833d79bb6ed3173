// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import CommandKit
import Testing
import Vocabulary

@testable import Checks
@testable import Operations
@testable import StatusFixtures

/// A sole producer with Savanna in two regions. East is active, and west could serve alone.
private struct TwoRegions {
    static let head: UInt32 = 412_345_678
    var east = Self.region("east", net: 0, hearing: "west")
    var west = Self.region("west", net: 1, hearing: "east")

    init(_ change: (inout TwoRegions) -> Void = { _ in }) { change(&self) }

    static func policy(threshold: UInt64, thirdPlace: UInt64) -> StatusDocument.FinalizerPolicy {
        let keys = ["east", "west"].flatMap { region in (1...3).map { "KEY-\(region)-\($0)" } }
        return .init(
            threshold: threshold,
            finalizers: keys.map { .init(publicKey: $0, weight: 1, voteLagBlocks: 0) }
                + [.init(publicKey: "THIRD", weight: thirdPlace, voteLagBlocks: 0)])
    }

    private static func region(_ name: String, net: Int, hearing other: String) -> Group {
        var group = name == "east" ? Group() : CheckTests.standby
        group.everywhere { status in
            let id = status.peer.id
            (status.peer.region, status.peer.address) = (name, "10.\(net).0.\(id):8988")
            for index in status.peers.indices {
                status.peers[index].address = "10.\(net).0.\(status.peers[index].id):8988"
            }
            status.regions = [.init(name: other, ageMS: 300)]
            // A sole producer's log has every block of the chain.
            status.production.head?.blockNum = head
            status.nodeos?.finalizerActivation = nil
            status.nodeos?.finalizers = [
                .init(publicKey: "KEY-\(name)-\(id)", lastVoteBlockNum: head, lastVoteMS: 1, shared: false)
            ]
            var queue = StatusDocument.Queue()
            queue.name = "trx"
            status.transactions = .init()
            status.transactions?.queue = queue
            status.evidence.services = [.init(.broker, at: "10.2.0.1:5672")]
            status.evidence.chain?.amongOthers = false
            status.evidence.chain?.activeFinalizers = nil
            status.evidence.chain?.nodeID = "\(name)-\(id)"
            status.evidence.chain?.finalizerPolicy = policy(threshold: 5, thirdPlace: 3)
            status.evidence.chain?.linkedAddresses = [.init(nodeID: "api-node", address: "10.2.0.9:9876")]
        }
        return group
    }

    var view: ClusterView {
        StatusFixtures.view(
            [east, west].flatMap { group in
                group.peers.map { status in
                    var report = missing(status.peer.id, region: status.peer.region)
                    guard !group.silent.contains(status.peer.id) else { return report }
                    report.outcome = .success(PeerAnswer(status: status, at: PeerFixture.inDays(0), roundTrip: 1))
                    return report
                }
            })
    }

    var status: String { view.status(width: 1000) }
    var doctor: String { view.doctor(width: 1000) }
}

@Suite struct StandbyTests {
    private static let dependencies: [(verdict: String, regions: TwoRegions)] = [
        (
            "finality stops",
            TwoRegions {
                $0.west.everywhere {
                    $0.evidence.chain?.finalizerPolicy = TwoRegions.policy(threshold: 4, thirdPlace: 0)
                }
            }
        ),
        (
            "needs THIRD..., of which the chain has no recent vote",
            TwoRegions { $0.west.everywhere { $0.evidence.chain?.finalizerPolicy?.finalizers[6].voteLagBlocks = 13 } }
        ),
        ("peer 3 of west would not", TwoRegions { $0.west.peers[2].transactions = nil }),
        (
            "the broker, 10.0.0.1:5672, runs there",
            TwoRegions { $0.west.everywhere { $0.evidence.services = [.init(.broker, at: "10.0.0.1:5672")] } }
        ),
        (
            "the broker, queue.example:5672, runs there",
            TwoRegions {
                $0.west.everywhere {
                    $0.evidence.services = [.init(.broker, at: "queue.example:5672")]
                    $0.evidence.hosts = [.init("queue.example", addresses: ["10.0.0.1"])]
                }
            }
        ),
        (
            "cannot use the broker: login refused",
            TwoRegions { $0.west.peers[0].transactions?.queue?.brokerProblem = "login refused" }
        ),
        (
            "stops, because",
            TwoRegions { $0.west.everywhere { $0.evidence.services = [.init(.keosd, at: "10.0.0.2:8900")] } }
        ),
        (
            "only east has a p2p link to the node on 10.2.0.9",
            TwoRegions { $0.west.everywhere { $0.evidence.chain?.linkedAddresses = [] } }
        ),
        ("east has not heard west for", TwoRegions { $0.east.everywhere { $0.regions[0].ageMS = 60_000 } }),
        ("west has not heard east for", TwoRegions { $0.west.everywhere { $0.regions[0].ageMS = 60_000 } }),
    ]

    @Test func aStandbyThatCouldServeAloneIsReady() {
        let regions = TwoRegions()
        #expect(regions.view.exitCode == 0 && regions.view.regions[1].readiness?.isReady == true, "\(regions.status)")
        #expect(regions.doctor.contains("west, loss of region east: survives"), "\(regions.doctor)")
    }

    @Test func aDeadNodeosIsOneFindingAndItsRegionComesFirst() throws {
        let regions = TwoRegions {
            $0.west.peers[2].nodeos?.reachable = false
            for id in 1...3 { $0.east.unlink(id, from: "10.1.0.3:9876") }
        }
        #expect(regions.view.regions[0].findings.complaints.isEmpty, "\(regions.status)")
        let titles = regions.status.matches(of: /\n(east|west):\s/).map { String($0.1) }
        #expect(titles == ["west", "east"], "\(regions.status)")
    }

    @Test(arguments: [false, true], [false, true])
    func aNodeosWhoseOnlyLinkIsToADeadOneHasNoFindingUnlessItNeedsOtherProducers(isDead: Bool, amongOthers: Bool) {
        let regions = TwoRegions {
            $0.west.peers[2].nodeos?.reachable = !isDead
            $0.east.peers[1].evidence.chain?.amongOthers = amongOthers
            $0.east.peers[1].evidence.chain?.expectsLinks = true
            $0.east.peers[1].evidence.chain?.linkedNodes = []
            $0.east.peers[1].nodeos?.p2p?.peers = []
            $0.east.unlink(2, from: "10.1.0.3:9876")
        }
        let hasFinding = regions.view.regions[0].findings.contains { $0.check == .p2pLinks }
        #expect(hasFinding == (!isDead || amongOthers), "\(regions.status)")
    }

    @Test func aCommandInTheStandbyRegionNamesTheSwitch() {
        #expect(TwoRegions().view.stepToProduction(in: "west")?.hasSuffix("prodha failover --region west") == true)
    }

    @Test(arguments: [20, 1000]) func aQueueSizeThatDiffersBetweenRegionsIsAFinding(size: Int) {
        let regions = TwoRegions {
            $0.east.everywhere { $0.transactions?.queue?.queueSize = 1000 }
            $0.west.everywhere { $0.transactions?.queue?.queueSize = size }
        }
        #expect(regions.status.contains("1000 in region east") == (size == 20), "\(regions.status)")
    }

    @Test func aThirdPlaceWhoseVotesAreNotReportedProvesNothing() {
        let regions = TwoRegions {
            $0.west.everywhere { $0.evidence.chain?.finalizerPolicy?.finalizers[6].voteLagBlocks = nil }
        }
        #expect(regions.doctor.contains("no peer reports whether they vote"), "\(regions.doctor)")
        #expect(!regions.doctor.contains("west, loss of region east: survives"))
    }

    @Test(arguments: [false, true]) func onlyANodeosOnTheChainCanTellThatItsKeyIsNotRegistered(isOnChain: Bool) {
        let regions = TwoRegions { regions in
            regions.west.everywhere { status in
                status.evidence.chain?.amongOthers = true
                status.nodeos?.finalizers = []
                let key = "KEY-west-\(status.peer.id)"
                status.nodeos?.finalizerActivation = .init(finalizerKey: key, state: .waiting)
            }
            regions.west.peers[0].evidence.chain?.finalizerRegistered = false
            if !isOnChain { regions.west.peers[0].nodeos?.condition = .wrongChain }
        }
        #expect(regions.status.contains("votes stop") == isOnChain, "\(regions.status)")
    }

    @Test func aStandbyWithoutLinksIsNotSaidToReachOtherProducers() {
        let regions = TwoRegions {
            $0.west.everywhere { status in
                status.evidence.chain?.amongOthers = true
                status.evidence.chain?.linkedAddresses = []
            }
        }
        #expect(!regions.doctor.contains("west, loss of region east: survives"), "\(regions.doctor)")
    }

    @Test(arguments: dependencies.indices) func statusDoctorAndThePlanNameWhatOnlyTheActiveRegionHas(_ index: Int) {
        let (verdict, regions) = Self.dependencies[index]
        let view = regions.view
        let plan = Preflight(view.regions, to: "west", kind: .planned)
        for text in [view.status(width: 1000), view.doctor(width: 1000), plan.findings.map(\.text).joined()] {
            #expect(text.contains(verdict), "\(text)")
        }
        #expect(view.exitCode == 2 && view.regions[1].readiness?.isReady == false)
        #expect(!plan.refusals.contains { $0.check == .regionLoss })
    }

    @Test(arguments: [(0, false), (20, false), (21, true)] as [(UInt32, Bool)])
    func theReplicationLagIsThatOfTheStandbysBestNodeos(_ lag: UInt32, isFinding: Bool) {
        let regions = TwoRegions { regions in
            regions.east.everywhere { $0.production.head?.blockNum = TwoRegions.head }
            regions.west.everywhere { status in
                let height = TwoRegions.head - lag - UInt32(status.peer.id - 1)
                status.nodeos?.head?.blockNum = height
                status.evidence.chain?.headAgeMS = 10_700
            }
        }
        let found = regions.view.regions[1].facts?.replicationLag
        #expect(found?.blocks == lag && found?.time == (lag == 0 ? 0 : 10_700))
        #expect(regions.status.contains("replication lag: \(lag) blocks"), "\(regions.status)")
        #expect(regions.view.regions[1].findings.contains { $0.check.name == "replication_lag" } == isFinding)
    }

    @Test func theLostRegionIsTheFirstFindingOfTheStandby() {
        let regions = TwoRegions { regions in
            regions.east.silent = [1, 2, 3]
            regions.west.everywhere { $0.regions[0].ageMS = 60_000 }
        }
        let remedy = regions.view.regions[1].findings.first?.remedy ?? ""
        #expect(remedy.hasSuffix("prodha failover --region west --force --accept-loss"), "\(regions.status)")
    }

    @Test func aStalledFinalityComesFirstWithTheTimeLeft() {
        let regions = TwoRegions { regions in
            regions.east.everywhere { $0.nodeos?.lastIrreversibleBlockNum = TwoRegions.head - 1200 }
            regions.east.cut(1, 3)
        }
        let finding = regions.view.regions[0].findings.first
        #expect(finding?.text.contains("nodeos stops producing in 20 min") == true, "\(regions.status)")
    }
}
