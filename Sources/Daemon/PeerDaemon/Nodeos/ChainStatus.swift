// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Guard
import Raft
import RegionRules
import Vocabulary

// What the status says about nodeos's place on the chain.

extension NodeosAttachment {
    func describeChain(in document: inout StatusDocument.Nodeos) {
        let now = Clock.now()
        document.scheduled = nodeosGuard.isScheduled
        document.scheduledForMS = turns.enteredAt.map { Milliseconds(now - $0) }
        if let head = nodeosGuard.ownAnnouncedHead(at: now),
            nodeosGuard.isAhead(head, of: status.head?.blockNumber ?? 0)
        {
            document.announcedHead = .init(blockNum: head.height, by: head.source)
        }
        document.describeBlocksFromElsewhere(at: nodeosGuard, facts)
    }
}
