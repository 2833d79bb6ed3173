// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Configuration
import Guard
import Raft
import RegionRules
import ReplicatedState
import Slots
import Transport
import Vocabulary

// Builds the documents that describe this peer's state. The small ones need no snapshot, because programs that control
// production ask for them before every block.

extension PeerSnapshot {

    var status: StatusDocument {
        let raft = replica.raft
        var lease = StatusDocument.Lease(held: false, remainingMS: 0, expiryMS: Milliseconds(raft.settings.leaseLength))
        switch raft.lease(at: now) {
        case .held(let rest): (lease.held, lease.remainingMS) = (true, Milliseconds(rest))
        case .waiting(let rest): lease.remainingMS = Milliseconds(rest)
        case .notLeader, .expired, .released: break
        }
        let role: RaftRole =
            switch raft.role {
            case .leader: .leader
            case .follower: .follower
            case .preCandidate, .candidate: .candidate
            }
        let me = peers.first { $0.id == raft.id.value }
        var status: StatusDocument = StatusDocument(
            peer: .init(
                id: id.value, region: settings.region, address: me?.address.description ?? "",
                api: me?.api.description ?? "", version: settings.versions.software,
                uptimeMS: Milliseconds(now - settings.startedAt),
                time: time, certificates: certificates.documents + [probes.files.brokerCertificate].compactMap(\.self),
                site: me?.site, witness: me?.isWitness, joining: raft.members.learners.contains(raft.id)),
            raft: .init(
                role: role, term: raft.term, leaderID: Int(replica.leaderID), commitIndex: raft.commitIndex,
                appliedIndex: replica.state.index, lastIndex: raft.lastIndex, snapshotIndex: replica.snapshotIndex,
                quorumSize: raft.members.quorum, lease: lease, preferredSite: configuration.preferredSite,
                membersIndex: replica.state.membersAt),
            peers: peers.filter { $0.id != id.value }.map { other($0) },
            production: production,
            maintenance: maintenanceDocuments, regions: otherRegions, nodeos: nodeos?.document,
            transactions: transactions.document, evidence: evidence)
        status.shared = shared
        return status
    }

    private var production: StatusDocument.Production {
        var production = StatusDocument.Production(
            of: replica, obstacle: obstacle, nodeos: nodeos.map { ($0.status.isReachable, $0.holdsLastBlock) }, at: now)
        production.head?.committedAt = headAppliedAt.map { UTCInstant(unixMilliseconds: $0) }
        let hasExternalControl: Bool = configuration.hasExternalControl || hasProducerCalled
        production.control = nodeos != nil ? .nodeos : hasExternalControl ? .external : .nobody
        production.missedSlots = missedSlots?.countsByName ?? SlotLedger.noCounts
        production.unconfirmedSlots = missedSlots.map(\.unconfirmedSlots).flatMap { $0 > 0 ? $0 : nil }
        production.turnEndsInMS = nodeos?.turnEndsIn.map { Milliseconds($0) }
        production.keptLosses = keptLosses.isEmpty ? nil : keptLosses
        production.lostTransactions = lostTransactions.isEmpty ? nil : lostTransactions
        return production
    }

    private var maintenanceDocuments: [StatusDocument.Maintenance] {
        replica.state.maintenance.sorted { $0.key < $1.key }
            .map { .init(peer: $0.key.value, act: $0.value) }
    }

    private func other(_ configured: Peer) -> StatusDocument.OtherPeer {
        let peer = PeerID(configured.id)
        let link = links[peer]
        let progress = replica.raft.progress[peer]
        let state: PeerLinkState =
            switch progress?.state {
            case _ where !isLinked(to: peer): .unreachable
            case .probing: .probing
            case .snapshot: .snapshot
            case .replicating, nil: .replicating
            }
        return .init(
            id: peer.value, address: configured.address.description, api: configured.api.description,
            connected: isLinked(to: peer),
            lastContactMS: lastContact[peer].map { Milliseconds(now - $0) }, matchIndex: progress?.match,
            rttMS: (link?.roundTrip ?? progress?.roundTrip).map { Milliseconds($0) }, state: state,
            site: configured.site,
            witness: configured.isWitness, joining: replica.raft.members.learners.contains(peer))
    }
}

extension CanProduceDocument {
    init(_ replica: Replica, obstacle: CanProduceReason?, at now: Instant) {
        var remaining = Duration.zero
        if case .held(let rest) = replica.raft.lease(at: now) { remaining = rest }
        if obstacle == .leaseWait, case .waiting(let rest) = replica.raft.lease(at: now) { remaining = rest }
        self.init(
            canProduce: obstacle == nil, reason: obstacle,
            leaseRemainingMS: Milliseconds(remaining),
            head: replica.state.head.map { BlockReference($0.block.id) })
    }
}

extension Replica {
    func getInfo(peers: [Peer]) -> GetInfoDocument {
        let region = state.region
        return GetInfoDocument(
            // Before the group is bootstrapped, only the configuration file has this flag.
            isActiveRaftCluster: region.epoch == .unset ? options.startsActive : region.activity == .active,
            quorumSize: raft.members.quorum,
            lastCommittedBlockNum: state.head?.block.number ?? 0, leaderID: Int(leaderID),
            peers: peers.map {
                .init(id: $0.id, address: $0.address.description, listeningPort: $0.listeningPort)
            })
    }
}

extension HistoryDocument {
    init(_ replica: Replica, region: String, departures: Departures, missed: SlotLedger?, at now: UTCInstant) {
        var entries = HistoryEntry.entries(of: replica.state.history)
        departures.explainLeaders(in: &entries)
        self.init(
            region: region, entries: entries,
            missedSlots: missed?.historyEntries(replica, handedOver: departures.handedOver, at: now))
    }
}

extension Replica {
    /// For `systemctl status`; the package's upgrade waits for its first word. That word says only whether the peer
    /// counts for the quorum again: an upgrade must also go on during maintenance, or while nodeos is down.
    func statusLine(at now: Instant) -> String {
        let isReady = isInQuorum(at: now) && raft.isVoter && !raft.storageIsBlocked && !isShuttingDown
        let role =
            raft.leader.map { $0 == raft.id ? "leads" : "follows peer \($0)" } ?? "knows no leader"
        return "\(isReady ? "ready" : "not ready"), \(role)"
    }
}
