// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Guard
import NIOCore

/// The blocks that votes and notices of the local nodeos have named. nodeos sends each over every link, and the gate
/// asks its owner once.
struct P2PNamedBlocks {
    private var proved: RecentIDs<BlockID>
    fileprivate var open: Set<BlockID> = []

    init(limit: Int) { proved = RecentIDs(limit: limit) }

    func isProved(_ id: BlockID) -> Bool { proved.contains(id) }

    fileprivate mutating func settle(_ id: BlockID, isProved: Bool) {
        open.remove(id)
        if isProved { proved.insert(id) }
    }
}

extension P2PGate {
    /// Asks whether a block may be named, unless that question is open. Returns false if too many are.
    func askToName(_ id: BlockID) -> Bool {
        guard !namedBlocks.open.contains(id) else { return true }
        guard namedBlocks.open.count < limits.maxRememberedBlocks else { return false }
        namedBlocks.open.insert(id)
        callOwner { calls, gate in
            calls.mayName(id) { gate.value.settleMessages(naming: id, isProved: $0) }
        }
        return true
    }

    private func settleMessages(naming id: BlockID, isProved: Bool) {
        namedBlocks.settle(id, isProved: isProved)
        for link in links { link.settleMessages(naming: id, isProved: isProved) }
    }
}
