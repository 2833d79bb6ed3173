// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Testing
import Vocabulary

@testable import Checks
@testable import Operations
@testable import StatusFixtures

/// `prodha status` names the situations that the guarantees exclude.
struct KnownLimitsTests {
    private func nodeos(_ condition: NodeosCondition, distance: Int64 = 0, problem: String? = nil)
        -> StatusDocument.Nodeos
    {
        var nodeos = StatusDocument.Nodeos(
            http: "http://127.0.0.1:8888", reachable: condition != .unreachable, condition: condition)
        nodeos.head = BlockReference(blockNum: UInt32(1034 - distance), blockID: "0000040aff")
        nodeos.distance = distance
        nodeos.problem = problem
        return nodeos
    }

    /// Peer 1 leads, and peer 3 is a witness.
    private func status(leader: StatusDocument.Nodeos, second: StatusDocument.Nodeos? = nil) -> String {
        let one = PeerFixture.leader(1) {
            ($0.can, $0.reason, $0.lease, $0.nodeos) = (false, .nodeosDiverged, true, leader)
        }
        let two = second.map { PeerFixture(id: 2, leader: 1, nodeos: $0).report } ?? missing(2)
        return StatusScreen(width: 1000).lines(view([one.report, two, PeerFixture(id: 3, leader: 1).report])).joined()
    }

    @Test func theStopOnAnOrphanedBlockIsNamedWithItsRemedy() {
        for second in [nil, nodeos(.unreachable)] {
            let text = status(leader: nodeos(.diverged), second: second)
            #expect(
                text.contains(
                    "the nodeos of peer 1 holds an abandoned block 1034, and leaves it only for block 1035"))
            #expect(text.contains("bring back the peer that made the committed block 1034"))
        }
    }

    @Test func otherDivergencesAreNotReportedAsAnOrphanedBlock() {
        for text in [
            status(leader: nodeos(.diverged), second: nodeos(.well)),
            status(leader: nodeos(.diverged, distance: 1)),
            status(leader: nodeos(.diverged, problem: "it has left the group's chain")),
        ] {
            #expect(!text.contains("abandoned block"))
        }
    }
}
