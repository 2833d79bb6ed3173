// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Checks

/// The regions for whose peers a round of status requests waits. The others are still asked, because they may be needed as
/// relays.
enum RegionScope: Sendable {
    case all
    /// Nil for the default region.
    case only(String?)

    /// - Parameter home: the default region. It is awaited in place of one that is not listed, which its peers may know.
    func awaited(among targets: [PeerTarget], home: String?) -> [PeerTarget] {
        guard case .only(let name) = self else { return targets }
        let named: [PeerTarget] = targets.filter { name != nil && $0.region?.lowercased() == name?.lowercased() }
        return named.isEmpty ? targets.filter { $0.region == home } : named
    }
}

extension ClusterClient {
    /// A view of one region, for which a silent other region costs no timeout.
    /// - Returns: the view of all regions if there is none of that name, so that an error can list them.
    func clusterView(ofRegion name: String?) -> ClusterView {
        let view: ClusterView = ClusterClient(self, timeoutMS: timeoutMS, scope: .only(name)).clusterView()
        return view.region(named: name) == nil ? clusterView() : view
    }
}
