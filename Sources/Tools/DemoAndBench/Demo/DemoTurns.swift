// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import Antelope
import Vocabulary

/// The turns of the guarded producer on a chain with several producers, and which peers have filled them.
struct DemoTurns: Sendable {
    struct Turn: Hashable, Sendable {
        let firstSlot: Int
        /// For each slot, the peer that made its block.
        var makers = [Int?](repeating: nil, count: DemoTurns.length)

        var blocks: Int { makers.count { $0 != nil } }

        /// "12 of 12 blocks: 5 by peer 2 and 7 by peer 1".
        var text: String {
            let peers = makers.compactMap { $0 }.reduce(into: [Int]()) { if !$0.contains($1) { $0.append($1) } }
            let shares = peers.map { peer in "\(makers.count { $0 == peer }) by peer \(peer)" }
            return "\(blocks) of \(DemoTurns.length) blocks" + (shares.isEmpty ? "" : ": \(enumeration(shares))")
        }
    }

    /// The number of consecutive slots that the chain gives each producer.
    static let length = Int(ProducerSchedule.turn)
    /// The producer of the genesis block, which the peers guard.
    static let own = "eosio"
    static let others = ["alice", "bob"]
    /// The chain's schedule. The slot's number decides whose turn it is, and the first turn is that of `own`.
    static let schedule = [own] + others
    private static let round = length * schedule.count
    /// As many turns as the screen shows.
    private static let kept = 3
    /// A leader that dies after one of these blocks, counted from 0, dies in the middle of the turn.
    private static let middle = 3...7

    private let grid: SlotGrid
    /// The slot of the first block of another producer. Until then the guarded one has all slots, and no turns.
    private(set) var since: Int?
    /// The latest turns. The last one may be in progress.
    private(set) var recent: [Turn] = []
    private(set) var finished = 0
    /// The blocks of all finished turns.
    private(set) var finishedBlocks = 0
    private var isOpen = false

    init(grid: SlotGrid) { self.grid = grid }

    /// The number of slots since the guarded producer's turn began.
    private func position(of slot: Int) -> Int { Int(grid.timestamp(of: slot)?.slot ?? 0) % Self.round }

    func producer(of slot: Int) -> String { since == nil ? Self.own : Self.schedule[position(of: slot) / Self.length] }
    func nextTurn(after slot: Int) -> Int { slot - position(of: slot) + Self.round }
    func isInMiddleOfTurn(_ slot: Int) -> Bool { isOpen && Self.middle.contains(position(of: slot)) }

    /// Records a block of the chain, and returns the turn that it has ended.
    /// - Parameter peer: nil for a block of another producer.
    mutating func record(slot: Int, by peer: Int?) -> Turn? {
        if peer == nil, since == nil { since = slot }
        let position = position(of: slot)
        guard let since, slot - position > since else { return nil }
        // A turn without any block is noticed at the next producer's first one.
        if recent.last?.firstSlot != slot - position {
            _ = close()
            recent = (recent + [Turn(firstSlot: slot - position)]).suffix(Self.kept)
            isOpen = true
        }
        if position < Self.length { recent[recent.count - 1].makers[position] = peer }
        return position >= Self.length - 1 ? close() : nil
    }

    private mutating func close() -> Turn? {
        guard isOpen, let turn = recent.last else { return nil }
        isOpen = false
        finished += 1
        finishedBlocks += turn.blocks
        return turn
    }
}
