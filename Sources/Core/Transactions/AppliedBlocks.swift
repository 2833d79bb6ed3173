// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import ReplicatedState

/// Decides what the tracker and the queue hear of the group's log: which blocks count, and when the known ones stop counting.
/// A value without clock or I/O.
package struct AppliedBlocks {
    /// A block that is with the parser.
    package struct Job: Hashable, Sendable {
        fileprivate var id: BlockID?
        fileprivate var breaks: UInt64
    }

    package enum Action: Hashable, Sendable {
        /// Answer with `parsed`, in the order of these actions, or at once with `parserIsFull`.
        case parse([UInt8], Job)
        case pass(IrreversibleBlocks.Step)
        /// The block counts only when it is irreversible, so it goes to the `ChainReader`.
        case awaitFinality(CommittedBlock)
        /// The known blocks may not be part of the chain. Tracker, queue and reader must drop them.
        case forget
    }

    package struct Facts {
        /// May already include later entries.
        var state: GroupState
        /// The last block that the reader has read, or else the tracker's.
        var lastKnown: BlockID?
        var keepsFinalBlocksAtBase: (_ upTo: UInt32, _ base: BlockID) -> Bool
        var keepsFinalBlocksAfterSnapshot: (GroupState) -> Bool

        /// The two questions are for the guard, and are asked only if blocks await finality.
        package init(
            state: GroupState, lastKnown: BlockID?,
            keepsFinalBlocksAtBase: @escaping (_ upTo: UInt32, _ base: BlockID) -> Bool,
            keepsFinalBlocksAfterSnapshot: @escaping (GroupState) -> Bool
        ) {
            self.state = state
            self.lastKnown = lastKnown
            self.keepsFinalBlocksAtBase = keepsFinalBlocksAtBase
            self.keepsFinalBlocksAfterSnapshot = keepsFinalBlocksAfterSnapshot
        }
    }

    private let awaitsFinality: Bool
    /// The last applied block that the parser has not returned yet.
    private var lastUnparsed: BlockID?
    /// Counts the breaks in the sequence of applied blocks. Blocks from before a break are out of date.
    private var breaks: UInt64 = 0

    /// - Parameter awaitsFinality: nodeos's irreversible blocks decide about transactions, not the log's.
    package init(awaitsFinality: Bool) { self.awaitsFinality = awaitsFinality }

    /// Must be called for the replica's actions in their order.
    package mutating func follow(_ action: ReplicatedState.Action, _ facts: () -> Facts) -> [Action] {
        switch action {
        case .applied(let entry, .accepted, let block):
            let turned = entry.branchChange.map { follow($0, facts()) } ?? []
            return entry.kind == .block && block != nil ? turned + [parse(entry.payload)] : turned
        case .released(let head): return [parse(head.bytes)]
        case .restored: return restored(facts())
        case .applied, .passedOver, .notice, .write, .send, .load, .answer, .ping, .closeLink, .droppedBlocks: return []
        }
    }

    /// Begins with the state's head. The last blocks of a superseded region are not part of the chain.
    package mutating func begin(with state: GroupState) -> [Action] {
        guard state.region.superseded == nil, let head = state.head else { return [] }
        return [parse(head.bytes)]
    }

    /// - Parameter block: nil if the bytes are malformed.
    package mutating func parsed(_ job: Job, as block: CommittedBlock?) -> [Action] {
        // The reader links blocks by their ids, so one from before a break does no harm.
        if awaitsFinality { return block.map { [.awaitFinality($0)] } ?? [] }
        guard job.breaks == breaks else { return [] }
        if lastUnparsed == job.id { lastUnparsed = nil }
        return [.pass(block.map { .block($0) } ?? .gap)]
    }

    /// The reader gets a missing block from nodeos.
    package mutating func parserIsFull() -> [Action] { awaitsFinality ? [] : [breakOff(.pass(.gap))] }

    private mutating func parse(_ bytes: [UInt8]) -> Action {
        lastUnparsed = (try? BlockHeader(parsingPrefixOf: bytes))?.id
        return .parse(bytes, Job(id: lastUnparsed, breaks: breaks))
    }

    /// A break takes effect at once, so the blocks that are still with the parser are dropped.
    private mutating func breakOff(_ action: Action) -> Action {
        breaks += 1
        lastUnparsed = nil
        return action
    }

    /// The region was superseded, or continues from another block.
    ///
    /// Rule "orphans confirm nothing": the index of transactions forgets the blocks that a forced switch or a rebase
    /// has orphaned. That includes blocks that are still with the parser, and a change that a snapshot hides. Say east
    /// has committed a payment in 51e, and west is forced from 50. If east's index kept 51e, a client that sends the
    /// payment again would be told that it is committed, although the chain lacks it.
    private mutating func follow(_ change: BranchChange, _ facts: Facts) -> [Action] {
        let isOrphaned = change.orphanedFrom != nil
        guard let base = change.base, let header = try? BlockHeader(parsingPrefixOf: base) else {
            return isOrphaned ? [breakOff(.forget)] : []
        }
        if awaitsFinality {
            let isKept =
                !change.isBlind || facts.keepsFinalBlocksAtBase(facts.lastKnown?.blockNumber ?? .max, header.id)
            return isKept && !isOrphaned ? [] : [breakOff(.forget)]
        }
        let last = isOrphaned ? nil : lastUnparsed ?? facts.lastKnown
        if header.id == last { return [] }
        return header.previous == last ? [parse(base)] : [breakOff(.forget), parse(base)]
    }

    private mutating func restored(_ facts: Facts) -> [Action] {
        if awaitsFinality { return facts.keepsFinalBlocksAfterSnapshot(facts.state) ? [] : [breakOff(.forget)] }
        let broken = breakOff(facts.state.region.mayHaveOrphanedBlocks ? .forget : .pass(.gap))
        return [broken] + begin(with: facts.state)
    }
}
