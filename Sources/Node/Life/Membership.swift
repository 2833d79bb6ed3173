// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Configuration
import Gate
import NIOCore
import ProducerHA
import Raft
import Vocabulary

/// Looks after the members of a running group: gives newcomers their vote, and lets the p2p gate follow them.
final class Membership {
    /// A peer that starts links with the others within this time.
    private static let linkingTime = Duration.seconds(2)
    private static let joiningPatience = Duration.seconds(10)

    private unowned let node: Node
    private var news: [PeerID: MemberNews] = [:]
    private var gates = MemberGates()
    /// Since when a member has been waiting for the next term.
    private var awaitsTermSince: Instant?
    /// The last term that a standby leader ended for a member's vote.
    private var endedTerm: Term?
    private var reportedHead: BlockID?
    private var joinWarnings = OnceAMinute()

    init(_ node: Node) {
        self.node = node
        gates.note(node.configuration.peers)
    }

    func runPeriodicTasks(_ now: Instant) {
        let p2p = node.attachment?.settings.p2p
        let listener = p2p?.groupListen ?? p2p?.listeners.first { $0.traffic == .all }?.address
        let own = MemberNews(
            isClearedByFiles: node.replica.isClearedByFiles, gatePort: listener?.port,
            linked: Set(node.others.filter(node.isLinked)))
        for peer in own.linked { node.links?.send(report: own.encoded(), to: peer) }
        news = news.filter { own.linked.contains($0.key) }
        holdBackLearners()
        renewTermIfAwaited(now)
        followWithGate()
        if node.settings.raft.joins, node.replica.raft.hasEmptyDisk, now - node.startedAt >= Self.joiningPatience,
            node.replica.raft.leader == nil, joinWarnings.isDue(now)
        {
            node.logger.warning(
                """
                this peer has no data and waits for a running group, as joins: true or prodha rejoin demands. If no peer has \
                the group's data any more, take joins out of the files, empty the data directories, and restart the peers
                """)
        }
    }

    func heard(_ new: MemberNews, from peer: PeerID) {
        news[peer] = new
        gates.note(gatePort: new.gatePort, of: peer)
        guard new.isClearedByFiles else { return }
        node.perform { replica, _ in
            replica.hearThatFilesPermit(from: peer)
            return []
        }
    }

    /// An activation needs the heads of a quorum, and each second that it waits for them costs a sole producer two blocks.
    func reportNewHeadOfStandby(_ head: BlockID?) {
        guard node.replica.state.region.activity == .standby, head != reportedHead,
            let leader = node.replica.raft.leader,
            leader != node.id
        else { return }
        reportedHead = head
        node.links?.send(report: node.ownReport().encoded(), to: leader)
    }

    /// A file that has caught up with the group's log describes what runs, so its list needs no restart.
    func adoptList(of file: Configuration) {
        let addresses = { (peers: [Peer]) in Dictionary(peers.map { ($0.id, $0.address) }) { $1 } }
        guard node.replica.state.members != nil, addresses(file.peers) == addresses(node.peers) else { return }
        (node.configuration.peers, node.configuration.quorumSize) = (file.peers, file.quorumSize)
        if let hosts = file.nodeos.p2p?.memberHosts { node.configuration.nodeos.p2p?.memberHosts = hosts }
    }

    // MARK: - Votes

    /// The voters that this peer reaches and the learner does not. With its vote, the group could depend on a link that
    /// does not exist. Nil until the learner has reported; empty for versions that never do.
    func missingLinks(of learner: PeerID) -> [PeerID]? {
        guard let linked = news[learner]?.linked else {
            let version = node.links?.links[learner]?.wireVersion ?? 0
            return node.isLinked(to: learner) && version < Self.firstWireWithNews ? [] : nil
        }
        return node.replica.raft.members.voters.filter { node.isLinked(to: $0) && !linked.contains($0) }
    }

    private static let firstWireWithNews: UInt16 = 6

    /// Call this also when a learner is added.
    func holdBackLearners() {
        let held = Set(node.replica.raft.members.learners.filter { missingLinks(of: $0) != [] })
        guard held != node.replica.poorlyLinkedLearners else { return }
        node.perform { replica, _ in
            replica.poorlyLinkedLearners = held
            return []
        }
    }

    /// A standby region has no block to wait for, and may be activated in a moment. So its leader begins the next term at
    /// once. Call this after each step of the replica.
    func follow(_ now: Instant) {
        guard node.replica.state.region.activity == .standby, node.replica.voterAwaitsNextTerm else { return }
        let raft = node.replica.raft
        let canRenew = raft.commitIndex == raft.lastIndex && raft.lease(at: now).isHeld
        let isBusy =
            node.isHandingOver || node.transferOperation != nil || node.attachment?.activation != nil
            || node.replica.state.region.openSwitch != nil
        guard canRenew, !isBusy, endedTerm != raft.term else { return }
        endedTerm = raft.term
        node.handle(.renewTerm)
    }

    /// A peer that came without data votes from the next term on. The leader begins it between two blocks or turns.
    private func renewTermIfAwaited(_ now: Instant) {
        awaitsTermSince = node.replica.voterAwaitsNextTerm ? awaitsTermSince ?? now : nil
        guard let since = awaitsTermSince, now - since >= Self.linkingTime, !node.isHandingOver,
            node.transferOperation == nil, node.turnEndsIn ?? .zero == .zero
        else { return }
        awaitsTermSince = nil
        guard let attachment = node.attachment else { return node.handle(.renewTerm) }
        attachment.drainAfterNextBlock().assumeIsolated().whenComplete { [node] _ in
            node.handle(.renewTerm)
            attachment.undrain()
        }
    }

    // MARK: - The p2p gate

    func followWithGate() {
        guard let gate = node.attachment?.p2p, let file = node.configuration.nodeos.p2p else { return }
        guard node.replica.state.members != nil else { return gate.setPeers(file.peers, memberHosts: file.memberHosts) }
        let members = node.peers
        gates.note(members)
        let abroad = node.configuration.otherRegions.flatMap(\.peers).map(\.api.host)
        gate.setPeers(
            gates.peers(listed: file.peers, members: Set(members.map { PeerID($0.id) }), own: node.id),
            memberHosts: members.filter { $0.id != node.id.value && !$0.isWitness }.map(\.address.host) + abroad)
    }
}
