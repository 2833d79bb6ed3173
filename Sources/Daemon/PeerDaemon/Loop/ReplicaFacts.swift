// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import ReplicatedState

// What several parts of a peer conclude from the replica alone.

extension Replica {
    /// A witness may learn this only from the log, because its file need not have a `nodeos` section.
    /// It is inlined, because a real call would copy the whole replica for each transaction.
    @inline(__always) var hasOtherProducers: Bool { options.producers != .sole || state.producers != .sole }
}
