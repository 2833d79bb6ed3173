// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import ReplicatedState
import Vocabulary

// Operators who add and remove members, and what becomes of the machines.

extension World {
    var inService: [Int] { hosts.indices.filter { hosts[$0].isInService } }

    /// Adds the next spare machine, which may run already, or removes a member.
    func changeMembers(_ host: Int) {
        guard let replica = hosts[host].replica else { return }
        let members = replica.groupMembers
        let next = members.highestID.value
        let request: MemberRequest
        if next < hosts.count, random.chance(2, in: 3) {
            request = .add(.init(id: PeerID(next + 1)))
            if !hosts[next].isInService {
                hosts[next].isInService = true
                agenda.add(.start(host: next), at: time + random.milliseconds(0...1500))
            }
        } else {
            let peer = random.pick(members.members).id
            // No group recovers if fewer than a quorum have their data.
            let rest = members.voters.filter { $0 != peer }
            guard rest.count(where: { !hasLostData($0.value - 1) }) > rest.count / 2 else { return }
            request = .remove(peer, isForced: random.chance(1, in: 10))
        }
        trace.add(time, host) { "is asked for \(request)" }
        let act = OperatorAct(operation: "\(tickets)", who: "simulator", from: "here", reason: "", at: time)
        let entries = program == nil ? announcement(of: request, by: replica, act) : []
        hand(.member(request, act, entries: entries), to: host, at: hosts[host].clock.reading(at: time))
    }

    /// Updates the machines when a peer applies a change of the members.
    func followMembers(_ host: Int) {
        guard let members = hosts[host].replica?.state.members else { return }
        if members.wasRemoved(PeerID(host + 1)) {
            trace.add(time, host) { "was removed, and ends" }
            hosts[host].isInService = false
            agenda.add(.kill(host: host, life: hosts[host].life), at: time)
        }
        for other in hosts.indices where other != host {
            if members.wasRemoved(PeerID(other + 1)) {
                disconnect(host, other, within: 0...2000)
                // Former members without data could begin a group of their own, so their machines are turned off.
                if isFormerMember(other), hosts[other].isInService, hosts[other].disk.image.hasNoSay {
                    hosts[other].isInService = false
                    agenda.add(.kill(host: other, life: hosts[other].life), at: time)
                }
            } else {
                agenda.add(.connect(host, other), at: time + random.milliseconds(1...100))
            }
        }
    }

    func isFormerMember(_ host: Int) -> Bool {
        checkers.region.members?.wasRemoved(PeerID(host + 1)) ?? false
    }

    /// Whether a peer lets another one in. One that it does not know may have joined with an entry that it lacks.
    func accepts(_ replica: Replica, _ other: Int, _ its: Replica) -> Bool {
        replica.groupMembers.linked.contains { $0.id == PeerID(other + 1) }
            || its.state.membersAt > replica.state.membersAt
    }

    /// The members that may decide the next election: the committed ones, those of a change that may still be committed, and the
    /// previous ones until a quorum of disks knows that the change is committed.
    var compositions: [Members] {
        let isStored = checkers.members.suffix(1).allSatisfy { members in
            members.voters.count { hosts[$0.value - 1].disk.image.hardState.commit >= checkers.membersAt.last ?? 0 }
                >= members.quorum
        }
        let pending = hosts.flatMap(\.disk.image.entries).filter {
            $0.kind == .members && $0.index > checkers.applied.count
        }
        return checkers.members.suffix(isStored ? 1 : 2) + leading.compactMap { hosts[$0].replica?.proposedMembers }
            + pending.compactMap { MemberChange(encoded: $0.payload)?.members.raft }
    }
}

extension MemberChange {
    /// Nil for entries of other kinds, and refused ones.
    init?(of entry: Entry, _ result: Applied) {
        guard entry.kind == .members, result == .accepted else { return nil }
        self.init(encoded: entry.payload)
    }
}
