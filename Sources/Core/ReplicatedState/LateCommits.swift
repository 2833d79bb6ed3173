// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import Vocabulary

// When a committed block becomes provisional, and when it is released.
//
// A region that regains its quorum commits the entries that were left in its log, before it has asked anybody. After a
// forced switch, such a block is a rival of the new region's first one.
//
// Rule "late block": a block is provisional if a region that was activated later lacks it, or if it is older than the
// return gate and may be from before the region was away. It is released on the same evidence that lets a leader
// produce (`Replica.releaseLateBlocksOnProof`). Without that evidence it is never shown, and after a take-over it
// counts as orphaned (`Replica.mayHaveOrphaned`).
//
// Say east loses its power while block 51e is on the disks of peers 1 and 2, but not known to be committed. West is
// forced from 50 and makes 51w. An hour later east starts, peer 1 is elected, and Raft commits 51e with the first entry
// of the new term. If the gate sent it then, nodes would get a second block 51, and waiting clients would be told that
// their transactions are in it.
//
// Each peer decides this by itself, and keeps the result in its `GroupState`, which `Replica.keepSnapshotIfDue` stores.

/// The late blocks that are still to be reported to the gate and the tracker, in the order of the log. It decides
/// nothing about what is shown: a snapshot has only the last block, and the others are then a gap for the tracker.
struct ReleaseQueue: Sendable {
    private(set) var blocks: [Head] = []
    /// Only answers of other regions from this time on count. Nil until the first step after a start or a snapshot.
    var since: Instant?
    private var bytes = 0

    init(_ state: GroupState = GroupState()) {
        if let doubt = state.doubt, doubt.origin != .survival { append(doubt.block, at: nil) }
    }

    mutating func append(_ block: Head, at now: Instant?) {
        blocks.append(block)
        bytes += block.bytes.count
        since = now
    }

    /// Removes the oldest block if no leader could have left the later ones uncommitted behind it. This peer then only
    /// catches up on a block that was committed in its time.
    mutating func removeExcess(over limits: Limits) -> Head? {
        guard let first = blocks.first, let last = blocks.last else { return nil }
        let bytesBetween = bytes - first.bytes.count - last.bytes.count
        guard blocks.count > limits.uncommittedEntries || bytesBetween > limits.uncommittedBytes else { return nil }
        bytes -= first.bytes.count
        return blocks.removeFirst()
    }
}

extension Replica {
    /// Whether another region has gone on without the log's block of this height, or may have.
    public func mayHaveOrphaned(height: UInt32) -> Bool {
        state.region.superseded?.mayCover(height: height, logHas: blocks.contains) ?? false
    }

    /// Whether the log's block of this height, if it has one, may be called committed.
    public func hasCommitted(height: UInt32) -> Bool {
        state.head.map { height <= $0.block.number } == true && !mayHaveOrphaned(height: height)
    }

    /// Applies the entry to the state and to the index of blocks, and reports it and its effect on provisional blocks.
    /// - Returns: whether it was accepted, and whether it is a block that is provisional.
    mutating func applyToState(_ entry: Entry, isFromPresentLeader: Bool, at now: Instant) -> (Applied, Bool) {
        let (proved, doubt) = (state.head, state.doubt)
        let applied = state.apply(entry)
        if applied == .accepted { blocks.applied(entry, leaving: state.lastBlock) }
        let new = entry.kind == .block && applied == .accepted ? state.lastBlock : nil
        let isProvisional = new.map { isLate($0, isFromPresentLeader: isFromPresentLeader, at: now) } ?? false
        if let new, isProvisional {
            state.unsettle(to: proved, as: doubt?.origin ?? .lateCommit(from: new.index))
            enqueue(new, at: now)
        } else if new != nil {
            release()
        } else if state.doubt == nil {
            emptyReleaseQueue { .passedOver($0.block.id) }
        } else if applied == .accepted, !releaseQueue.blocks.isEmpty, entry.isHandOver {
            release()
        }
        actions.append(.applied(entry, applied, isProvisional ? nil : new?.block))
        // An activation without a base has continued from the survivor's block.
        if let doubt, doubt.origin == .survival, state.head == doubt.block {
            actions.append(doubt.block.block.previous == proved?.block.id ? .released(doubt.block) : .restored)
        }
        return (applied, isProvisional)
    }

    private func isLate(_ new: Head, isFromPresentLeader: Bool, at now: Instant) -> Bool {
        guard !regions.others.isEmpty else { return false }
        if let successor = regions.activated(after: state) { return !successor.includes(new.block) }
        let isNew = isFromPresentLeader && !regions.mayPredateAbsence(state.region, raft.term, at: now)
        guard let returnGate = regions.returnGate, !isNew else { return false }
        return !regions.isFresh(new, returnGate, at: now)
    }

    private mutating func enqueue(_ new: Head, at now: Instant) {
        releaseQueue.append(new, at: now)
        while let old = releaseQueue.removeExcess(over: raft.settings.limits) {
            state.unsettle(to: old, as: .lateCommit(from: old.index + 1))
            actions.append(.released(old))
        }
    }

    /// Must be called after anything that may have changed the state or the reports of the other regions.
    mutating func releaseLateBlocksOnProof(at now: Instant) {
        guard let last = releaseQueue.blocks.last else { return }
        let since = releaseQueue.since ?? now
        releaseQueue.since = since
        let region = state.region
        if let successor = regions.activated(after: state) {
            if successor.includes(last.block) { release() }
            return
        }
        // A region that is active with the same epoch has answered, but may have a rival.
        guard !regions.isInConflict(region) else { return }
        let isVouchedFor = max(region.confirmedAt, region.activatedAt) > last.index
        // The return gate may have been turned off since. A leader would then produce without asking.
        let isAnswered = regions.returnGate == nil || regions.haveAllAnswered(since: since, state)
        if isVouchedFor || isAnswered || regions.isConfirmed(region, raft.term) { release() }
    }

    /// A later region that does not name this leader's late block, while no entry says that the block may be orphaned. Its
    /// fork point can lie above the block, if it is the second to take over.
    var successorWithoutLateBlock: RegionReport? {
        guard let last = releaseQueue.blocks.last, let proposed, proposed.head == last else { return nil }
        return proposed.region.superseded == nil ? regions.activated(after: proposed) : nil
    }

    private mutating func release() {
        state.settle()
        emptyReleaseQueue(as: Action.released)
    }

    private mutating func emptyReleaseQueue(as action: (Head) -> Action) {
        guard !releaseQueue.blocks.isEmpty else { return }
        actions += releaseQueue.blocks.map(action)
        releaseQueue = ReleaseQueue()
    }
}

extension Entry {
    /// A planned switch hands over only once the leader's head is final, and the new region's nodeos have it.
    fileprivate var isHandOver: Bool {
        guard kind == .region, let change = RegionChange(encoded: payload) else { return false }
        return change.activity == .activating && change.switchID != nil
    }
}

extension RegionReport {
    /// Whether the region, which was activated later than the block's, names it. A higher block of it proves nothing.
    fileprivate func includes(_ block: BlockRef) -> Bool { head == block.id || inherited == block.id }
}
