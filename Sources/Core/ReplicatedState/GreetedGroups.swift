// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft

/// Decides with whom a peer may link, so that a survivor's group and the old one never mix.
///
/// Rule "one group": a peer that starts without data follows one group only, and ends its links to any other. Groups
/// are compared in the greetings, where such a peer has none, so both groups accept it. Say peer 1 has survived alone,
/// peer 2 returns with the old log, and peer 3 starts with an empty disk. With links to both, peer 3 could take entries
/// of two different logs.
struct GreetedGroups {
    /// The peers that were linked to this one when it went on alone.
    var takenAlong: Set<PeerID> = []
    /// What each link's peer has greeted with, while this peer knows no group.
    private var links: [PeerID: GroupID?] = [:]
    /// The same for all links, also after this peer has got its group.
    private var greetings: [PeerID: GroupID?] = [:]
    /// Some peer has greeted with a group. If none has, these peers found a group together, and their links can stay.
    private var hasMetGroup = false
    /// The group of the leader whose log this peer is about to get. A mere link does not count, because it may bring no log.
    private var followed: GroupID?

    mutating func linkUp(_ peer: PeerID, group: GroupID?, own: GroupID?) {
        greetings[peer] = .some(group)
        guard own == nil else { return }
        links[peer] = .some(group)
        if group != nil { hasMetGroup = true }
    }

    mutating func linkDown(_ peer: PeerID) { (links[peer], greetings[peer]) = (nil, nil) }

    /// That peer is linked, and has greeted without a group or with this one.
    func isPresent(_ peer: PeerID, in own: GroupID?) -> Bool {
        guard let group = greetings[peer] else { return false }
        return group == nil || group == own
    }

    func isRival(_ group: GroupID?) -> Bool { followed != nil && group != nil && group != followed }

    /// Call this at the end of each step.
    /// - Returns: the links that must be greeted again. Their peers are of another group, or may have joined one.
    mutating func toEnd(own: GroupID?, leader: PeerID?) -> [PeerID] {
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

package enum GreetingRefusal: Equatable {
    /// A survivor has continued the sender's group. `takesAlong`: the sender was linked to it then, and may rejoin.
    case superseded(by: GroupID, takesAlong: Bool)
    /// This peer has no data yet, and follows the leader of another group than the sender's.
    case joinsOtherGroup
    case ownDataIsSuperseded
}

extension Replica {
    /// Why a peer that greets with this group gets no link.
    package func refusal(ofGreetingFrom sender: PeerID, group: GroupID?) -> GreetingRefusal? {
        if let newest = supersededBy ?? state.groupID, let group, newest.supersedes(group) {
            return .superseded(by: newest, takesAlong: supersededBy == nil && greeted.takenAlong.contains(sender))
        }
        if greeted.isRival(group) { return .joinsOtherGroup }
        return supersededBy == nil ? nil : .ownDataIsSuperseded
    }
}
