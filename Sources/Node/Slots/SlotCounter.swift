// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import NIOCore
import NodeosAPI
import ProducerHA
import Raft

/// Feeds `SlotLedger` with the log, the clock and what the guard knows of nodeos, and asks nodeos the ledger's questions.
final class SlotCounter {
    /// A leader sends a report each second. Its follower's log may lack blocks long before an election begins.
    private static let longestSilence = Duration.seconds(2)
    /// A nodeos that is this many slots behind another peer's may have missed a change of the schedule.
    private static let toleratedLag = Int(ProducerSchedule.turn)

    static var presentSlot: UInt32 { BlockTimestamp(containingUnixMilliseconds: Clock.unixMilliseconds())?.slot ?? 0 }

    /// Called once for each of the producer's turns, on every peer with a nodeos, also without a quorum.
    var onTurn: (SettledTurn) -> Void = { _ in }

    private let group: any Group
    private let attachment: NodeosAttachment?
    private let leaders: LeaderHistory
    private(set) var ledger: SlotLedger
    private var announcements = TurnAnnouncements()
    private var isAsking = false

    init(_ group: any Group, attachment: NodeosAttachment?, leaders: LeaderHistory) {
        self.group = group
        self.attachment = attachment
        self.leaders = leaders
        ledger = SlotLedger(
            start: Self.presentSlot, producers: group.replica.options.producers, state: group.replica.state)
    }

    /// A ledger for the stored entries. Pass it to `add(older:)` when it has seen them.
    func ledgerOfThePast() -> SlotLedger {
        SlotLedger(start: ledger.accounts.start, producers: group.replica.options.producers, state: GroupState())
    }

    func add(older: SlotLedger) { ledger.add(older: older) }

    /// The state was restored from a snapshot.
    func restored() { ledger.restored(group.replica.state) }

    /// Call this for each applied entry, after its block has been released.
    func countSlots(_ entry: Entry, _ block: BlockRef?) {
        ledger.note(leaders.departures)
        ledger.saw(entry, block, mayBeDropped: mayBeDropped)
    }

    /// The chain has other producers, or nodeos has not said yet that it has none.
    private var mayBeDropped: Bool {
        guard let attachment, attachment.settings.producers != .all else { return false }
        return attachment.isAmongOthers || attachment.turns.active == nil
    }

    /// Call this once a second.
    func runPeriodicTasks(_ now: Instant, lastContact: [PeerID: Instant]) {
        guard let attachment else { return }
        let (producers, status) = (attachment.settings.producers, attachment.status)
        let newest = attachment.peerChains.values.compactMap(\.head?.slot.slot).max() ?? 0
        let isLagging = attachment.isAmongOthers && Int(newest) - Int(status.headTime?.slot ?? 0) > Self.toleratedLag
        let isOtherRegionActive = group.replica.regions.heard.values.contains {
            $0.report.activity == .active && $0.report.activatedEpoch >= group.replica.state.region.activatedEpoch
        }
        ledger.note(leaders.departures)
        ledger.tick(
            .init(
                slot: Self.presentSlot, log: logState(now, lastContact, isOtherRegionActive: isOtherRegionActive),
                round: producers == .all ? nil : attachment.turns.schedule?.producers.map(producers.contains),
                trustsClock: abs(group.clockLead?.inSeconds ?? 0) < 1 && !isLagging,
                isOtherRegionActive: isOtherRegionActive))
        askNodeos()
        for turn in announcements.due(in: ledger) {
            if let kept = turn.kept, turn.made > 0 {
                attachment.handle(.group(.turnSettled(start: turn.at.unixMilliseconds, dropped: turn.made - kept)))
            }
            onTurn(turn)
        }
    }

    private func logState(_ now: Instant, _ lastContact: [PeerID: Instant], isOtherRegionActive: Bool)
        -> SlotLedger.LogState
    {
        let replica = group.replica
        guard replica.supersededBy == nil else { return .behind }
        guard replica.isInQuorum(at: now) else { return .withoutQuorum }
        let silence = replica.raft.leader.flatMap { lastContact[$0] }.map { now - $0 }
        let followsLeader = replica.isCurrent(at: now) && silence.map { $0 < Self.longestSilence } == true
        // A leader that cannot commit has no lease, and its log may lack the last blocks of the one before it.
        guard group.isLeader ? replica.isCurrent(at: now) : followsLeader else {
            return group.isLeader ? .partial : .behind
        }
        return replica.regionsHeard(at: now) == replica.regions.others.count && !isOtherRegionActive
            ? .complete : .partial
    }

    func nodeosChanged(to status: NodeosStatus) {
        guard let attachment, attachment.hasTheGroupsChain, let head = status.reportedHead, let time = status.headTime
        else {
            return
        }
        ledger.saw(head: head, slot: time.slot, isOwn: !status.hasHead(ofOtherThan: attachment.settings.producers))
        askNodeos()
    }

    private func askNodeos() {
        guard let attachment, !isAsking else { return }
        let status = attachment.status
        guard attachment.hasTheGroupsChain else { return }
        let haveOthersProduced = status.hasHead(ofOtherThan: attachment.settings.producers)
        if let height = ledger.wantedHeight {
            ask(height, of: attachment) { [self] in ledger.found(height: height, slot: $0?.slot.slot) }
        } else if haveOthersProduced || !mayBeDropped, let own = ledger.unverified,
            Int(status.head?.blockNumber ?? 0) > Int(own.blockNumber) + 1
        {
            ask(own.blockNumber, of: attachment) { [self] found in
                guard ledger.verified(own, chainHas: found?.id), group.isLeader else { return }
                group.announce(.nodeos, SlotLedger.text(ofDropped: own))
            }
        }
    }

    private func ask(_ height: UInt32, of attachment: NodeosAttachment, then take: @escaping (BlockInfo?) -> Void) {
        isAsking = true
        let call = NodeosCall.blockInfo(at: height).ifBlockIsKnown
        attachment.client.api.send(call).assumeIsolated().whenComplete { [self] result in
            isAsking = false
            guard case .success(let block) = result else { return }
            take(block)
            askNodeos()
        }
    }
}
