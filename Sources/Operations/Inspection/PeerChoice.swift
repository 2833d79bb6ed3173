// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API

extension RegionView {
    /// The peer that the operator means; nil when there is none, or more than one.
    public func peer(named name: PeerName) -> Int? {
        let text = name.text
        let found = peers.filter { peer in
            guard let id = peer.id else { return false }
            let api = peer.report.target.api
            let addresses =
                peers.compactMap { other in
                    other.status?.peers.first { $0.id == id }?.address
                } + [peer.status?.peer.address].compactMap { $0 }
            let hosts = (addresses.map { String($0.prefix { $0 != ":" }) } + [api?.host].compactMap { $0 })
            return text == "\(id)" || text == "\(label)/\(id)" || api?.place == text
                || addresses.contains(text) || hosts.contains(text)
        }
        // A number is an id before it is anything else.
        if let exact = found.first(where: { text == "\($0.id ?? -1)" }) { return exact.id }
        return found.count == 1 ? found[0].id : nil
    }

    /// Those that answered, the leader first, then by how much of the log they have.
    var tellers: [PeerView] {
        func rank(_ peer: PeerView) -> (Int, UInt64) { (peer.isLeader ? 1 : 0, peer.status?.raft.commitIndex ?? 0) }
        return peers.filter { $0.status != nil }.sorted { rank($0) > rank($1) }
    }

    func target(of id: Int) -> PeerTarget? { peers.first { $0.id == id }?.report.target }

    /// It produced a moment ago.
    var isSeenProducing: Bool {
        guard case .producing = state, peers.contains(where: { $0.status?.production.head?.committedAt != nil }) else {
            return false
        }
        return quiet.map { $0 <= ClusterView.recentHead } ?? false
    }
}
