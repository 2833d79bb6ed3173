// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import RegionRules
import Testing
import Vocabulary

@testable import PeerDaemon
@testable import ReplicaFixtures
@testable import ReplicatedState

@Suite struct RegionReportTests {
    private func other(_ number: UInt32) throws -> BlockID { try Chain.ref(.other(number)).id }

    @Test func recentBlocksAreSharedWithOtherRegionsUntilTheRegionIsSuperseded() throws {
        var state = try Replica.active(at: .other(220)).state
        #expect(try [221, 220, 120, 119].map { state.mayShare(try other($0)) } == [false, true, true, false])
        #expect(!GroupState().mayShare(try other(1)))
        let west = RegionReport(name: "west", epoch: 9, activity: .active, activatedEpoch: 9, isCurrent: true)
        state.region.superseded = .init(by: west, orphanedFrom: 151, head: state.head?.block.id, at: 0)
        for number in [150, 151, 220] as [UInt32] { #expect(!state.mayShare(try other(number))) }
    }

    /// How the fork point is derived from another region's report.
    @Test func theLowestReportedForkIsUsedUnlessTheBaseIsKnownHere() throws {
        func forkHeight(base: UInt32?, inherited: UInt32?, here: UInt32? = nil, head: UInt32? = nil) throws -> UInt32? {
            func reference(_ number: UInt32?) throws -> BlockReference? {
                try number.map { BlockReference(try other($0)) }
            }
            let document = RegionReportDocument(
                region: "west", peer: 4, epoch: 9, state: .active, paused: false, activatedEpoch: 9, current: true,
                leaderID: 4, term: 2, base: try reference(base), inherited: try reference(inherited))
            var own = GroupState().region
            own.inherited = try here.map { try other($0) }
            let read = RegionReport(document, heardBy: own, on: try head.map { try other($0) })
            return try #require(read).inherited?.blockNumber
        }
        for here in [nil, 120] as [UInt32?] {
            #expect(try forkHeight(base: nil, inherited: nil, here: here) == nil)
            #expect(try forkHeight(base: 300, inherited: 100, here: here) == 100)
        }
        // The other region continues from its own last block, which this region also inherited.
        #expect(try forkHeight(base: 120, inherited: 50, here: 120) == 120)
        // The other region's base is this region's head.
        #expect(try forkHeight(base: 120, inherited: 50, here: 100, head: 120) == 120)
        #expect(try forkHeight(base: 120, inherited: 50, here: 100, head: 121) == 50)
        // A region may not know its inherited block.
        #expect(try forkHeight(base: 120, inherited: nil) == 120)
    }
}
