// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Configuration
import ProducerHA
import Raft

// Builds the documents that describe this peer's state.

extension Node {
    var leaderID: Int64 { replica.raft.leader.map { Int64($0.value) } ?? -1 }

    /// Whether this peer follows a leader, or leads and hears from a quorum.
    var isInQuorum: Bool {
        let raft = replica.raft
        if raft.role == .leader {
            return raft.quorumSilence(at: Clock.now()).map { $0 < raft.settings.electionTimeout.upperBound } ?? false
        }
        return raft.leader != nil
    }

    /// For `systemctl status`; the package's upgrade waits for its first word. That word says only whether the peer
    /// counts for the quorum again: an upgrade must also go on during maintenance, or while nodeos is down.
    var statusLine: String {
        let isReady = isInQuorum && replica.raft.isVoter && !replica.raft.storageIsBlocked && !replica.isShuttingDown
        let role =
            replica.raft.leader.map { $0 == id ? "leads" : "follows peer \($0)" } ?? "knows no leader"
        return "\(isReady ? "ready" : "not ready"), \(role)"
    }

    // MARK: - Documents

    var configurationDocument: ConfigurationDocument {
        ConfigurationDocument(
            region: settings.region, peer: id.value, file: configuration.file,
            configuration: configuration.shown)
    }

    func getInfo() -> GetInfoDocument {
        let region = replica.state.region
        return GetInfoDocument(
            // Before the group is bootstrapped, only the configuration file has this flag.
            isActiveRaftCluster: region.epoch == 0 ? replica.options.startsActive : region.activity == .active,
            quorumSize: quorum,
            lastCommittedBlockNum: replica.state.head?.block.number ?? 0, leaderID: Int(leaderID),
            peers: peers.map {
                .init(id: $0.id, address: $0.address.description, listeningPort: $0.listeningPort)
            })
    }

    func canProduceDocument() -> CanProduceDocument {
        let now = Clock.now()
        let obstacle = visibleObstacle(at: now)
        var remaining = Duration.zero
        if case .held(let rest) = replica.raft.lease(at: now) { remaining = rest }
        if obstacle == .leaseWait, case .waiting(let rest) = replica.raft.lease(at: now) { remaining = rest }
        return CanProduceDocument(
            canProduce: obstacle == nil, reason: obstacle,
            leaseRemainingMS: Milliseconds(remaining),
            head: replica.state.head.map { BlockReference($0.block.id) })
    }

    func status() -> StatusDocument {
        let now = Clock.now()
        let raft = replica.raft
        let region = replica.state.region
        let obstacle = visibleObstacle(at: now)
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
        var status = StatusDocument(
            peer: .init(
                id: id.value, region: settings.region, address: me?.address.description ?? "",
                api: me?.api.description ?? "", version: settings.versions.software,
                uptimeMS: Milliseconds(now - startedAt),
                time: UTCInstant(unixMilliseconds: Clock.unixMilliseconds()), certificates: certificates.documents,
                site: me?.site, witness: me?.isWitness, joining: raft.members.learners.contains(raft.id)),
            raft: .init(
                role: role, term: raft.term, leaderID: Int(leaderID), commitIndex: raft.commitIndex,
                appliedIndex: replica.state.index, lastIndex: raft.lastIndex, snapshotIndex: replica.snapshotIndex,
                quorumSize: quorum, lease: lease, preferredSite: configuration.preferredSite,
                membersIndex: replica.state.membersAt,
                outdatedFile: lastingProblems.outdatedFile(beside: replica.state.members)),
            peers: peers.filter { $0.id != id.value }.map { other($0, now) },
            production: .init(
                regionActive: region.activity == .active, state: region.activity,
                activatedEpoch: region.activatedEpoch, switch: region.openSwitch, lastDrill: region.lastDrill,
                superseded: region.superseded.map { .init($0) },
                epoch: region.epoch, paused: region.isPaused,
                pause: region.pause, canProduce: obstacle == nil,
                reason: obstacle,
                head: replica.state.head.map {
                    .init(
                        blockNum: $0.block.number, blockID: $0.block.id.hex,
                        committedAt: headAppliedAt.map { UTCInstant(unixMilliseconds: $0) })
                }, control: attachment != nil ? .nodeos : configuration.hasExternalControl ? .external : .nobody,
                missedSlots: missedSlots.countsByName, turnEndsInMS: turnEndsIn.map { Milliseconds($0) }),
            maintenance: maintenanceDocuments, regions: otherRegionDocuments, nodeos: attachment?.document,
            transactions: transactions.document
        )
        status.evidence = evidence
        return status
    }

    private func other(_ configured: Peer, _ now: Instant) -> StatusDocument.OtherPeer {
        let peer = PeerID(configured.id)
        let link = links?.links[peer]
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
