// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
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
    private let sync: ConfigurationSync
    private let attachment: NodeosAttachment?
    private let transfers: Transfers
    private let bootstrap: ActivationWaiters?
    /// This peer is no longer a member, and its process is ending.
    private(set) var wasRemoved = false
    private var news: [PeerID: MemberNews] = [:]
    private var gates = MemberGates()
    private var renewal = TermRenewal()
    /// The addition of an invited peer is under way. That peer connects several times a second.
    private var isInviting: Bool = false
    /// The last term that a standby leader ended for a member's vote.
    private var endedTerm: Term?

    init(
        _ group: any Group, live: LiveSettings, sync: ConfigurationSync, attachment: NodeosAttachment?,
        transfers: Transfers, bootstrap: ActivationWaiters?
    ) {
        self.group = group
        self.live = live
        self.sync = sync
        self.attachment = attachment
        self.transfers = transfers
        self.bootstrap = bootstrap
    }

    /// The present members, with this peer.
    var peers: [Peer] { live.configuration.peers(among: group.replica.state.members) }

    /// Where the other peers reach this peer's p2p gate.
    var gatePort: Int? {
        let p2p: NodeosSettings.P2P? = attachment?.settings.p2p
        return (p2p?.groupListen ?? p2p?.listeners.first { $0.traffic == .all }?.address)?.port
    }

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
        admitCertificates()
    }

    func removedFromGroup() {
        guard !wasRemoved else { return }
        wasRemoved = true
        group.logger.error("\(live.configuration.adviceAfterRemoval)")
        kill(getpid(), SIGTERM)
    }

    func runPeriodicTasks(_ now: Instant) {
        let own = MemberNews(
            isClearedByFiles: group.replica.isClearedByFiles, gatePort: gatePort,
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
        note(gatePort: new.gatePort, of: .init(region: group.settings.region, id: peer.value))
        guard new.isClearedByFiles else { return }
        group.perform { replica, _ in
            replica.hearThatFilesPermit(from: peer)
            return []
        }
    }

    /// Lets the links and the gate follow a reload, or a change of the shared configuration.
    func followConfiguration() {
        admitCertificates()
        group.links?.setAddresses(Dictionary(peers.map { (PeerID($0.id), $0.address) }) { $1 })
        followWithGate()
    }

    /// A removal counts only once this peer's own log has it, because the departing peer's vote may be needed until then.
    private func admitCertificates() {
        var names: MemberCertificates = MemberCertificates()
        for (id, _, name) in live.shared.peers(of: group.settings.region) {
            let wasRemoved: Bool = group.links?.settings.wasRemoved(PeerID(id)) == true
            if wasRemoved { names.removed.append(name) } else { names.added.append(name) }
        }
        group.links?.memberCertificates = names
    }

    // MARK: - Changes

    /// Proposes a change of the members, with the entry by which all regions learn of it. While a peer of an earlier
    /// version is linked there is no entry, and only the files tell the other peers.
    /// - Parameter item: nil if the change concerns this region alone.
    func change(_ request: MemberRequest, announcing item: SharedConfiguration.Item?, _ act: OperatorAct)
        -> EventLoopFuture<ChangeAnswer>
    {
        let items: [SharedConfiguration.Item] = sync.outdatedPeers.isEmpty ? [item].compactMap(\.self) : []
        return group.change(.member(request, act, entries: sync.entries(for: items, act)))
    }

    var outdatedPeer: PeerID? { sync.outdatedPeer }

    /// Adds a peer, as `prodha member add` does.
    func add(_ peer: Peer, certificateName: String?, _ act: OperatorAct) -> EventLoopFuture<ChangeAnswer> {
        let key: SharedConfiguration.PeerKey = .init(region: group.settings.region, id: peer.id)
        let item: SharedConfiguration.Item = .peer(
            key, .init(address: peer.address, api: peer.api),
            certificateName: certificateName ?? key.usualCertificateName)
        return change(.add(.init(peer)), announcing: item, act)
    }

    /// Whether the invitation is for a peer that this one does not know yet. It may have joined with an entry that this peer
    /// lacks, and may be the only one that can send that entry. If this peer leads, it adds the other one.
    ///
    /// Only a group whose certificates are named as `prodha setup` names them takes invitations, because another CA may
    /// also sign for people who are no operators.
    func accepts(_ invitation: PeerInvitation) -> Bool {
        let own: SharedConfiguration.PeerKey = .init(region: group.settings.region, id: group.id.value)
        let highest: PeerID = group.links?.settings.highestID ?? group.replica.groupMembers.highestID
        guard invitation.region == own.region, PeerID(invitation.id) > highest,
            live.configuration.tls?.allowedSubjectNames.contains(own.usualCertificateName) == true
        else { return false }
        // Deferred, because the links are in the middle of a call.
        group.eventLoop.assumeIsolated().execute { self.add(invited: invitation) }
        return true
    }

    private func add(invited invitation: PeerInvitation) {
        guard group.isLeader, PeerID(invitation.id) > group.replica.groupMembers.highestID, !isInviting else { return }
        func refuse(_ why: String) {
            group.problems.log(.invitation, at: Clock.now(), "peer \(invitation.id) cannot join yet: \(why)")
        }
        let request: MemberAddRequest = MemberAddRequest(
            id: invitation.id, address: "\(invitation.address)", site: invitation.site, witness: invitation.isWitness)
        guard let peer = try? Peer(request, hasTLS: live.configuration.tlsForRegions != nil) else {
            return refuse("its certificate has an invalid address or site")
        }
        if let outdated = outdatedPeer { return refuse(ConfigurationSync.upgradeAdvice(outdated)) }
        if let why = conflict(of: peer) { return refuse(why) }
        let act: OperatorAct = OperatorAct(
            operation: "invitation-\(invitation.id)", who: "prodha setup",
            from: "the certificate of peer \(invitation.id)",
            reason: "", at: Clock.unixMilliseconds())
        isInviting = true
        add(peer, certificateName: nil, act).assumeIsolated().whenSuccess { [self] answer in
            isInviting = false
            if case .refused(.member(let why)) = answer { refuse(why.message(about: PeerID(invitation.id))) }
        }
    }

    /// Why the peer cannot have its address.
    func conflict(of peer: Peer) -> String? {
        peers.first { $0.id != peer.id && $0.address == peer.address }.map { other in
            """
            peer \(other.id) has the address \(peer.address): give peer \(peer.id) another port, or change the site or \
            witness of peer \(other.id) in place, with prodha member set
            """
        }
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

    func note(gatePort: Int?, of peer: SharedConfiguration.PeerKey) { gates.note(gatePort: gatePort, of: peer) }

    private func followWithGate() {
        guard let gate = attachment?.p2p, let file = live.configuration.nodeos.p2p else { return }
        let shared: SharedConfiguration = live.shared
        guard group.replica.state.members != nil || !shared.isEmpty else {
            return gate.setPeers(file.peers, memberHosts: file.memberHosts)
        }
        let others: [Peer] = peers.filter { $0.id != group.id.value }
        let present: [MemberGates.Machine] = live.configuration.machines(with: others)
        gates.note(present + live.running.machines(with: live.running.peers.filter { $0.id != group.id.value }))
        let outside: [P2PEndpoint]? = SharedSettings.outsideNodes(in: shared.settings)
        // A file may leave out the gates of another region on purpose, because a relay lies between the regions.
        let dialled: [MemberGates.Machine] = present.filter { machine in
            outside != nil || shared.peers(of: machine.peer.region).contains { $0.id == machine.peer.id }
                || machine.peer.region == group.settings.region && group.replica.state.members != nil
        }
        gate.setPeers(
            gates.peers(listed: file.peers, outside: outside, present: present, dialled: dialled),
            memberHosts: live.configuration.machines(with: others.filter { !$0.isWitness }).map(\.host))
    }
}
