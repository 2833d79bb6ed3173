// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft

/// Notices that a fork has dropped the group's last block. That is only reported: production does not depend on it.
struct DroppedBlockWatch {
    /// How long the finding is reported, unless the group commits another block before.
    static let memory = Duration.seconds(600)

    fileprivate var askedAbout: BlockID?
    fileprivate var dropped: (id: BlockID, at: Instant)?
}

extension NodeosAttachment {
    /// Asks nodeos once for each turn, when other producers have passed the group's last block.
    func lookForDroppedBlock() {
        observer?.verifyOwnBlocks()
        let (status, state) = (driver.status, group.replica.state)
        guard settings.producers != .all, let own = state.head?.block.id, own != state.region.base else { return }
        let haveOthersPassed =
            status.hasHead(ofOtherThan: settings.producers)
            && status.head?.blockNumber ?? 0 > own.blockNumber + 1
        guard haveOthersPassed, own != droppedBlocks.askedAbout else { return }
        droppedBlocks.askedAbout = own
        client.call(.blockID(own.blockNumber)).assumeIsolated().whenSuccess { [weak self] answer in
            // A nodeos without a block log may no longer have any block of that height.
            guard let self, case .blockID(let found?) = answer, found != own else { return }
            droppedBlocks.dropped = (own, Clock.now())
            if group.isLeader, let text = droppedBlockText { group.announce(.nodeos, text) }
        }
    }

    var droppedBlockText: String? {
        guard let (id, at) = droppedBlocks.dropped, id == group.replica.state.head?.block.id,
            Clock.now() - at < DroppedBlockWatch.memory
        else { return nil }
        return "the chain has gone on without the group's block \(id.blockNumber), \(id.hex)"
    }
}
