// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft

/// Decides with whom a peer may link, so that a survivor's group and the old one never mix. Groups are compared in the
/// greetings, where a peer that starts without data has none. A value without clock or I/O.
package struct GreetedGroups {
    package enum Refusal: Equatable {
        /// A survivor has continued the sender's group. `takesAlong`: the sender was linked to it then, and may rejoin.
        case superseded(by: GroupID, takesAlong: Bool)
        /// This peer has no data yet, and follows the leader of another group than the sender's.
        case joinsOtherGroup
        case ownDataIsSuperseded
    }

    /// The peers that were linked to this one when it went on alone.
    package var takenAlong: Set<PeerID> = []
    /// What each link's peer has greeted with, while this peer knows no group.
    private var links: [PeerID: GroupID?] = [:]
    /// Otherwise the group that this peer learns is a new one, which no link can be older than.
    private var hasMetGroup = false
    /// The group of this peer's leader, until its log says so. A link alone binds nobody: its peer may never send a log.
    private var followed: GroupID?

    package init() {}

    package func refusal(of sender: PeerID, group: GroupID?, at replica: Replica) -> Refusal? {
        let latest = replica.supersededBy
        if let newest = latest ?? replica.state.groupID, let group, newest.supersedes(group) {
            return .superseded(by: newest, takesAlong: latest == nil && takenAlong.contains(sender))
        }
        if isRival(group) { return .joinsOtherGroup }
        return latest == nil ? nil : .ownDataIsSuperseded
    }

    package mutating func linkUp(_ peer: PeerID, group: GroupID?, own: GroupID?) {
        guard own == nil else { return }
        links[peer] = .some(group)
        if group != nil { hasMetGroup = true }
    }

    package mutating func linkDown(_ peer: PeerID) { links[peer] = nil }

    func isRival(_ group: GroupID?) -> Bool { followed != nil && group != nil && group != followed }

    /// Call this after each step of the replica.
    /// - Returns: the links that must be greeted again. Their peers are of another group, or may have joined one.
    package mutating func toEnd(own: GroupID?, leader: PeerID?) -> [PeerID] {
        guard let own else {
            followed = leader.flatMap { links[$0] ?? followed }
            return links.filter { isRival($0.value) }.keys.sorted()
        }
        followed = nil
        guard !links.isEmpty else { return [] }
        defer { links = [:] }
        return hasMetGroup ? links.filter { $0.value != own }.keys.sorted() : []
    }
}
