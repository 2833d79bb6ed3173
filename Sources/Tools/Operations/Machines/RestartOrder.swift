// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks

/// The order in which `restart --all` takes the machines.
enum RestartOrder {
    struct Peer: Equatable {
        var region: String
        var id: Int
        var isInActiveRegion: Bool = false
        var isLeader: Bool = false
        /// An earlier restart has left it in maintenance.
        var isUnfinished: Bool = false

        var label: String { "\(region)/\(id)" }
    }

    /// An unfinished restart comes first, because every other machine of its region refuses until that has ended. The
    /// standby regions come next, so that a bad file or package shows where it costs no block. In each region the leader
    /// comes last, so that leadership moves only once, to a peer that is already restarted.
    static func sorted(_ peers: [Peer]) -> [Peer] {
        func rank(_ peer: Peer) -> (Int, Int, String, Int, Int) {
            (peer.isUnfinished ? 0 : 1, peer.isInActiveRegion ? 1 : 0, peer.region, peer.isLeader ? 1 : 0, peer.id)
        }
        return peers.sorted { rank($0) < rank($1) }
    }
}

extension RestartOrder.Peer {
    init(_ member: ClusterMember) {
        self.init(
            region: member.status.peer.region, id: member.id, isInActiveRegion: member.region.isActive != false,
            isLeader: member.peer.isLeader, isUnfinished: member.maintenancePurpose == .restart)
    }
}
