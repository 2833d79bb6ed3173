// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import Raft
import Vocabulary

// How a sole producer's region learns that another one signs, although it cannot hear it. Say west was cut off at block 50 and is
// forced, and then only the p2p links heal. Both regions have irreversible blocks 51, so their nodeos end every link at the
// handshake, and no block ever crosses.

extension Region {
    /// One link proves little: it may have been quicker than the first poll of a region that has just returned.
    private static let shortestFork = Duration.seconds(3)

    /// Whether one of its machines runs a nodeos on a fork that its last report cannot explain.
    /// - Parameter forks: the listed nodes, as `host:port`, whose links still end with a fork, and for how long they have.
    func hasForked(_ forks: [String: ClosedRange<Instant>], heardAt: Instant?) -> Bool {
        let hosts = peers.map(\.api.endpoint.host)
        return forks.contains { node, period in
            let isOfRegion = hosts.contains { node.hasPrefix("\($0):") || node.hasPrefix("[\($0)]:") }
            let isUnexplained = heardAt.map { $0 < period.lowerBound } ?? true
            let isLasting = period.upperBound - period.lowerBound >= Self.shortestFork
            return isOfRegion && isUnexplained && isLasting
        }
    }
}
