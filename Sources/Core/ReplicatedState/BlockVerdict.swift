// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import Vocabulary

/// Whether nodeos may accept a block from other nodes.
public enum BlockVerdict: Hashable, Sendable {
    case accept
    /// A committed block of this height has another id.
    case conflictsWithHead
    /// The block is above the head, and must wait until it is committed.
    case notCommitted
    /// The block must have the same id as the one in this entry.
    case compareWithEntry(LogIndex)
}

extension GroupState {
    /// A standby region accepts all blocks. An active region accepts only those that it committed.
    public func verdict(number: UInt32, id: BlockID, blocks: BlockIndex) -> BlockVerdict {
        // The region may be active, as long as its state is unknown.
        guard region.epoch.isSet else { return .notCommitted }
        guard region.activity == .active, let head else { return .accept }
        if number > head.block.number { return .notCommitted }
        if number == head.block.number { return id == head.block.id ? .accept : .conflictsWithHead }
        if let index = blocks.index(ofHeight: number) { return .compareWithEntry(index) }
        return .accept
    }
}
