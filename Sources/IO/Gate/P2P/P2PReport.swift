// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Configuration
import Guard
import Keys
import NIOCore
import Raft
import Vocabulary

/// What the gate tells its owner about itself. `P2PGateHandle` explains the members.
struct P2PReport: Sendable {
    var status = StatusDocument.P2P()
    var turnedAway: UInt64 = 0
    var nodeosClockOffset: Int64?
    var localNode: String?
    var outsideNodes: [String] = []
    var linkEvidence = P2PLinkEvidence()
    var finalizers: [StatusDocument.Finalizer] = []
    var ownFinalizerKeys: [FinalizerKey] = []
    var announcedHeads: [AnnouncedHead] = []
    var nodeLinks: [NodeLink] = []
    var awaitsHandshake = false
}

/// What the checks need to know about the gate's links.
public struct P2PLinkEvidence: Hashable, Sendable {
    public var working: [StatusDocument.LinkedNode] = []
    public var peersOfOtherChains: [String] = []
    public var forkedNodes: [String] = []
    /// When the links to an entry of `nodeos.p2p.peers` have ended with a fork.
    public var forkPeriods: [String: ClosedRange<Instant>] = [:]
    public var reachesNodeos = true
    /// How many of the working links are with listed nodes.
    var listedLinks = 0
    /// See `P2PVotes.groupKeys`.
    var groupFinalizerKeys: Set<FinalizerKey.Fingerprint> = []
    /// See `P2PRejectedBlock`.
    public var rejectedHeight: UInt32?

    /// Whether some of these keys are not the group's, and the gate would see their votes. nodeos passes a vote on only over
    /// the links from which it did not come, so that takes two. An unlisted node can make nodeos send it none.
    public func showsVotes(of keys: Set<FinalizerKey.Fingerprint>) -> Bool {
        listedLinks > 1 && !keys.isSubset(of: groupFinalizerKeys)
    }
}

extension P2PGate {
    var report: P2PReport {
        var status = counters
        status.links = links.map(\.status)
        status.peers = peers.map(\.status)
        status.ports = (settings.listeners.map(\.address) + [settings.groupListen].compactMap(\.self)).map {
            Int($0.port)
        }
        let working = links.filter {
            $0.isUp && $0.traffic.carries(.signedBlock) && $0.outside?.isUnresponsive == false
        }
        let lasting = working.filter(\.isLasting)
        return P2PReport(
            status: status, turnedAway: turnedAway, nodeosClockOffset: nodeosClockOffset, localNode: localNodeID?.short,
            outsideNodes: working.compactMap(\.outsideNodeID?.short),
            linkEvidence: P2PLinkEvidence(
                working: working.compactMap { link in
                    link.outsideNodeID.map { .init(nodeID: $0.short, address: link.outsideAddress) }
                },
                peersOfOtherChains: peers.filter(\.isOfAnotherChain).map(\.address.description),
                forkedNodes: forkedNodes.names(at: now(), besides: Set(lasting.map(\.nodeName))),
                forkPeriods: forkedNodes.periods(at: now()),
                reachesNodeos: nodeos.isFirstWait || nodeos.wait.isPortOpen,
                listedLinks: working.count { !$0.isUnlisted },
                groupFinalizerKeys: votes.groupKeys,
                rejectedHeight: rejectedBlock.height(whileHeadIs: facts.nodeosHead)
            ),
            finalizers: votes.own.map { $0.status(at: now()) }, ownFinalizerKeys: votes.own.map(\.key),
            announcedHeads: announced.heads(with: links.compactMap(\.announcedHead), at: now()),
            nodeLinks: endedLinks + links.compactMap(\.nodeLink),
            awaitsHandshake: settings.node != nil && peers.contains(where: \.awaitsHandshake))
    }
}

extension P2PVotes.Own {
    fileprivate func status(at now: Instant) -> StatusDocument.Finalizer {
        .init(
            publicKey: key.description, lastVoteBlockNum: block.blockNumber, lastVoteMS: Milliseconds(now - at),
            shared: isShared(at: now))
    }
}
