// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import ReplicatedState
import Vocabulary

/// The head that a listed node has named in a p2p handshake, or has sent. It proves no block, so it can keep the group
/// from starting, but never lets it start.
///
/// Rule "announced head": a sole producer's group neither starts, nor returns without some of its peers, two or more
/// blocks below a head that any peer's gate has read from a dialled node of this chain. Nor does it start so far below
/// the reported head of one of its own nodeos.
///
/// Say the old producer has stopped after block 500, which an API node has, while the group's nodeos have only got to
/// 480. They agree, and their heads are at rest. Only the API node's handshake shows that a start at 480 would fork the
/// chain.
package struct AnnouncedHead: Hashable, Comparable, Sendable {
    /// Rule "own announcement": an announcement reaches the guard within 250 ms after the gate has read it, and counts
    /// until this time after its link has ended. It is not kept across a restart. Links end whenever nodeos is to ask
    /// for blocks again, and within milliseconds if the other node lacks the first block that nodeos asks for. Say such
    /// a node announces block 500 and hangs up. If the announcement ended with the link, the group would start at 480.
    static let lifetime = Duration.seconds(15)

    package let height: UInt32
    /// For the operator.
    package let source: String
    /// That node's links have lately ended because it has other irreversible blocks than the local nodeos.
    package var isOnOtherFork = false

    package init(height: UInt32, by source: String) { (self.height, self.source) = (height, source) }

    package static func < (a: Self, b: Self) -> Bool { (a.height, a.source) < (b.height, b.source) }

    /// The head of a guarded nodeos can be one block that was never committed.
    func showsBlocks(above other: UInt32) -> Bool { height > Provenance.highestOwnHeight(above: other) }
}

extension NodeosGuard {
    package func ownAnnouncedHead(at now: Instant) -> AnnouncedHead? { announced.value(at: now) }

    /// Whether the blocks up to an announced head are missing. Among other producers, the latest ones are always on their way.
    package func isAhead(_ head: AnnouncedHead, of height: UInt32) -> Bool {
        Int64(head.height) - Int64(height) > (isAmongOthers ? HeadLag.toleratedSlots : 0)
    }

    /// Rule "follower's announcement": the leader hears of a follower's announcement with the next report. Reports are
    /// sent once a second, and at once if the height is new and a start may be near. The announcement counts until
    /// `AnnouncedHead.lifetime` after the link to that follower has ended, and so does the head of its nodeos. A linked
    /// follower that reports no head is waited for 5 s (`BootstrapProgress.reportWait`).
    ///
    /// Say only peer 3's gate reaches the node that has block 500, and its nodeos has not taken that block yet. If the
    /// report came late, or were forgotten when peer 3 fails, leader 1 would start at 480.
    mutating func noteAnnouncement(_ head: AnnouncedHead, _ facts: Facts) {
        // Rule "other fork": a region that produces, or has only stopped for a switch, ignores a node on another fork. Say west was
        // forced from block 20, and is at 40 when a switch stops it. A node outside has east's orphaned 160. If that counted,
        // the rollback would be refused, and nobody would produce. Any other start may be the one on the wrong fork.
        if head.isOnOtherFork, facts.isActive || facts.isInSwitchAway, !facts.replica.mustCheckChain {
            return announced.forget { $0.source == head.source }
        }
        let known = max(announced.value(at: facts.now)?.height ?? 0, status.head?.blockNumber ?? 0)
        announced.note(head, at: facts.now)
        noteRise(head, facts)
        let isAwaited = headInquiry.occasion != nil || !isAmongOthers && !facts.isActive
        guard isAwaited, head.height > known, let leader = facts.replica.raft.leader, leader != facts.id else { return }
        actions.append(.sendReport(to: leader))
    }

    /// What the gates of all peers have heard.
    func announcedHeads(at now: Instant) -> [AnnouncedHead] {
        let reported = peers.sorted { $0.key < $1.key }.map { announcedHead(reportedBy: $0.key) }
        return ([ownAnnouncedHead(at: now)] + reported + [announcedToLostPeers.value(at: now)]).compactMap(\.self)
    }

    /// One that shows public blocks above this height.
    func announcedHead(above height: UInt32, at now: Instant) -> AnnouncedHead? {
        announcedHeads(at: now).first { $0.showsBlocks(above: height) }
    }

    /// A nodeos of the group that has public blocks above this height.
    func headInGroup(above height: UInt32, at now: Instant) -> AnnouncedHead? {
        let own = status.head.map { AnnouncedHead(height: $0.blockNumber, by: "the leader's nodeos") }
        let all = [own] + peers.keys.sorted().map(nodeosHead(reportedBy:)) + [headsOfLostPeers.value(at: now)]
        return all.compactMap(\.self).first { $0.showsBlocks(above: height) }
    }

    mutating func keepHeads(ofLost peer: PeerID, at now: Instant) {
        if let head = announcedHead(reportedBy: peer) { announcedToLostPeers.note(head, at: now) }
        if let head = nodeosHead(reportedBy: peer) { headsOfLostPeers.note(head, at: now) }
    }

    private func nodeosHead(reportedBy peer: PeerID) -> AnnouncedHead? {
        guard let nodeos = peers[peer]?.nodeos, nodeos.chainID == status.chainID ?? nodeos.chainID else { return nil }
        return nodeos.head.map { AnnouncedHead(height: $0.blockNumber, by: "the nodeos of peer \(peer)") }
    }

    private func announcedHead(reportedBy peer: PeerID) -> AnnouncedHead? {
        peers[peer]?.announcedHeight.map { AnnouncedHead(height: $0, by: "a p2p peer of peer \(peer)") }
    }
}

extension NodeosGuard.Facts {
    fileprivate var isInSwitchAway: Bool {
        state.region.openSwitch.map { replica.regions.others.contains($0.record.to) } ?? false
    }
}
