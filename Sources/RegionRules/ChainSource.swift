// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Guard

/// Where a peer learns how far the chain has come.
package enum ChainSource {
    /// What the guard knows.
    package struct Nodeos {
        let hasRecent: (BlockID) -> Bool
        let laterBlocks: (_ above: UInt32) -> BaseSearch.Hindrance?

        package init(
            hasRecent: @escaping (BlockID) -> Bool, laterBlocks: @escaping (_ above: UInt32) -> BaseSearch.Hindrance?
        ) {
            (self.hasRecent, self.laterBlocks) = (hasRecent, laterBlocks)
        }
    }

    case guarded(Nodeos)
    /// The peer has no nodeos. `fetched` returns a block that it has from another region's log.
    case logs(hasExternalControl: Bool, fetched: (BlockID) -> [UInt8]?)

    var nodeos: Nodeos? { if case .guarded(let nodeos) = self { nodeos } else { nil } }
}
