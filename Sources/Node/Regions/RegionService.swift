// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import NIOCore
import ProducerHA
import Raft
import Vocabulary

/// Changes this region's state, and follows the states of the other regions.
final class RegionService {
    private let group: any Group
    private let attachment: NodeosAttachment?
    private let transfers: Transfers
    private let live: LiveSettings
    /// nil when no other region is configured.
    let beacon: RegionBeacon?
    /// The alarm about another active region was raised.
    private var isInConflict = false

    init(
        _ group: any Group, attachment: NodeosAttachment?, transfers: Transfers, beacon: RegionBeacon?,
        live: LiveSettings
    ) {
        self.group = group
        self.attachment = attachment
        self.transfers = transfers
        self.beacon = beacon
        self.live = live
        beacon?.onReport = { [weak self] report, peer, age in self?.hear(report, from: peer, age: age) }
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
        return attachment.drain(for: .regionChange).assumeIsolated().flatMap { self.group.change(.region(change)) }
            .always { _ in attachment.handle(.request(.endDrain)) }.nonisolated()
    }

    /// Why this peer can neither find nor check the base of an activation.
    var objectionToChoosingBase: (kind: ErrorKind, why: String)? {
        let hasExternalControl = live.configuration.hasExternalControl
        guard attachment == nil, group.replica.needsNodeosForBase(hasExternalControl: hasExternalControl) else {
            return nil
        }
        return (
            .busy,
            "the leader, peer \(group.id), has no nodeos that shows where the chain ends: let a peer with a nodeos lead"
        )
    }

    /// The base of an activation without nodeos: the last block of the region that was active since, or nil for this
    /// region's own head. Fails if that block has not been fetched.
    func baseWithoutNodeos(isForced: Bool) throws -> [UInt8]? {
        switch group.replica.regions.continuation(of: group.replica.state, isForced: isForced) {
        case .ownHead: return nil
        case .below(let higher):
            throw PlainError(
                "another region has committed block \(higher.blockNumber), \(higher.hex): name it as base, or force it")
        case .block(let id):
            if let block = beacon?.block(id) { return block }
            throw PlainError(
                "another region has come to block \(id.blockNumber), \(id.hex), which this peer has not fetched yet: "
                    + "try again in a second, or name it as base")
        case .overtaken(let region, let head):
            throw PlainError(
                "region \(region) has taken over from this one, and ended at block \(head.blockNumber), \(head.hex): "
                    + "this region's later blocks are not on the chain; force it, and give the starting block as base")
        }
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
            let heard = group.replica.regions.heard[name]
            return .init(
                name: name, ageMS: heard.map { Milliseconds(now - $0.at) },
                report: heard.map { RegionReportDocument($0.report, peer: $0.sourcePeer) },
                held: beacon?.held(of: name).map { BlockReference($0) },
                peers: beacon?.contacts(with: name, at: now))
        }
    }
}
