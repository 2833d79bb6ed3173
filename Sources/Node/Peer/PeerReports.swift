// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import NIOCore
import ProducerHA
import Raft
import Transport

/// What this peer and the others tell each other outside the Raft protocol: reports, and their statuses.
final class PeerReports {
    private let group: any Group
    private let attachment: NodeosAttachment?
    private let beacon: RegionBeacon?
    private let leaders: LeaderHistory
    /// What the other peers last reported of their nodeos.
    private(set) var nodeos: [PeerID: PeerReport.Nodeos] = [:]
    private(set) var statuses = GroupStatus()
    /// When the last Raft message of each peer arrived.
    private(set) var lastContact: [PeerID: Instant] = [:]
    private var reportedHead: BlockID?
    private var reportedAsHealthy = false

    init(_ group: any Group, attachment: NodeosAttachment?, beacon: RegionBeacon?, leaders: LeaderHistory) {
        self.group = group
        self.attachment = attachment
        self.beacon = beacon
        self.leaders = leaders
    }

    // MARK: - From the others

    var peersWithHealthyNodeos: Set<PeerID> { Set(nodeos.filter { $0.value.isHealthy }.keys) }

    func sawMessage(from peer: PeerID, at now: Instant) { lastContact[peer] = now }

    /// - Parameter report: nil if the link is down.
    func keep(_ report: PeerReport.Nodeos?, of peer: PeerID) { nodeos[peer] = report }

    func pollStatuses() {
        for peer in group.others where group.isLinked(to: peer) && statuses.ask(peer) {
            group.links?.call(PeerCall.status.encoded(), to: peer, timeout: GroupStatus.timeout).assumeIsolated()
                .whenComplete { self.statuses.take(try? $0.get(), from: peer, at: Clock.now()) }
        }
    }

    // MARK: - To the others

    private func ownReport() -> PeerReport {
        let beginning = Clock.now()
        return PeerReport(
            edit: group.replica.flagReport, nodeos: attachment.flatMap(PeerReport.Nodeos.init),
            // Only first-hand reports: each peer hears the others itself.
            regions: beacon?.watch.heard.values.map { PeerReport.SecondHandReport($0, at: beginning) } ?? [],
            chain: PeerReport.Chain(group, attachment: attachment), departures: leaders.departures.latest)
    }

    func sendReport() {
        reportedAsHealthy = attachment?.couldTakeOver ?? false
        let report = ownReport().encoded()
        for peer in group.others { group.links?.send(report: report, to: peer) }
    }

    /// Otherwise, for up to a second, leadership could go to a peer whose nodeos has just ended.
    func reportChangeOfHealth() {
        if let attachment, attachment.couldTakeOver != reportedAsHealthy { sendReport() }
    }

    /// Tells the leader of a new head at once where it cannot wait: before a turn, and in a standby region. An activation
    /// needs the heads of a quorum, and each second that it waits for them costs a sole producer two blocks.
    func reportNewHeadIfUrgent() {
        guard let attachment, let leader = group.replica.raft.leader, leader != group.id else { return }
        let head = attachment.driver.status.head
        let isUrgent = group.replica.state.region.activity == .standby || attachment.isHeadUrgent
        guard isUrgent, head != reportedHead else { return }
        reportedHead = head
        group.links?.send(report: ownReport().encoded(), to: leader)
    }
}
