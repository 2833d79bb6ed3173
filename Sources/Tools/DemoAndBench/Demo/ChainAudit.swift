// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Antelope

/// Compares the committed logs of all peers, and the chains of all nodeos, with each other and with what was
/// acknowledged.
struct ChainAudit: Sendable {
    struct Verdict: Sendable {
        /// The number of heights in the logs.
        var heights: Int
        var peersRead: [Int]
        /// Servers whose log or chain could not be read.
        var unread: [DemoServer] = []
        var heightsWithTwoIDs: [UInt32] = []
        /// Acknowledged, but not in the logs of a quorum of its region.
        var missing: [UInt32] = []
        /// Acknowledged, but neither in the chain that ends with the last block nor reported as orphaned.
        var unchained: [UInt32] = []
        var reportedOrphaned = 0
        /// Reported as orphaned, but in the chain.
        var falselyReported: [UInt32] = []
        /// Acknowledged blocks that are older than every log.
        var unchecked = 0
        var nodeos: Nodeos?
        /// Transactions that a peer reported as committed, and how many of them are in the chain.
        var transactions: (checked: Int, found: Int)?

        var isGood: Bool {
            [heightsWithTwoIDs, missing, unchained, falselyReported].allSatisfy(\.isEmpty) && unread.isEmpty
                && nodeos?.isGood ?? true && transactions.map { $0.checked == $0.found } ?? true
        }
    }

    /// The result of comparing the chains of all nodeos from height 1 on.
    struct Nodeos: Hashable, Sendable {
        var heights: Int
        var chains: Int
        /// Heights at which two nodeos differ, or a nodeos differs from the logs.
        var heightsWithTwoIDs: [UInt32] = []
        /// Heights at which some nodeos has no block.
        var missing: [UInt32] = []
        /// Heights at which another producer's block has replaced the group's, as happens when a block arrives late.
        var dropped: [UInt32] = []

        var isGood: Bool { heightsWithTwoIDs.isEmpty && missing.isEmpty }
    }

    /// The newest blocks that a region acknowledged.
    struct Acknowledged: Sendable {
        /// Fourteen hours with a block every half second.
        private static let kept = 100_000

        private(set) var ids: [BlockID] = []
        fileprivate var forgotten = 0

        mutating func append(_ id: BlockID) {
            ids.append(id)
            guard ids.count >= 2 * Self.kept else { return }
            forgotten += Self.kept
            ids.removeFirst(Self.kept)
        }
    }

    /// With other producers, the chain decides which of the group's blocks count.
    var hasOtherProducers = false

    private var ids: [UInt32: BlockID] = [:]
    private var previous: [BlockID: BlockID] = [:]
    private var holders: [BlockID: Set<Int>] = [:]
    private var lowest: [Int: UInt32] = [:]
    private var chains: [[BlockID?]] = []
    private(set) var unread: [DemoServer] = []

    mutating func add(_ entries: [LogEntryDocument], of peer: Int) {
        for block in entries.lazy.compactMap(\.block) {
            guard let id = BlockID(hex: block.id) else { continue }
            lowest[peer] = min(lowest[peer] ?? .max, block.number)
            holders[id, default: []].insert(peer)
            ids[block.number] = id
            previous[id] = BlockID(hex: block.previous)
        }
    }

    /// The ids of a nodeos's blocks from height 1 on; nil where it has none.
    mutating func add(chain: [BlockID?]) { chains.append(chain) }

    mutating func couldNotRead(_ server: DemoServer) { unread.append(server) }

    /// - Parameters:
    ///   - acknowledged: by region.
    ///   - end: the last block of all; nil if only one region can have made any.
    ///   - orphaned: blocks that regions reported as orphaned.
    func verdict(
        _ acknowledged: [DemoRegion: Acknowledged], end: BlockID? = nil, orphaned: Set<BlockID> = []
    ) -> Verdict {
        let kept = Dictionary(grouping: holders.keys.filter { !orphaned.contains($0) }, by: \.blockNumber)
        var verdict = Verdict(
            heights: ids.count,
            peersRead: acknowledged.keys.flatMap(\.peers).sorted().filter { !unread.contains(.prodha($0)) },
            unread: unread.sorted { $0.name < $1.name },
            heightsWithTwoIDs: kept.filter { $0.value.count > 1 }.keys.sorted(), reportedOrphaned: orphaned.count,
            nodeos: compareChains())
        for (region, blocks) in acknowledged { check(blocks, of: region, &verdict) }
        verdict.missing.sort()
        if let end { follow(from: end, acknowledged.values.flatMap(\.ids), orphaned, &verdict) }
        return verdict
    }

    private func check(_ blocks: Acknowledged, of region: DemoRegion, _ verdict: inout Verdict) {
        verdict.unchecked += blocks.forgotten
        for id in blocks.ids {
            // A log that begins above the block has it in its snapshot.
            let above = region.peers.count { lowest[$0] ?? 0 > id.blockNumber }
            let holding = region.peers.count { holders[id]?.contains($0) ?? false }
            let covering = region.peers.count { lowest[$0] ?? .max <= id.blockNumber }
            if above == region.peers.count {
                verdict.unchecked += 1
            } else if holding + above < region.quorum || covering == 0 {
                verdict.missing.append(id.blockNumber)
            }
        }
    }

    /// Follows the chain from its end as far down as the logs reach.
    private func follow(
        from end: BlockID, _ acknowledged: [BlockID], _ orphaned: Set<BlockID>, _ verdict: inout Verdict
    ) {
        var chain: Set<BlockID> = [end]
        var lowest = end
        while let before = previous[lowest], holders[before] != nil {
            chain.insert(before)
            lowest = before
        }
        // The chain is broken if a log has a block directly below its lowest one, which is then not its parent.
        let hasBlockBelow = holders.keys.contains { $0.blockNumber + 1 == lowest.blockNumber && !orphaned.contains($0) }
        let isBroken = hasBlockBelow || holders[end] == nil
        verdict.unchained = acknowledged.filter { id in
            !chain.contains(id) && !orphaned.contains(id) && (isBroken || id.blockNumber >= lowest.blockNumber)
        }.map(\.blockNumber).sorted()
        verdict.falselyReported = chain.intersection(orphaned).map(\.blockNumber).sorted()
    }

    private func compareChains() -> Nodeos? {
        guard !chains.isEmpty else { return nil }
        var result = Nodeos(heights: chains.map(\.count).max() ?? 0, chains: chains.count)
        for height in 0..<result.heights {
            let number = UInt32(height + 1)
            let all = chains.map { height < $0.count ? $0[height] : nil }
            if all.contains(nil) { result.missing.append(number) }
            guard Set((all + [ids[number]]).compactMap { $0 }).count > 1 else { continue }
            if hasOtherProducers, Set(all.compactMap { $0 }).count == 1 {
                result.dropped.append(number)
            } else {
                result.heightsWithTwoIDs.append(number)
            }
        }
        return result
    }
}
