// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Testing
import Vocabulary

@testable import Checks

@Suite struct NodeosFaultTests {
    /// Peer 1 publishes these faults. Its condition is that of the first one.
    private func group(with faults: [NodeosFault]) -> Group {
        Group {
            $0.peers[0].nodeos?.faults = faults.map(\.rawValue)
            $0.peers[0].nodeos?.reachable = !faults.contains(.unreachable)
            if faults.first == .behind { ($0.peers[0].nodeos!.condition, $0.peers[0].nodeos!.distance) = (.behind, 1) }
        }
    }

    private func failedChecks(_ faults: [NodeosFault]) -> [Check] {
        group(with: faults).findings.filter { $0.peer == 1 && $0.severity >= .fault }.map(\.check)
    }

    @Test(arguments: Set(NodeosFault.allCases).subtracting([.behind, .diverged, .linkPastGate, .cannotBeResumed]))
    func aPublishedFaultFailsItsCheckInItsOwnWords(_ fault: NodeosFault) {
        let region = group(with: [fault]).view.regions[0]
        #expect(region.results(of: region.peers[0]).obstacle?.check == fault.check)
        #expect(region.results(of: region.peers[0]).obstacle?.predicate == fault.text)
        #expect(region.isReady(region.peers[0]) == false)
    }

    @Test(arguments: [NodeosFault.behind, .diverged])
    func aMomentBesideTheHeadIsAFindingOnlyOnceNodeosIsUnsteady(_ fault: NodeosFault) {
        #expect(failedChecks([fault]).isEmpty)
        #expect(failedChecks([fault, .unsteady]).contains(fault.check))
    }

    @Test func aFaultIsNotHiddenByAnEarlierOne() {
        #expect(Set(failedChecks([.behind, .clockOff, .unsteady])) == [.nodeosHead, .clock])
    }

    @Test func aNodeosThatIsDownFailsOneCheck() {
        #expect(failedChecks([.unreachable, .lacksVotes, .unsteady, .cannotBeResumed]) == [.nodeosAnswers])
    }

    @Test func aNoteOfTheCheckDoesNotHideItsFault() {
        var group = group(with: [.lastingLinkPastGate])
        group.peers[0].evidence.chain?.closedLinksPastGate = ["192.0.2.9:9876"]
        #expect(group.findings.first { $0.check == .p2pGate }?.severity == .fault)
    }

    @Test func aFaultOfALaterVersionIsLeftOut() {
        var group = Group()
        group.peers[0].nodeos?.faults = ["moon_is_full", "clock_off"]
        #expect(group.peers[0].nodeosFaults == [.clockOff])
    }
}
