// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import Gate
import Glibc
import Guard
import Leadership
import Logging
import NIOCore
import Raft
import ReplicatedState
import Transport
import Vocabulary

/// Looks after the members of a running group: gives newcomers their vote, and lets the p2p gate follow them.
final class Membership {
    private let group: any Group
    private let live: LiveSettings
    private let attachment: NodeosAttachment?
    private let transfers: Transfers
    private let bootstrap: ActivationWaiters?
    /// This peer is no longer a member, and its process is ending.
    private(set) var wasRemoved = false
    private var news: [PeerID: MemberNews] = [:]
    private var gates = MemberGates()
    private var renewal = TermRenewal()
    /// The last term that a standby leader ended for a member's vote.
    private var endedTerm: Term?

    init(
        _ group: any Group, live: LiveSettings, attachment: NodeosAttachment?, transfers: Transfers,
        bootstrap: ActivationWaiters?
    ) {
        self.group = group
        self.live = live
        self.attachment = attachment
        self.transfers = transfers
        self.bootstrap = bootstrap
        gates.note(live.configuration.peers)
    }

    /// The present members, with this peer.
    var peers: [Peer] { live.configuration.peers(among: group.replica.state.members) }

    /// Updates the peer links to match the current members.
    /// - Parameter change: the change that has just been applied.
    func followMembers(_ change: MemberChange? = nil) {
        guard let members = group.replica.state.members else { return }
        if members.wasRemoved(group.id) { return removedFromGroup() }
        holdBackLearners()
        if change?.step == .release {
            // The removed peer keeps its link until it has had time to store the change.
            group.eventLoop.assumeIsolated().scheduleTask(in: .seconds(2)) { self.followMembers() }
            return
        }
        var addresses: [PeerID: HostPort] = [
            group.id: group.settings.links.peers[group.id] ?? HostPort(host: "", port: 0)
        ]
        for peer in members.linked.map(live.configuration.peer) where peer.id != group.id.value {
            addresses[PeerID(peer.id)] = peer.address
        }
        group.links?.take(
            addresses, quorum: group.quorum, highestID: members.highestID, at: group.replica.state.membersAt)
    }

    func removedFromGroup() {
        guard !wasRemoved else { return }
        wasRemoved = true
        group.logger.error("\(live.configuration.adviceAfterRemoval)")
        kill(getpid(), SIGTERM)
    }

    func runPeriodicTasks(_ now: Instant) {
        let p2p = attachment?.settings.p2p
        let listener = p2p?.groupListen ?? p2p?.listeners.first { $0.traffic == .all }?.address
        let own = MemberNews(
            isClearedByFiles: group.replica.isClearedByFiles, gatePort: listener?.port,
            linked: Set(group.others.filter(group.isLinked)),
            hosts: live.configuration.tls == nil
                ? Dictionary(peers.map { (PeerID($0.id), $0.address.host) }) { $1 } : [:])
        for peer in own.linked { group.links?.send(report: own.encoded(), to: peer) }
        news = news.filter { own.linked.contains($0.key) }
        holdBackLearners()
        renewTermIfAwaited(now)
        followWithGate()
        let isWaiting = group.settings.raft.joins && group.replica.raft.hasEmptyDisk && group.replica.raft.leader == nil
        group.problems.log(
            .waitsForGroup, if: isWaiting, at: now,
            """
            this peer has no data and waits for a running group, as joins: true or prodha rejoin demands. If no peer has \
            the group's data any more, take joins out of the files, empty the data directories, and restart the peers
            """)
    }

    func heard(_ new: MemberNews, from peer: PeerID) {
        news[peer] = new
        group.links?.reportedHosts.merge(new.hosts) { $1 }
        gates.note(gatePort: new.gatePort, of: peer)
        guard new.isClearedByFiles else { return }
        group.perform { replica, _ in
            replica.hearThatFilesPermit(from: peer)
            return []
        }
    }

    /// Lets the links and the gate follow the addresses of a reloaded file.
    func follow(reloaded file: Configuration) {
        // A file that has caught up with the group's log describes what runs, so its list needs no restart.
        if group.replica.state.members != nil, Set(file.peers.map(\.id)) == Set(peers.map(\.id)),
            file.selfPeer?.listeningPort == live.configuration.selfPeer?.listeningPort
        {
            (live.configuration.peers, live.configuration.quorumSize) = (file.peers, file.quorumSize)
            live.configuration.findMemberHosts()
        }
        group.links?.setAddresses(Dictionary(peers.map { (PeerID($0.id), $0.address) }) { $1 })
        followWithGate()
    }

    // MARK: - Votes

    /// The voters that this peer reaches and the learner does not. With its vote, the group could depend on a link that
    /// does not exist. Nil until the learner has reported.
    func missingLinks(of learner: PeerID) -> [PeerID]? {
        guard let linked = news[learner]?.linked else { return nil }
        return group.replica.raft.members.voters.filter { group.isLinked(to: $0) && !linked.contains($0) }
    }

    /// Call this also when a learner is added.
    func holdBackLearners() {
        let held = Set(group.replica.raft.members.learners.filter { missingLinks(of: $0) != [] })
        guard held != group.replica.poorlyLinkedLearners else { return }
        group.perform { replica, _ in
            replica.poorlyLinkedLearners = held
            return []
        }
    }

    private var isTransferring: Bool { transfers.isHandingOver || transfers.transferOperation != nil }

    /// A standby region has no block to wait for, and may be activated in a moment. So its leader begins the next term at
    /// once. Call this after each step of the replica.
    func follow(_ now: Instant) {
        guard group.replica.state.region.activity == .standby, group.replica.voterAwaitsNextTerm else { return }
        let raft = group.replica.raft
        let canRenew = raft.commitIndex == raft.lastIndex && raft.lease(at: now).isHeld
        let isBusy = isTransferring || bootstrap?.isActivating == true || group.replica.state.region.openSwitch != nil
        guard canRenew, !isBusy, endedTerm != raft.term else { return }
        endedTerm = raft.term
        group.handle(.renewTerm)
    }

    private func renewTermIfAwaited(_ now: Instant) {
        guard transfers.transferOperation == nil, renewal.isDue(group.replica, transfers.facts, at: now) else { return }
        if let attachment { attachment.handle(.request(.drain(.renewTerm))) } else { group.handle(.renewTerm) }
    }

    // MARK: - The p2p gate

    private func followWithGate() {
        guard let gate = attachment?.p2p, let file = live.configuration.nodeos.p2p else { return }
        guard group.replica.state.members != nil else {
            return gate.setPeers(file.peers, memberHosts: file.memberHosts)
        }
        let members = peers
        gates.note(members)
        let abroad = live.configuration.otherRegions.flatMap(\.peers).map(\.api.host)
        gate.setPeers(
            gates.peers(listed: file.peers, members: Set(members.map { PeerID($0.id) }), own: group.id),
            memberHosts: members.filter { $0.id != group.id.value && !$0.isWitness }.map(\.address.host) + abroad)
    }
}
