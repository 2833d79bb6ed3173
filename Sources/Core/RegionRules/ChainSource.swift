// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Guard

/// Where a peer learns how far the chain has come.
package enum ChainSource {
    case guarded(ChainEvidence)
    /// The peer has no nodeos. `fetched` returns a block that it has from another region's log.
    case logs(hasExternalControl: Bool, fetched: (BlockID) -> [UInt8]?)

    var nodeos: ChainEvidence? { if case .guarded(let nodeos) = self { nodeos } else { nil } }
}
