// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import ReplicatedState
import Vocabulary

/// Checks when a region first shows a block that it had on its way when all its peers went down. If that block is older
/// than the return gate, an operator or the other region must have answered before, and the other region must not have
/// taken over without it.
///
/// It judges by what clients and nodes are given, what operators have done, and what has crossed the network. It does
/// not know which blocks a peer takes for provisional.
struct LeftOverBlocks {
    private struct Unshown {
        var block: BlockRef
        var index: LogIndex?
        /// The slot of the region's newest block when it went down. Nil if it has not gone down since.
        var lastSlot: BlockTimestamp?
    }

    private let name: String
    private let returnGate: Int64
    private var unshown: [Unshown] = []
    private var everSubmitted: Set<BlockID> = []
    private var newestSlot = BlockTimestamp(slot: 0)
    private var published: Set<BlockID> = []
    /// The other region's last activation, and the height and time of the last block that it was told to continue from.
    private var takeOver: (epoch: Epoch, height: UInt32, at: TrueTime)?

    init(region name: String, returnGate: Duration) {
        self.name = name
        self.returnGate = returnGate.inNanoseconds
    }

    /// A left-over block is committed in the log, and nobody has seen it.
    var isWaiting: Bool { unshown.contains { $0.index != nil && $0.lastSlot != nil } }

    mutating func submitted(_ block: BlockRef) {
        newestSlot = max(newestSlot, block.slot)
        if everSubmitted.insert(block.id).inserted { unshown.append(Unshown(block: block)) }
    }

    /// A peer has passed this block to its gate and its tracker, or has told a caller that it is committed.
    mutating func publish(_ id: BlockID) { published.insert(id) }

    mutating func applied(_ entry: Entry) {
        // An operator has taken the responsibility.
        if entry.isOperatorsChoice { return unshown.removeAll() }
        guard entry.kind == .block, let id = entry.blockID else { return }
        if let place = unshown.firstIndex(where: { $0.block.id == id }) { unshown[place].index = entry.index }
    }

    mutating func otherRegionApplied(_ entry: Entry, in other: World) {
        guard entry.kind == .region, entry.isOperatorsChoice else { return }
        takeOver = (other.checkers.region.activatedEpoch, other.checkers.lastBlock?.number ?? 0, other.time)
    }

    /// A report of the other region has arrived.
    /// - Parameter delay: how old its content can be.
    mutating func heardOtherRegion(_ world: World, delay: Int64) {
        var orphanedAbove = UInt32.max
        if let takeOver, takeOver.epoch > world.checkers.region.activatedEpoch, world.time - takeOver.at > delay {
            orphanedAbove = takeOver.height
        }
        unshown.removeAll { $0.lastSlot != nil && $0.block.number <= orphanedAbove }
    }

    /// Must be called after each event.
    /// - Returns: the facts of a broken promise.
    mutating func check(_ world: World) -> String? {
        defer { published = [] }
        if world.hosts.allSatisfy({ $0.replica == nil }) {
            for place in unshown.indices { unshown[place].lastSlot = unshown[place].lastSlot ?? newestSlot }
        }
        var facts: String?
        for place in unshown.indices.reversed() where unshown[place].index != nil {
            guard let way = way(of: unshown[place], in: world) else { continue }
            let shown = unshown.remove(at: place)
            guard let lastSlot = shown.lastSlot else { continue }
            let age = (world.timeOfDay - lastSlot.unixMilliseconds) * 1_000_000
            // The peers go by their own time of day.
            let tolerance = 200_000_000 + (world.hosts.map(\.clock.mostBehind).max() ?? 0)
            guard age > returnGate + tolerance else { continue }
            facts =
                "at \(world.time) ns \(name) shows its left-over block \(shown.block.id) \(way), although the other"
                + " region has taken over without it, or may have"
        }
        return facts
    }

    /// How a client or a node can get the block; nil if none can.
    private func way(of left: Unshown, in world: World) -> String? {
        if published.contains(left.block.id) { return "to a node or a caller" }
        for host in world.hosts.indices {
            guard let replica = world.hosts[host].replica, let index = left.index else { continue }
            let (state, number) = (replica.state, left.block.number)
            let isAtHeight = state.head?.block == left.block || replica.blocks.index(ofHeight: number) == index
            if isAtHeight, replica.hasCommitted(height: number) { return "by its height at peer \(host + 1)" }
            // Once the log records the switch, it names the orphaned blocks, too.
            if state.region.superseded == nil, state.lastShownIndex >= index { return "in peer \(host + 1)'s log" }
        }
        return nil
    }
}

extension Entry {
    /// A confirmation, an activation or a rebase.
    fileprivate var isOperatorsChoice: Bool {
        switch kind {
        case .region: branchChange?.discardsOrphans == true
        case .operation: if case .confirm = Record(encoded: payload) { true } else { false }
        default: false
        }
    }
}
