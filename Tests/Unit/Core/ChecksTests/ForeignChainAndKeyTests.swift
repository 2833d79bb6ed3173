// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import Testing
import Vocabulary

@testable import StatusFixtures

@Suite struct JoinedChainTests {
    /// A region that hears west, which is on the chain `aa`.
    private func region(log: String?, nodeos: String, isActive: Bool = false, west: RegionActivity = .active) -> Group {
        var report = RegionReportDocument(
            region: "west", peer: 1, epoch: 2, state: west, paused: false, activatedEpoch: 2, current: true,
            leaderID: 1,
            term: 1)
        report.chainID = "aa"
        return Group {
            $0.everywhere {
                ($0.production.regionActive, $0.production.activatedEpoch) = (isActive, isActive ? 3 : .unset)
                ($0.production.chainID, $0.regions) = (log, [.init(name: "west", ageMS: 10, report: report)])
                $0.nodeos?.chainID = nodeos
                $0.nodeos?.condition = log ?? nodeos == nodeos ? .well : .wrongChain
            }
        }
    }

    private func fit(_ group: Group) -> Finding? {
        CheckInput(group.peers[0], others: [], now: PeerFixture.inDays(0)).peerResults.first {
            $0.check.name == "nodeos_fits"
        }?
        .finding
    }

    @Test(arguments: ["bb", "aa"])
    func aRegionOnAnotherChainIsNotReady(nodeos: String) throws {
        let finding = try #require(fit(region(log: "bb", nodeos: nodeos)))
        #expect(finding.severity == .fault && finding.sentence.contains("region is on another chain than west"))
    }

    @Test func aNodeosOnAnotherChainNeedsOneCommand() throws {
        let finding = try #require(fit(region(log: "aa", nodeos: "bb")))
        #expect(finding.sentence.contains("nodeos is on another chain than west"))
        #expect(finding.remedy.hasPrefix("prodha reinit east/1"))
        #expect(fit(region(log: "aa", nodeos: "aa")) == nil)
    }

    /// - Parameter listed: `relay:9876` says that it is on another chain, and the others are down.
    @Test(arguments: [(1, 2, true), (500, 1, true), (500, 2, false)] as [(UInt32, Int, Bool)])
    func aNewRegionThatHearsNoOtherGoesByItsLinks(head: UInt32, listed: Int, isWrong: Bool) {
        var group = region(log: "bb", nodeos: "bb")
        for address in ["relay:9876", "seed:9876"].prefix(listed) { group.unlink(1, from: address) }
        group.everywhere {
            $0.regions[0].report = nil
            ($0.nodeos!.head!.blockNum, $0.evidence.chain!.peersOfOtherChains) = (head, ["relay:9876"])
        }
        #expect((fit(group)?.remedy.contains("region add") == true) == isWrong)
    }

    @Test func neitherAStandbyNorARivalMakesAChainWrong() {
        #expect(fit(region(log: "bb", nodeos: "bb", west: .standby)) == nil)
        #expect(fit(region(log: "bb", nodeos: "bb", isActive: true)) == nil)
    }
}

@Suite struct NamedFinalizerKeyTests {
    private func sentences(_ group: Group) -> [Int: String] {
        let findings = group.findings.filter { $0.check.name == "finalizer_key" }
        return Dictionary(findings.map { ($0.peer ?? 0, $0.sentence) }) { $1 }
    }

    @Test func aSpareThatNamesTheLeadersKeyIsAtFaultAndTheLeadersLossIsNotSurvived() {
        let group = Group { $0.everywhere { $0.nodeos?.finalizerActivation?.finalizerKey = PeerFixture.finalizerKey } }
        #expect(sentences(group).keys.sorted() == [1, 3])
        #expect(sentences(group)[1]?.contains("the finalizer key of the nodeos of peer 2") == true)
        #expect(Group().doctor().contains("loss of peer 2: survives"))
        #expect(!group.doctor().contains("loss of peer 2: survives"))
    }

    @Test func twoPeersThatNameOneUnusedKeyAreBothReported() {
        let group = Group { $0.peers[2].nodeos?.finalizerActivation?.finalizerKey = "PUB_BLS_1" }
        #expect(sentences(group).keys.sorted() == [1, 3] && sentences(group)[3]?.contains("as that of peer 1") == true)
    }

    @Test func anActiveKeyWithWhichNodeosDoesNotVoteIsReportedOnceVotesCouldBeSeen() {
        var group = Group {
            $0.peers[1].nodeos?.finalizerActivation?.finalizerKey = PeerFixture.finalizerKey
            $0.peers[1].nodeos?.finalizers = []
        }
        #expect(sentences(group)[2]?.contains("does not vote with the finalizer key of its file") == true)
        #expect(group.findings.first { $0.check.name == "finalizer_active" }?.cause != nil)
        group.peers[1].peer.uptimeMS = 1000
        #expect(sentences(group).isEmpty)
    }
}
