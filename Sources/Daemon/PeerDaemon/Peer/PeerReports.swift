// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Gate
import Guard
import NIOCore
import Raft
import ReplicatedState
import Transport

/// What this peer and the others tell each other outside the Raft protocol: reports, and their statuses.
final class PeerReports {
    private let group: any Group
    private let attachment: NodeosAttachment?
    private let beacon: RegionBeacon?
    private let leaders: LeaderHistory
    private(set) var statuses = GroupStatus()
    /// When the last Raft message of each peer arrived.
    private(set) var lastContact: [PeerID: Instant] = [:]

    init(_ group: any Group, attachment: NodeosAttachment?, beacon: RegionBeacon?, leaders: LeaderHistory) {
        self.group = group
        self.attachment = attachment
        self.beacon = beacon
        self.leaders = leaders
    }

    // MARK: - From the others

    func sawMessage(from peer: PeerID, at now: Instant) { lastContact[peer] = now }

    func pollStatuses() {
        for peer in group.others where group.isLinked(to: peer) && statuses.ask(peer) {
            group.links?.call(PeerCall.status.encoded(), to: peer, timeout: GroupStatus.timeout).assumeIsolated()
                .whenComplete { self.statuses.take(try? $0.get(), from: peer, at: Clock.now()) }
        }
    }

    // MARK: - To the others

    private func ownReport() -> PeerReport {
        let beginning = Clock.now()
        let ofGuard = attachment?.report ?? GuardReport(withoutNodeos: group.replica, at: beginning)
        return PeerReport(
            edit: group.replica.flagReport, nodeos: ofGuard.nodeos,
            // Only first-hand reports: each peer hears the others itself.
            regions: beacon?.watch.heard.values.map { PeerReport.SecondHandReport($0, at: beginning) } ?? [],
            chain: ofGuard.chain, departures: leaders.departures.latest, record: ofGuard.record,
            announcedHeight: ofGuard.announcedHeight, isStalling: ofGuard.isStalling,
            defersBlocks: ofGuard.defersBlocks, isAskingForHeads: ofGuard.isAskingForHeads,
            mayChangeChain: ofGuard.mayChangeChain, confirmedActivation: ofGuard.confirmedActivation,
            start: ofGuard.start, watermark: group.replica.reportedWatermark)
    }

    /// - Parameter peer: nil for all.
    func sendReport(to peer: PeerID? = nil) {
        let report = ownReport().encoded()
        for peer in peer.map({ [$0] }) ?? group.others { group.links?.send(report: report, to: peer) }
        if peer == nil { attachment?.handle(.group(.reportSent)) }
    }
}
