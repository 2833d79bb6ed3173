// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope

/// Turns nodeos's reports of its head and its last irreversible block into the sequence of irreversible blocks, on a
/// chain with several producers. A value without clock or I/O.
///
/// Blocks are read while they are reversible, because a nodeos without a block log forgets them afterwards. They are
/// linked by their ids, so a block of another branch never counts.
public struct IrreversibleBlocks: Sendable {
    public enum Step: Hashable, Sendable {
        case block(CommittedBlock)
        /// Blocks before the next one are missing.
        case gap
    }

    public struct Bounds: Hashable, Sendable {
        /// Irreversible blocks that are still fetched after a delay: ten minutes. More are skipped.
        public var backlog: UInt32 = 1200
        /// Errors of nodeos in a row after which a block counts as unavailable.
        public var errors = 8
        /// Slow calls for one block, after which it is never asked for again. The first may have met a stall of nodeos.
        public var slowCalls = 2
        /// Blocks that are kept until they are irreversible. nodeos stops at 3600 of one branch.
        public var blocks = 8192
        /// Their transactions: about 12 MB.
        public var receipts = 250_000

        public init() {}
    }

    private let bounds: Bounds
    private var known: [BlockID: CommittedBlock] = [:]
    private var receiptCount = 0
    private var nodeos: (head: BlockID, irreversible: BlockID)?
    /// The end of the sequence so far.
    private(set) var last: BlockID?
    /// Blocks that nodeos could not supply since its last report.
    private var unavailable: Set<BlockID> = []
    /// Only of blocks above `last`.
    private var slowCalls: [BlockID: Int] = [:]
    private var errors = 0
    /// The block to read from nodeos next.
    public private(set) var wanted: BlockID?

    public init(bounds: Bounds = Bounds()) { self.bounds = bounds }

    private var isFull: Bool { known.count >= bounds.blocks || receiptCount >= bounds.receipts }

    public mutating func nodeosReported(head: BlockID, irreversible: BlockID) -> [Step] {
        if let nodeos, nodeos == (head, irreversible) { return [] }
        nodeos = (head, irreversible)
        unavailable = []
        return advance()
    }

    /// nodeos's last report may be that of an earlier process. Nothing is wanted until the next one, because nodeos
    /// vouches only for blocks that it has applied: it also shows an unlisted node's copy that waits in its fork database.
    public mutating func nodeosLost() { (nodeos, wanted) = (nil, nil) }

    /// Takes a block from nodeos, from the group's log, or from a copy that its id proves.
    public mutating func add(_ block: CommittedBlock) -> [Step] {
        if block.reference.id == wanted { errors = 0 }
        if !isFull, known.updateValue(block, forKey: block.reference.id) == nil {
            receiptCount += block.receipts.count
        }
        return advance()
    }

    /// nodeos does not have the block, or it cannot be read.
    public mutating func skip(_ id: BlockID) -> [Step] {
        errors = 0
        unavailable.insert(id)
        return advance()
    }

    /// nodeos answered with an error that may pass, such as its time limit for a response.
    public mutating func failed(_ id: BlockID) -> [Step] {
        errors += 1
        return errors < bounds.errors ? [] : skip(id)
    }

    /// Counts a call that took nodeos long.
    mutating func allowsCall(afterSlowOneFor id: BlockID) -> Bool {
        slowCalls[id, default: 0] += 1
        return mayAsk(for: id)
    }

    private func mayAsk(for id: BlockID) -> Bool {
        !unavailable.contains(id) && slowCalls[id, default: 0] < bounds.slowCalls
    }

    private mutating func advance() -> [Step] {
        wanted = nil
        guard let nodeos else { return [] }
        let steps = advance(to: nodeos.irreversible)
        guard wanted == nil, !isFull, let floor = last?.blockNumber else { return steps }
        let missing = walk(from: nodeos.head, downTo: floor).end
        if missing.blockNumber > floor, mayAsk(for: missing) { wanted = missing }
        return steps
    }

    private mutating func advance(to irreversible: BlockID) -> [Step] {
        let floor = last?.blockNumber ?? 0
        // A nodeos that was started from a snapshot passes known heights again.
        guard irreversible != last, irreversible.blockNumber >= floor else { return [] }
        let (blocks, end) = walk(from: irreversible, downTo: floor)
        let canBeFetched =
            last != nil && end.blockNumber > floor && end.blockNumber - floor <= bounds.backlog && !isFull
            && mayAsk(for: end)
        if canBeFetched {
            wanted = end
            return []
        }
        let gap: [Step] = end == last ? [] : [.gap]
        last = irreversible
        known = known.filter { $0.key.blockNumber > irreversible.blockNumber }
        slowCalls = slowCalls.filter { $0.key.blockNumber > irreversible.blockNumber }
        receiptCount = known.values.reduce(0) { $0 + $1.receipts.count }
        return gap + blocks.reversed().map { .block($0) }
    }

    /// The known blocks from `top` down, above the height `floor`, and the id below them.
    private func walk(from top: BlockID, downTo floor: UInt32) -> (blocks: [CommittedBlock], end: BlockID) {
        var blocks: [CommittedBlock] = []
        var id = top
        while id.blockNumber > floor, let found = known[id] {
            blocks.append(found)
            id = found.previous
        }
        return (blocks, id)
    }
}
