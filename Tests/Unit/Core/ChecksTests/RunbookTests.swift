// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Foundation
import Repository
import Testing
import Vocabulary

@testable import Checks
@testable import Operations
@testable import StatusFixtures

@Suite struct RunbookTests {
    private static let events: [(Runbook?, Group)] = [
        (nil, Group()),
        (.machineDown, Group { $0.silent = [3] }),
        (.machineDown, Group { $0.silent = [1, 2, 3] }),
        (.quorumLost, Group { $0.silent = [1, 3] }),
        (.nodeosDown, Group { $0.peers[0].nodeos?.reachable = false }),
        (.powerFailure, Group { $0.everywhere { $0.nodeos?.reachable = false } }),
        (.finalityLost, Group { $0.chain.irreversibleAgeMS = 61_000 }),
        (.regionReturns, Group { $0.peers[0].production.lostTransactions = [.init(epoch: 1_000_000, count: 3)] }),
        (
            .disksLost,
            Group { group in
                group.everywhere { status in
                    (status.raft.role, status.raft.leaderID, status.raft.lease.held) = (.follower, -1, false)
                    (status.production.canProduce, status.production.reason) = (false, .noLeader)
                    status.evidence.voter = status.peer.id == 1
                }
            }
        ),
    ]

    @Test(arguments: events) func theStatusNamesTheRunbookOfEachEvent(runbook: Runbook?, group: Group) {
        #expect(group.view.runbook == runbook)
        #expect(group.status.contains("runbook: \(runbook?.path ?? "")") == (runbook != nil))
    }

    @Test func onlyTheLossOfTheActiveRegionLeadsToAFailover() {
        let silent = (1...3).map { missing($0) }
        #expect(ClusterView(Inspection(reports: silent + standby("west"))).runbook == .regionLost)
        let east = [PeerFixture.follower(1), .leader(), .follower(3)].map(\.report)
        #expect(
            ClusterView(Inspection(reports: east + (1...3).map { missing($0, region: "west") })).runbook != .regionLost)
    }

    @Test(arguments: [[1], [1, 2, 3]]) func aSupersededRegionWithCrashedNodeosHasReturned(down: [Int]) {
        let group = Group { group in
            group.everywhere { status in
                status.production.superseded = .init(by: "west", epoch: 3)
                if down.contains(status.peer.id) { status.nodeos?.reachable = false }
            }
        }
        #expect(group.view.runbook == .regionReturns)
    }

    @Test func eachRunbookIsAPageAndEachPageARunbook() throws {
        let pages = try FileManager.default.contentsOfDirectory(atPath: Repository.file("Documentation/runbooks").path)
        #expect(Set(pages) == Set(Runbook.allCases.map(\.file)))
    }
}
