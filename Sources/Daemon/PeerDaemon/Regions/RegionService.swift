// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Configuration
import Gate
import Guard
import Leadership
import Logging
import NIOCore
import Raft
import RegionRules
import ReplicatedState
import Vocabulary

/// Changes this region's state, and follows the states of the other regions.
final class RegionService {
    private let group: any Group
    private let attachment: NodeosAttachment?
    private let transfers: Transfers
    private let live: LiveSettings
    let beacon: RegionBeacon
    /// The alarm about another active region was raised.
    private var isInConflict = false

    init(
        _ group: any Group, attachment: NodeosAttachment?, transfers: Transfers, beacon: RegionBeacon,
        live: LiveSettings
    ) {
        self.group = group
        self.attachment = attachment
        self.transfers = transfers
        self.beacon = beacon
        self.live = live
        beacon.onReport = { [weak self] report, peer, age in self?.hear(report, from: peer, age: age) }
    }

    // MARK: - This region

    /// Changes the region's state. A change that stops production first waits for the commit of a signed block, because
    /// nodeos would otherwise be left with a block that nobody else has.
    @discardableResult
    func change(_ change: RegionChange) -> EventLoopFuture<ChangeAnswer> {
        let region = group.replica.state.region
        let produces = region.activity == .active && !region.isPaused
        let stops = produces && (change.activity != .active || change.isPaused)
        guard stops, let attachment, group.isLeader else { return group.change(.region(change)) }
        guard !transfers.isHandingOver else { return group.eventLoop.makeSucceededFuture(.refused(.busy)) }
        return attachment.drain(for: .regionChange(isSwitch: change.switchID != nil)).assumeIsolated().flatMap {
            self.group.change(.region(change))
        }
        .always { _ in attachment.handle(.request(.endDrain)) }.nonisolated()
    }

    /// They hold a copy of the replica, so do not keep them across a change.
    var rules: RegionRules { RegionRules(region: group.settings.region, group.replica, chain: chain, at: Clock.now()) }

    private var chain: ChainSource {
        guard let attachment else {
            return .logs(hasExternalControl: live.configuration.hasExternalControl) { [beacon] in beacon.block($0) }
        }
        return .guarded(attachment.nodeosGuard.chainEvidence(attachment.facts))
    }

    // MARK: - The other regions

    /// A peer of another region reported that region's state, `age` ago.
    func hear(_ report: RegionReport, from sourcePeer: PeerID, age: Duration) {
        let before = group.replica.regions.heard[report.name]?.report
        group.perform { $0.hear(report, from: sourcePeer, age: age, at: $1) }
        announceConflict()
        guard let now = group.replica.regions.heard[report.name]?.report, now.epoch != before?.epoch else { return }
        group.announce(
            .region, "region \(now.name) is \(now.activity)", ["of": .string(now.name), "epoch": JSONValue(now.epoch)])
    }

    /// Announces the beginning and the end of a conflict between two active regions.
    func announceConflict() {
        let isContested = group.replica.regions.isContested(group.replica.state)
        guard isContested != isInConflict else { return }
        isInConflict = isContested
        let message =
            isContested
            ? "ALARM: another region is active too; this one stops"
            : "no other region is active any more, or this one is not"
        group.announce(.region, message, ["conflict": .bool(isContested)], level: isContested ? .critical : .notice)
    }

    func documents(at now: Instant) -> [StatusDocument.OtherRegion] {
        group.replica.regions.others.map { name in
            var document = StatusDocument.OtherRegion(name, asHeardBy: group.replica, at: now)
            document.held = beacon.held(of: name).map { BlockReference($0) }
            document.peers = beacon.contacts(with: name, at: now)
            let (region, heardAt) = (beacon.regions.first { $0.name == name }, group.replica.regions.heard[name]?.at)
            let forks = attachment?.p2p?.linkEvidence.forkPeriods ?? [:]
            if region?.hasForked(forks, heardAt: heardAt) == true { document.forked = true }
            return document
        }
    }
}
