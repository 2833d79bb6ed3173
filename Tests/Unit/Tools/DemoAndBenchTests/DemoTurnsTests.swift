// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import Testing

@testable import DemoAndBench

/// The demonstration among other producers.
struct DemoTurnsTests {
    /// Slot 0 of this grid begins a turn of the guarded producer: 2000-01-01 plus 1000 rounds.
    private static let grid = SlotGrid(intervalMS: 500, unixMillisecondsAtStart: 946_684_800_000 + 18_000_000)

    /// Plays a chain from slot 2 on. A digit is a peer's block, a letter another producer's, and a dot an empty slot.
    private func play(_ chain: String) -> NodeosScenario {
        var scenario = NodeosScenario(
            state: DemoState(regions: [.single], grid: Self.grid, hasNodeos: true, hasOtherProducers: true))
        for peer in 1...3 { scenario.start(peer) }
        for (slot, maker) in zip(2..., chain) where maker != "." {
            scenario.number += 1
            let (number, time) = (scenario.number, Self.grid.start(of: slot))
            if let peer = maker.wholeNumberValue {
                scenario.state.committed(number: number, slot: slot, by: peer, term: 1, at: time)
            } else {
                scenario.state.produced(number: number, slot: slot, by: maker == "a" ? "alice" : "bob", at: time)
            }
        }
        for peer in 1...3 { scenario.answer(peer, leads: peer == 2, at: Self.grid.start(of: chain.count + 1)) }
        return scenario
    }

    private let others = String(repeating: "a", count: 12) + String(repeating: "b", count: 12)
    private let start = "2222222222"

    @Test func onlyTurnsAfterTheElectionAreCounted() throws {
        let state = play(start + others + "22222.111111" + others + "............" + "a").state
        let turns = try #require(state.turns)
        #expect(turns.finished == 2 && turns.finishedBlocks == 11)
        #expect(
            state.journal.map(\.text).filter { $0.hasPrefix("eosio's turn") } == [
                "eosio's turn: 11 of 12 blocks: 5 by peer 2 and 6 by peer 1", "eosio's turn: 0 of 12 blocks",
            ])
        #expect(state.missedSlots(at: Self.grid.start(of: 84)) == 13)
    }

    @Test func theScreenShowsATurnAsItFills() {
        let chain = start + others + "22222.111111" + others + "1111"
        let screen = DemoScreen(state: play(chain).state, now: Self.grid.start(of: chain.count + 1), hasUnicode: false)
        let lines = screen.lines(next: "").map(\.description)
        #expect(lines.contains { $0.hasPrefix("turns of eosio: 22222.111111 11/12   1111________ 4/12") }, "\(lines)")
        #expect(lines.count <= 23 && lines.allSatisfy { $0.count <= 79 }, "\(lines)")
    }

    @Test(arguments: [
        ("", false), ("222", false), ("22222", true), ("22222222222", false), ("222222222222aaaaa", false),
    ])
    func theLeaderIsKilledOnlyInTheMiddleOfATurn(turn: String, isKilled: Bool) {
        let chain = start + others + turn
        let step = DemoScript(killEvery: .seconds(1), duration: nil)
            .step(play(chain).state, at: Self.grid.start(of: chain.count + 1))
        #expect((step == .kill(peer: 2)) == isKilled, "\(step)")
    }
}
