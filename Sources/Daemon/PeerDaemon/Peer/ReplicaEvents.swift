// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Guard
import Logging
import NIOConcurrencyHelpers
import Raft
import ReplicatedState

// Passes the replica's steps, notices and applied entries to the parts of the peer.

extension RunningPeer: NodeObserver {
    func stepEnded() {
        survivors.follow()
        membership.follow(Clock.now())
        if let attachment { attachment.handle(.group(.stepEnded)) } else { reviewLeadership() }
        transactions.follow()
    }

    func willHear(of action: Action) {
        attachment?.handle(.group(.replica(action)))
        transactions.follow(action)
    }

    func noticed(_ notice: Notice) {
        // The reason of a change of leader is known before anybody hears of the change.
        switch notice {
        case .becameLeader: leaders.noteLossOfLastLeader(lastContact: reports.lastContact)
        case .lostLeadership(_, let reason):
            leaders.noteDeparture(reason)
            reports.sendReport()
        default: break
        }
        if let announcement = Announcement.of(notice, at: node.id) { node.announce(announcement) }
        switch notice {
        case .becameLeader: transfers.becameLeader()
        case .transferEnded(_, let outcome): transfers.transferEnded(outcome)
        default: break
        }
    }

    func restored() {
        slots.restored()
        headChanged(appliedAt: nil)
        sync.followLog()
        membership.followMembers()
        node.logger.notice("took over the leader's snapshot", metadata: ["index": "\(node.replica.state.index)"])
    }

    func applied(_ entry: Entry, outcome: Applied, block: BlockRef?) {
        if case .refused(let refusal) = outcome { return node.announce(.of(refused: entry, because: "\(refusal)")) }
        // Use the entry's own content, because the state may already include later entries.
        switch entry.kind {
        case .block: if let block { committed(block, index: entry.index, term: entry.term) }
        case .region:
            node.workers.readEpoch.withLockedValue { $0.changes += 1 }
            if node.replica.state.head?.index == entry.index { headChanged(appliedAt: Clock.unixMilliseconds()) }
            guard let change = RegionChange(encoded: entry.payload) else { break }
            // The first block waits for the other regions' answers.
            if node.replica.isRegionUnconfirmed { regions.beacon.ask() }
            node.announce(.of(change, at: entry.index, in: node.settings.region))
        case .noop: leaders.recordLeadership(of: entry.term)
        case .members:
            if let change = MemberChange(encoded: entry.payload) {
                node.announce(.of(change))
                membership.followMembers(change)
            }
        case .operation:
            guard let record = Record(encoded: entry.payload) else { break }
            if case .leads(_, let time) = record { leaders.noteLeader(of: entry.term, since: time, at: Clock.now()) }
            if case .configuration = record { sync.followLog() }
            if case .maintenance(node.id, _, _) = record { handOvers.sawOperatorChange() }
            if let announcement = Announcement.of(record, in: node.settings.region) { node.announce(announcement) }
        case .settings:
            guard let group = GroupSettings(encoded: entry.payload) else { break }
            node.logger.notice("the group is \(group.groupID)", metadata: ["blocks": "\(group.producers.text)"])
        default: break
        }
        slots.countSlots(entry, block)
        losses.applied(entry)
    }

    func released(_ head: Head) { committed(head.block, index: head.index, term: head.term) }

    private func committed(_ block: BlockRef, index: LogIndex, term: Term) {
        headChanged(appliedAt: Clock.unixMilliseconds())
        let details: [String: JSONValue] = [
            "index": JSONValue(index), "term": JSONValue(term),
            "block_num": .integer(Int64(block.number)), "block_id": .string(block.id.hex),
        ]
        node.events.emit(.commit, "block \(block.number) is committed", details)
    }

    private func headChanged(appliedAt: Int64?) {
        node.workers.readEpoch.withLockedValue { $0.changes += 1 }
        if node.replica.state.head != nil { head.changed(appliedAt: appliedAt) }
    }
}
