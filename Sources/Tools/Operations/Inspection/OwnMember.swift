// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Configuration

extension ClusterClient {
    /// Runs one round of status requests, and finds the peer of this configuration in it. Blocks.
    package func member(_ configuration: Configuration) throws(CommandError) -> ClusterMember {
        let (view, id): (ClusterView, Int) = (clusterView(), configuration.selfID)
        let own: ClusterMember? = view.members.first {
            $0.id == id && $0.status.peer.region == configuration.regionName
        }
        if let own { return own }
        if view.isDenied { throw .denied("the peers refuse the token; run this as root (sudo), or set PRODHA_TOKEN") }
        throw .unreachable("peer \(id) does not answer; start it, and see prodha status")
    }
}
