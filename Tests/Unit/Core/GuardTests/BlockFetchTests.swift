// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import Testing

@testable import Guard

@Suite struct BlockFetchTests {
    private let start = Instant(nanoseconds: 0)

    /// One step a second, with the goal 110.
    private func steps(heights: [UInt32], delay: Duration, timeout: Duration? = nil) -> [BlockFetch.Step] {
        var fetch = BlockFetch()
        return heights.enumerated().map { second, height in
            fetch.step(upTo: 110, having: height, delay: delay, timeout: timeout, at: start + .seconds(second))
        }
    }

    private func requests(_ steps: [BlockFetch.Step]) -> [Int] { steps.indices.filter { steps[$0] == .ask } }

    @Test func aNodeosThatIsBehindIsHelpedOnlyAfterItHasHadTimeToCatchUp() {
        #expect(requests(steps(heights: Array(repeating: 100, count: 10), delay: BlockFetch.catchUpTime)) == [1, 4, 7])
    }

    @Test func blocksThatKeepComingAreNotInterrupted() {
        let steps = steps(heights: Array(100...109), delay: .zero, timeout: .seconds(4))
        #expect(requests(steps) == [0] && !steps.contains(.over))
    }

    @Test func blocksBeyondTheFirstGoalDoNotProlongTheWait() {
        #expect(steps(heights: Array(109...119), delay: .zero, timeout: .seconds(4)).firstIndex(of: .over) == 5)
    }

    @Test(arguments: [false, true]) func aReturnGivesUpOnlyBlocksThatNoKnownNodeHasNamed(areKnown: Bool) {
        var search = SurvivorSearch()
        search.offers.wasOffered(height: 101, at: start)
        let steps = (0..<300).map { search.listen(above: 100, areBlocksKnown: areKnown, at: start + .seconds($0)) }
        #expect(requests(steps).count == (areKnown ? 100 : 1) && steps.firstIndex(of: .over) == (areKnown ? nil : 3))
    }

    @Test func anUnlistedNodesHigherOfferDoesNotShortenTheLifeOfARealOne() {
        var offers = OfferedBlocks()
        offers.wasOffered(height: .max, at: start)
        offers.wasOffered(height: 101, at: start + .seconds(55))
        #expect(offers.hasOffer(above: 100, at: start + .seconds(70)))
    }
}
