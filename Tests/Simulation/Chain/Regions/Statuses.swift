// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Checks
import Guard
import Operations
import Raft
import RegionRules
import ReplicatedState
import Simulation
import Vocabulary

// Stands in for the route `status`, so that the product's checks, its `Preflight` and its screen judge the simulated regions.
// What the model lacks, such as disks, files and the addresses of p2p links, is left out.

extension Region {
    /// What a command on a machine of this region finds.
    var view: ClusterView {
        let replies = ([self] + others).flatMap { region in
            region.hosts.map { host in
                let status =
                    region === self || reachedRegions.contains { $0 === region } ? region.status(of: host) : nil
                return StatusReply(
                    target: PeerTarget(region: region.name, id: host + 1, api: nil, origin: .file),
                    outcome: status.map { .success(PeerAnswer(status: $0, at: timeOfDay, roundTrip: 1)) }
                        ?? .failure(.noAnswer(withinMS: 2000)))
            }
        }
        return ClusterView(Inspection(reports: replies))
    }

    var statuses: [StatusDocument] { hosts.compactMap(status) }

    /// What `prodha status` prints there.
    var screen: String { StatusScreen(width: 10_000).lines(view).joined(separator: "\n") }

    /// The switches on that screen.
    var advice: [FailoverRequest] {
        screen.matches(of: /prodha failover --region (\w+)((?: --[a-z-]+)*)/).map {
            FailoverRequest(
                $0.2.contains("--force") ? .forced : .planned, region: String($0.1),
                acceptsLoss: $0.2.contains("--accept-loss"), keepsOwnBranch: $0.2.contains("--own-branch"))
        }
    }

    private var timeOfDay: UTCInstant { UTCInstant(unixMilliseconds: run.timeline.time.unixMilliseconds) }
    private func address(of host: Int) -> String { "\(name)-\(host + 1):8988" }

    private func status(of host: Int) -> StatusDocument? {
        guard group.isRunning(host), let replica = group.hosts[host].replica else { return nil }
        let (raft, now, peer) = (replica.raft, group.now(on: host), run.machines[host]?.peer)
        var status = StatusDocument(
            peer: .init(
                id: host + 1, region: name, address: address(of: host), api: "", version: "simulated",
                uptimeMS: Milliseconds(.nanoseconds(run.timeline.time - group.hosts[host].upSince)), time: timeOfDay,
                witness: group.isWitness(host)),
            raft: .init(
                role: raft.role == .leader ? .leader : .follower, term: raft.term, leaderID: raft.leader?.value ?? -1,
                commitIndex: raft.commitIndex, appliedIndex: replica.state.index, lastIndex: raft.lastIndex,
                snapshotIndex: 0, quorumSize: raft.members.quorum,
                lease: .init(
                    held: raft.lease(at: now).isHeld, remainingMS: 0, expiryMS: Milliseconds(raft.settings.leaseLength))
            ),
            peers: hosts.filter { $0 != host }.map {
                .init(
                    id: $0 + 1, address: address(of: $0), connected: group.isLinked(host, to: $0), state: .replicating,
                    witness: group.isWitness($0))
            },
            production: .init(
                of: replica,
                obstacle: peer.map { $0.nodeosGuard.visibleObstacle($0.facts) } ?? replica.obstacle(at: now),
                nodeos: peer.map { ($0.nodeosGuard.status.isReachable, $0.nodeosGuard.holdsLastBlock($0.facts)) },
                at: now),
            regions: others.map { .init($0.name, asHeardBy: replica, at: now) }, nodeos: peer?.nodeosDocument,
            evidence: .init(service: "prodha"))
        let committedAt = replica.state.head.flatMap { run.chain.block($0.block.id)?.committedAt }
        status.production.head?.committedAt = committedAt.map { UTCInstant(unixMilliseconds: $0.unixMilliseconds) }
        status.evidence.inQuorum = replica.isInQuorum(at: now)
        status.evidence.chain = peer?.chainDocument
        return status
    }
}

extension Peer {
    var nodeosDocument: StatusDocument.Nodeos {
        let (status, facts) = (nodeosGuard.status, facts)
        var document = StatusDocument.Nodeos(http: "", reachable: status.isReachable)
        document.condition = status.condition.name
        document.describeFaults(at: nodeosGuard, facts)
        document.lastIrreversibleBlockNum = status.irreversible?.blockNumber
        document.head = status.head.map { head in
            let isShown = nodeosGuard.mayShow(head, madeBy: status.headProducer, at: status.headTime, facts)
            return BlockReference(blockNum: head.blockNumber, blockID: isShown ? head.hex : "")
        }
        document.distance = status.distance
        document.signer = .init(publicKeys: ["the producer's key"])
        document.scheduled = nodeosGuard.isScheduled
        document.describeBlocksFromElsewhere(at: nodeosGuard, facts)
        return document
    }

    fileprivate var chainDocument: StatusDocument.Chain {
        let time = run.timeline.time
        var chain = StatusDocument.Chain()
        chain.steady = nodeosGuard.isSteady(at: now) && !nodeosGuard.isOrphaned(facts)
        chain.obstacle = nodeosGuard.obstacle(facts)
        chain.headAgeMS = nodeosGuard.status.headTime.map { Milliseconds(.nanoseconds(max(0, time - $0.time))) }
        chain.amongOthers = nodeosGuard.showsOtherProducers(facts)
        chain.finalizerPolicy = run.chain.policy.map {
            .init(threshold: UInt64($0.threshold), finalizers: [], certifiedBlockNum: nodeos.head.claim?.number)
        }
        guard chain.amongOthers, nodeosGuard.isScheduled == true else { return chain }
        let slot = run.plan.nextOwnSlot(after: time)
        chain.nextTurnInMS = slot == BlockTimestamp(at: time).next ? 0 : Milliseconds(.nanoseconds(slot.time - time))
        return chain
    }
}
