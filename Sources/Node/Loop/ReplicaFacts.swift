// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import ProducerHA
import Raft

// What several parts of a peer conclude from the replica alone.

extension Replica {
    /// As the API shows it: -1 for none.
    var leaderID: Int64 { raft.leader.map { Int64($0.value) } ?? -1 }

    /// A witness may learn this only from the log, because its file need not have a `nodeos` section.
    var hasOtherProducers: Bool { options.producers != .sole || state.producers != .sole }
}
