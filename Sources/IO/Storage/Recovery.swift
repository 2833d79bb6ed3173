// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import ReplicatedState

/// The state with which a peer restarts.
public struct Recovery: Sendable {
    public var replica: Replica

    /// Rebuilds the replica from the snapshot and the log.
    public init(
        from store: Store, settings: Settings, options: Replica.Options, randomSeed: UInt64, at now: Instant
    ) throws(StoreError) {
        var state = GroupState()
        var blocks = BlockIndex()
        var sizes: LogSizes = LogSizes()
        var tail: [Entry] = []
        var replayedBytes = 0
        let commit = store.ownState.commit
        let contents = try store.contents { (snapshot) throws(StoreError) in
            guard let snapshot else { return }
            guard let kept = GroupState(snapshot) else {
                throw .damaged(path: "the snapshot", reason: "it is of a kind that this version does not know")
            }
            state = kept
            blocks = try Self.blocks(of: store, after: store.peer.base.index, through: state, sizes: &sizes)
        } _: { (entry) throws(StoreError) in
            if entry.index > commit {
                tail.append(entry)
            } else {
                replayedBytes += entry.payload.count
                sizes.append(entry.index, bytes: entry.payload.count)
                if state.apply(entry) == .accepted { blocks.applied(entry, leaving: state.lastBlock) }
            }
        }
        // The configured members must match the stored ones only until the log defines the members.
        if let changed = store.changedShape, state.members == nil { throw changed }
        var hardState = contents.hardState
        hardState.commit = max(hardState.commit, state.index)
        var recovered = RecoveredLog(
            hardState: hardState, baseIndex: contents.base.index, baseTerm: contents.base.term, terms: contents.terms,
            lastIndex: contents.lastIndex, applied: state.index,
            tail: tail, members: state.members?.raft)
        if let stored = try store.watermarks(), stored.group == state.groupID { recovered.watermarks = stored.peers }
        let raft = RaftCore(
            settings: settings, recovered: recovered, randomSeed: randomSeed,
            hasLowPriority: state.hasLowPriority(settings.id, first: options.members), at: now)
        replica = Replica(
            raft: raft, state: state, blocks: blocks, lastSnapshot: contents.snapshot?.index ?? 0, options: options,
            flag: contents.flag, bytesSinceSnapshot: replayedBytes, sizes: sizes)
    }

    /// Indexes the blocks and sizes of entries that are still in the log, although the snapshot includes them.
    private static func blocks(
        of store: Store, after base: LogIndex, through state: GroupState, sizes: inout LogSizes
    ) throws(StoreError) -> BlockIndex {
        var blocks = BlockIndex()
        let refused = Set(state.refused)
        var next = base + 1
        while next <= state.index {
            // Some changes of the region and some records concern blocks. Only their payloads show which.
            var turning: LogIndex?
            try store.outlines(from: next, through: state.index, .noPayload) { outline in
                let entry = outline.entry
                next = entry.index + 1
                sizes.append(entry.index, bytes: outline.size)
                if refused.contains(entry.index) { return true }
                if let height = outline.height { blocks.append(number: height, index: entry.index) }
                turning = entry.kind.mayTurn ? entry.index : nil
                return turning == nil
            }
            guard let turning else { break }
            for entry in try store.entries(from: turning, through: turning) {
                guard let change = entry.branchChange else { continue }
                try blocks.follow(change) { (index) throws(StoreError) in try header(of: store, at: index) }
                if let id = entry.blockID { blocks.append(number: id.blockNumber, index: turning) }
            }
        }
        for index in blocks.highest(BlockIndex.idsKept) {
            if let entry = try header(of: store, at: index) { blocks.remember(entry) }
        }
        return blocks
    }

    private static func header(of store: Store, at index: LogIndex) throws(StoreError) -> Entry? {
        try store.page(of: index...index, .header).first?.entry
    }
}
