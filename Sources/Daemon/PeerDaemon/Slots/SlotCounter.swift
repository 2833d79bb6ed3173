// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Gate
import Guard
import NIOCore
import NodeosAPI
import Raft
import ReplicatedState
import Slots
import Vocabulary

/// Gives `SlotWatch` the peer's events and clocks, and asks nodeos its questions.
final class SlotCounter {
    static var presentSlot: UInt32 { BlockTimestamp(containingUnixMilliseconds: Clock.unixMilliseconds())?.slot ?? 0 }

    /// Called once for each of the producer's turns, on every peer with a nodeos: see `SlotWatch.tick`.
    var onTurn: (SettledTurn) -> Void = { _ in }

    private let group: any Group
    private let attachment: NodeosAttachment?
    private let leaders: LeaderHistory
    private var watch: SlotWatch
    private var gaps: GapRecord = GapRecord(startingAt: UTCInstant(unixMilliseconds: Clock.unixMilliseconds()))
    private var gapsReadAt: Instant?

    var ledger: SlotLedger { watch.ledger }

    /// Nil on a peer that cannot know which slots are the group's: it has no nodeos, and the chain has other producers. Only
    /// the log says that, because a witness's file names no producers.
    var informedLedger: SlotLedger? { attachment != nil || group.replica.state.producers == .sole ? ledger : nil }

    init(_ group: any Group, attachment: NodeosAttachment?, leaders: LeaderHistory) {
        self.group = group
        self.attachment = attachment
        self.leaders = leaders
        watch = SlotWatch(start: Self.presentSlot, group.replica)
    }

    /// A ledger for the stored entries. Pass it to `add(older:)` when it has seen them.
    func ledgerOfThePast() -> SlotLedger {
        SlotLedger(start: ledger.accounts.start, producers: group.replica.options.producers, state: GroupState())
    }

    func add(older: SlotLedger) { watch.add(older: older) }

    /// The state was restored from a snapshot.
    func restored() { watch.restored(group.replica.state) }

    /// Call this for each applied entry, after its block has been released.
    func countSlots(_ entry: Entry, _ block: BlockRef?) {
        watch.note(handedOver: leaders.departures.handedOver)
        watch.applied(entry, block, mayBeDropped: attachment?.nodeosGuard.mayBlocksBeDropped ?? false)
    }

    /// Call this once a second.
    func runPeriodicTasks(_ now: Instant, lastContact: [PeerID: Instant]) {
        recordGaps(at: now)
        guard let attachment else { return }
        watch.note(handedOver: leaders.departures.handedOver)
        let facts = SlotWatch.Facts(
            now: now, slot: Self.presentSlot, otherClocks: group.otherClocks, lastContact: lastContact)
        let turns = watch.tick(group.replica, attachment.nodeosGuard, facts)
        askNodeos()
        for turn in turns {
            if let event = turn.guardEvent { attachment.handle(event) }
            onTurn(turn)
        }
    }

    /// Only the leader records gaps, because a peer that is cut off lists false ones.
    private func recordGaps(at now: Instant) {
        guard gapsReadAt.map({ now - $0 >= GapRecord.interval }) ?? true, let informedLedger else { return }
        gapsReadAt = now
        let time: UTCInstant = UTCInstant(unixMilliseconds: Clock.unixMilliseconds())
        let listed: [HistoryEntry] = informedLedger.historyEntries(
            group.replica, handedOver: leaders.departures.handedOver, at: time)
        for gap in gaps.takeEnded(of: listed) where group.isLeader {
            group.events.record(GapRecord.announcement(of: gap), at: gap.at ?? time)
        }
    }

    func nodeosChanged(to status: NodeosStatus) {
        guard let attachment else { return }
        watch.saw(status, of: attachment.nodeosGuard, attachment.facts)
        askNodeos()
    }

    private func askNodeos() {
        guard let attachment, let height = watch.nextQuestion(to: attachment.nodeosGuard, attachment.facts) else {
            return
        }
        let call = NodeosCall.blockInfo(at: height).ifBlockIsKnown
        attachment.client.api.send(call).assumeIsolated().whenComplete { [self] result in
            guard case .success(let block) = result else { return watch.questionFailed() }
            if let dropped = watch.answered(block.map { ($0.id, $0.slot) }), group.isLeader {
                group.announce(.nodeos, SlotLedger.text(ofDropped: dropped))
            }
            askNodeos()
        }
    }
}

extension SlotLedger: MetricValue {
    static let labels = ["cause"]

    func samples(_ name: String, _ labels: String) -> String {
        MissedSlotCause.counted.map { "\(name){\(labels),cause=\"\($0.rawValue)\"} \(accounts.counts[$0] ?? 0)\n" }
            .joined()
    }
}
