// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// Which nodes the gate links. nodeos chooses its node id anew at each start.
extension P2PGate {
    /// The start of a node id in hex: enough to tell the nodes of a chain apart.
    public static func shortID(_ hex: String) -> String { String(hex.prefix(12)) }

    /// Nil until the local nodeos has sent a handshake.
    public var localNode: String? { localNodeID.map(Self.shortID) }

    /// The nodes at the other end of all links, and of the working ones that carry blocks.
    public var outsideNodes: (all: [String], withBlocks: [String]) {
        let working = links.filter {
            $0.isUp && $0.traffic.carries(.signedBlock) && $0.outside?.isUnresponsive == false
        }
        return (
            links.compactMap(\.outsideNodeID).map(Self.shortID), working.compactMap(\.outsideNodeID).map(Self.shortID)
        )
    }

    private static func shortID(_ id: [UInt8]) -> String { shortID(Hex.encode(Array(id.prefix(8)))) }
}
