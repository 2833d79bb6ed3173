// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft

/// Committed blocks that this peer keeps provisional, because another region may have taken over without them.
///
/// A region that regains its quorum commits the entries that were left in its log, before it has asked anybody. After a
/// forced switch, such a block is a rival of the new region's first one. So a block is withheld if a region that was
/// activated later lacks it, or if it is from an earlier term and older than the return gate. It is released on the
/// same evidence that lets a leader produce.
///
/// Each peer decides this by itself and in memory. Snapshots and proposals use the state of the log.
struct WithheldBlocks: Sendable {
    /// In the order of the log.
    private(set) var blocks: [Head] = []
    /// When the last one was applied.
    private(set) var since: Instant?
    private var bytes = 0

    var isEmpty: Bool { blocks.isEmpty }

    mutating func append(_ block: Head, at now: Instant) {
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
    /// The state that the log makes, which is the same on every peer.
    var loggedState: GroupState { withheld.isEmpty ? state : state.settled }

    /// The last entry that may be shown as committed.
    public var lastShownIndex: LogIndex { withheld.blocks.first.map { $0.index - 1 } ?? state.index }

    /// Whether another region has gone on without the log's block of this height, or may have.
    public func mayHaveLost(height: UInt32) -> Bool {
        guard let superseded = state.region.superseded else { return false }
        guard let fork = superseded.by.inherited, blocks.contains(fork) else { return height >= superseded.lostFrom }
        return height > fork.blockNumber
    }

    /// Applies the entry to the state and to the index of blocks, and reports it and its effect on provisional blocks.
    /// - Returns: whether it was accepted, and whether it is a block that is withheld.
    mutating func applyToState(_ entry: Entry, isFromPresentLeader: Bool, at now: Instant) -> (Applied, Bool) {
        var proved = state.head
        if !withheld.isEmpty { state.settle() }
        let ofSurvivor = state.provisional
        let applied = state.apply(entry)
        if applied == .accepted { blocks.applied(entry, leaving: state.head) }
        let new = entry.kind == .block && applied == .accepted ? state.head : nil
        var isWithheld = false
        if let new {
            isWithheld = mustWithhold(new, isFromPresentLeader: isFromPresentLeader, at: now)
            if isWithheld { withheld.append(new, at: now) } else { endWithholding(as: Action.released) }
        } else if !withheld.isEmpty, applied == .accepted, let turn = entry.turn {
            if turn.base != nil || turn.lostFrom != nil { endWithholding { .passedOver($0.block.id) } }
        }
        while let old = withheld.removeExcess(over: raft.settings.limits) {
            proved = old
            actions.append(.released(old))
        }
        if !withheld.isEmpty { state.unsettle(to: proved) }
        actions.append(.applied(entry, applied, isWithheld ? nil : new?.block))
        // An activation without a base has continued from the survivor's block.
        if let ofSurvivor, state.head == ofSurvivor {
            actions.append(ofSurvivor.block.previous == proved?.block.id ? .released(ofSurvivor) : .restored)
        }
        return (applied, isWithheld)
    }

    private func mustWithhold(_ new: Head, isFromPresentLeader: Bool, at now: Instant) -> Bool {
        guard !regions.others.isEmpty else { return false }
        if let successor = regions.activated(after: state.region) { return !successor.includes(new.block) }
        guard let returnGate = regions.returnGate, !isFromPresentLeader else { return false }
        return !regions.isFresh(new, returnGate, at: now)
    }

    /// Must be called after anything that may have changed the state or the reports of the other regions.
    mutating func releaseWithheldBlocks() {
        guard let last = withheld.blocks.last, let since = withheld.since else { return }
        let region = state.region
        let isProved: Bool
        if let successor = regions.activated(after: region) {
            isProved = successor.includes(last.block)
        } else {
            let isVouchedFor = max(region.confirmedAt, region.activatedAt) > last.index
            isProved = isVouchedFor || regions.isConfirmed(region, raft.term) || regions.haveAllAnswered(since: since)
        }
        guard isProved else { return }
        state.settle()
        endWithholding(as: Action.released)
    }

    private mutating func endWithholding(as action: (Head) -> Action) {
        guard !withheld.isEmpty else { return }
        actions += withheld.blocks.map(action)
        withheld = WithheldBlocks()
    }
}

extension RegionReport {
    /// Whether the region, which was activated later than the block's, continued from that block or from above it.
    fileprivate func includes(_ block: BlockRef) -> Bool {
        head == block.id || inherited == block.id || inherited?.blockNumber ?? 0 > block.number
    }
}
