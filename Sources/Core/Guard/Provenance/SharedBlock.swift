// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import ReplicatedState
import Vocabulary

/// A block of a lost region that the continued chain has, too, although it may lie above the reported fork.
///
/// West reports that it went on from block 19. But it may have adopted east's block 20 afterwards, or have made the same empty
/// block in the same slot. East's gates must let that block in, or a nodeos that was restored to block 10 would never pass it.
package struct SharedBlock: Hashable, Sendable {
    package var id: BlockID
    /// The activation of the region whose chain has it. A later forced switch may orphan the block.
    package var epoch: Epoch

    package init(_ id: BlockID, inChainOf epoch: Epoch) {
        self.id = id
        self.epoch = epoch
    }
}
