// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import Configuration
import HTTP
import NIOConcurrencyHelpers
import NIOCore
import NIOHTTP1
import Raft
import ReplicatedState
import Vocabulary

/// The routes that describe this peer and its group: health checks, status, metrics and configuration.
struct StatusAPI: APISection {
    let group: any Group
    let attachment: NodeosAttachment?
    let live: LiveSettings
    let membership: Membership
    let reports: PeerReports
    let traffic: APITraffic
    let snapshot: () -> PeerSnapshot

    var routes: [ServedEndpoint] {
        [
            serve(Endpoints.live, by: { _ in health(true) }),
            serve(Endpoints.ready, by: readiness),
            serve(
                Endpoints.leader, by: { _ in health(group.visibleObstacle(with: attachment, at: Clock.now()) == nil) }),
            serve(Endpoints.status, by: status),
            show(Endpoints.group) {
                GroupDocument(region: group.settings.region, peer: group.id.value, peers: knownStatuses())
            },
            show(Endpoints.configuration) { configurationDocument },
            show(Endpoints.daemonLog) { daemonLogDocument },
            show(Endpoints.canProduce, canProduceDocument),
            serve(Endpoints.metrics, by: metrics),
            show(Endpoints.getInfo) { group.replica.getInfo(peers: membership.peers) },
        ]
    }

    private func health(_ isHealthy: Bool, check: String? = nil) -> Answer<HealthDocument> {
        let reason = isHealthy ? nil : group.visibleObstacle(with: attachment, at: Clock.now())
        let document = HealthDocument(healthy: isHealthy, reason: reason, check: check)
        return answer(.document(document, status: isHealthy ? .ok : .serviceUnavailable))
    }

    private func readiness(_ request: Request) -> Answer<HealthDocument> {
        let obstacle = reviewedFacts().peerResults.obstacle
        return health(obstacle == nil, check: obstacle?.check.name)
    }

    private func status(_ request: Request) -> Answer<StatusDocument> {
        var status = reviewedFacts().status
        if request.query["group"] == "true" { status.group = knownStatuses() }
        return answer(.document(status))
    }

    private func reviewedFacts() -> CheckInput {
        let facts = snapshot().facts
        attachment?.reviewChecks(facts)
        return facts
    }

    /// The last known status of every member.
    private func knownStatuses() -> [KnownStatus] {
        let now = Clock.now()
        return membership.peers.map { peer in
            peer.id == group.id.value
                ? KnownStatus(id: peer.id, ageMS: 0, status: snapshot().status)
                : reports.statuses.status(of: PeerID(peer.id), in: group.settings.region, at: now)
        }
    }

    private func canProduceDocument() -> CanProduceDocument {
        traffic.hasProducerCalled = true
        let now = Clock.now()
        return CanProduceDocument(group.replica, obstacle: group.visibleObstacle(with: attachment, at: now), at: now)
    }

    private func metrics(_ request: Request) -> Answer<OtherContent> {
        let type = "text/plain; version=0.0.4; charset=utf-8"
        let text = Scrape(snapshot()).text
        return answer(.other(Response(status: .ok, headers: ["content-type": type], body: Array(text.utf8))))
    }

    private var configurationDocument: ConfigurationDocument {
        let configuration = live.configuration
        return ConfigurationDocument(
            region: group.settings.region, peer: group.id.value, file: configuration.file,
            configuration: configuration.shown)
    }

    private var daemonLogDocument: DaemonLogDocument {
        let recent = LineLogHandler.recent.withLockedValue { $0 }
        return DaemonLogDocument(
            region: group.settings.region, peer: group.id.value, dropped: recent.dropped, lines: Array(recent.lines))
    }
}
