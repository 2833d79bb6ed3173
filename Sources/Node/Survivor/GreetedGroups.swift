// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft

/// Keeps a peer that starts without data from linking two groups, such as a survivor's and the old one. Groups are
/// compared in the greetings, where such a peer has none. A value without clock or I/O.
struct GreetedGroups {
    /// What each link's peer has greeted with, while this peer knows no group.
    private var links: [PeerID: GroupID?] = [:]
    /// Otherwise the group that this peer learns is a new one, which no link can be older than.
    private var hasMetGroup = false

    mutating func linkUp(_ peer: PeerID, group: GroupID?, own: GroupID?) {
        guard own == nil else { return }
        links[peer] = .some(group)
        if group != nil { hasMetGroup = true }
    }

    mutating func linkDown(_ peer: PeerID) { links[peer] = nil }

    /// A linked peer of another group than this one. It has come first, so this greeting must be refused.
    func rival(of group: GroupID?, greetedBy sender: PeerID) -> PeerID? {
        guard let group else { return nil }
        return links.filter { $0.key != sender && $0.value != nil && $0.value != group }.keys.min()
    }

    /// Call this after each step of the replica.
    /// - Returns: the links that must be greeted again. Their peers may have joined another group meanwhile.
    mutating func toEnd(own: GroupID?) -> [PeerID] {
        guard let own, !links.isEmpty else { return [] }
        defer { links = [:] }
        return hasMetGroup ? links.filter { $0.value != own }.keys.sorted() : []
    }
}
