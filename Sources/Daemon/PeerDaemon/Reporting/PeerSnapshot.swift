// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Configuration
import Gate
import Guard
import NIOConcurrencyHelpers
import Raft
import ReplicatedState
import Slots
import Storage
import Transactions
import Transport
import Vocabulary

/// The state of a peer at one moment. The status, the checks and the metrics are functions of it, so reporting changes
/// nothing and reads no clock.
///
/// Take one for a report and drop it: as long as it lives, the replica must copy whatever it changes. Nothing on a
/// block's way takes one.
struct PeerSnapshot {
    struct Nodeos {
        var status: NodeosStatus
        var document: StatusDocument.Nodeos
        var evidence: StatusDocument.Chain
        var stay: StatusDocument.Stay?
        var isHealthy: Bool
        /// See `NodeosAttachment.turnEndsIn`.
        var turnEndsIn: Duration?
        var blocksSignedElsewhere: UInt64
        /// nil without the signature gate.
        var signingTime: Histogram?
        /// nil without the p2p gate, as is `turnedAway`.
        var withheldTransactions: UInt64?
        var turnedAway: UInt64?
        var holdsLastBlock = false
    }

    struct Transactions {
        var document: StatusDocument.Transactions
        /// The size of the index of committed transactions.
        var known: Int
        var commitTime: Histogram
        /// nil without a message queue, as is `lostReplies`.
        var queueCommitTime: Histogram?
        var lostReplies: UInt64?
    }

    let now: Instant
    let time: UTCInstant
    let settings: NodeSettings
    let configuration: Configuration
    let certificates: OwnCertificates
    let replica: Replica
    let links: [PeerID: LinkStatus]
    let clockLead: Duration?
    let lastContact: [PeerID: Instant]
    /// See `Group.visibleObstacle`.
    let obstacle: CanProduceReason?
    /// In milliseconds since 1970.
    let headAppliedAt: Int64?
    let missedSlots: SlotLedger?
    let shared: StatusDocument.SharedState?
    let otherRegions: [StatusDocument.OtherRegion]
    let keptLosses: [Epoch]
    let lostTransactions: [LostTransactions]
    let nodeos: Nodeos?
    let transactions: Transactions
    let probes: Readiness.Probes
    let hosts: [StatusDocument.Host]
    let counters: Counters
    let store: StoreThread.Timings
    /// See `RecentWrites.median`.
    let writeTime: Duration?
    let requests: UInt64
    let wrongTokens: UInt64
    let hasProducerCalled: Bool

    var id: PeerID { settings.raft.id }
    /// The present members, with this peer.
    var peers: [Peer] { configuration.peers(among: replica.state.members) }

    func isLinked(to peer: PeerID) -> Bool { links[peer]?.connectedSince != nil }
}

extension RunningPeer {
    func snapshot() -> PeerSnapshot {
        let now = Clock.now()
        return PeerSnapshot(
            now: now, time: UTCInstant(unixMilliseconds: Clock.unixMilliseconds()), settings: node.settings,
            configuration: live.configuration, certificates: live.certificates, replica: node.replica,
            links: node.links?.links ?? [:], clockLead: ClockLead.of(node.otherClocks),
            lastContact: reports.lastContact,
            obstacle: visibleObstacle(at: now),
            headAppliedAt: head.appliedAt, missedSlots: slots.informedLedger, shared: sync.state,
            otherRegions: regions.documents(at: now), keptLosses: losses.savedEpochs,
            lostTransactions: losses.lostTransactions,
            nodeos: attachment.map(snapshot(of:)),
            transactions: .init(
                document: transactions.document, known: transactions.tracker.index.count,
                commitTime: transactions.commitTime, queueCommitTime: queue?.commitTime, lostReplies: queue?.lostReplies
            ),
            probes: readiness.probes, hosts: readiness.hosts.found,
            counters: node.counters, store: node.storeTimings, writeTime: node.storeTimings.recent.median(at: .now),
            requests: apiTraffic.requests.withLockedValue { $0 },
            wrongTokens: apiTraffic.wrongTokens.count, hasProducerCalled: apiTraffic.hasProducerCalled)
    }

    private func snapshot(of attachment: NodeosAttachment) -> PeerSnapshot.Nodeos {
        var document = attachment.document
        document.problem = document.problem ?? slots.ledger.droppedHeadText
        return PeerSnapshot.Nodeos(
            status: attachment.status,
            document: document,
            evidence: attachment.chainEvidence(readiness, turns: slots.ledger.lastTurns),
            stay: handOvers.explanationOfStay(at: Clock.now()), isHealthy: attachment.isHealthy,
            turnEndsIn: attachment.turnEndsIn,
            blocksSignedElsewhere: attachment.nodeosGuard.elsewhere.count,
            signingTime: attachment.signing?.signingTime,
            withheldTransactions: attachment.p2p?.withheldTransactions, turnedAway: attachment.p2p?.turnedAway,
            holdsLastBlock: attachment.nodeosGuard.holdsLastBlock(attachment.facts))
    }
}
