// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Raft
import RegionRules
import ReplicatedState
import Storage
import Vocabulary

// How log entries appear in the API's log, in the history and in the event stream.

extension LogEntryDocument {
    /// - Parameter outline: read with `EntryDetail.header`.
    init(_ outline: EntryOutline) {
        let (entry, size) = (outline.entry, outline.size)
        self.init(index: entry.index, term: entry.term, kind: LogEntryKind(rawValue: entry.kind.name), size: size)
        switch entry.kind {
        case .block: block = (try? BlockHeader(parsingPrefixOf: entry.payload)).map(Block.init)
        case .region: region = RegionChange(encoded: entry.payload).map(Region.init)
        case .operation: operation = Record(encoded: entry.payload).map(Operation.init)
        case .members: operation = MemberChange(encoded: entry.payload).map(Operation.init)
        case .settings:
            settings = GroupSettings(encoded: entry.payload).map {
                Settings(
                    group: $0.groupID.description, chain: $0.chainID.map { $0.description },
                    producers: $0.producers == .sole ? "sole" : "several")
            }
        default: break
        }
    }
}

extension LogEntryDocument.Block {
    init(_ header: BlockHeader) {
        self.init(
            number: header.number, id: header.id.hex, previous: header.previous.hex,
            producer: header.producer.description, timestamp: header.timestamp.instant)
    }
}

extension LogEntryDocument.Region {
    init(_ change: RegionChange) {
        self.init(
            epoch: change.epoch, expects: change.expects, state: change.activity, paused: change.isPaused,
            base: change.base.flatMap { try? BlockHeader(parsingPrefixOf: $0) }.map { $0.number },
            act: change.act, givenUp: change.givenUp)
    }
}

extension LogEntryDocument.Operation {
    init(_ change: MemberChange) {
        let ids = change.members.members.map(\.id.description).joined(separator: ", ")
        self.init(
            event: HistoryEvent(change.step, act: change.act), peer: change.peer.value,
            about: "peers \(ids), \(change.members.quorum) of them a quorum",
            at: UTCInstant(unixMilliseconds: change.at),
            act: change.act)
    }

    init(_ record: Record) {
        func time(_ at: Int64) -> UTCInstant { UTCInstant(unixMilliseconds: at) }
        switch record {
        case .leads(let peer, let at): self.init(event: .leads, peer: peer.value, at: time(at))
        case .transfer(let peer, let act):
            self.init(event: .transfer, peer: peer.value, at: act.at, act: act)
        case .transferFailed(let operation, let why, let at):
            self.init(event: .transferFailed, at: time(at), ends: operation, outcome: why)
        case .maintenance(let peer, let isOn, let act):
            self.init(
                event: isOn ? .maintenanceOn : .maintenanceOff, peer: peer.value, at: act.at,
                act: act)
        case .confirm(_, let act): self.init(event: .confirm, at: act.at, act: act)
        case .switchBegins(let begun):
            self.init(event: .failover, about: begun.summary, at: begun.act.at, act: begun.act)
        case .switchEnds(let end):
            self.init(
                event: .failover, at: time(end.at), ends: end.id,
                outcome: "\(end.isDone ? "done" : "rolled back"): \(end.summary)")
        case .leftBehind(let report, _, let at):
            self.init(event: .leftBehind, about: report.forkText, at: time(at))
        case .configuration(let change):
            let act: OperatorAct? = change.entries.last?.act
            let text: String = change.summaries.map(\.text).joined(separator: "; ")
            self.init(
                event: .configuration, about: text.isEmpty ? "tokens of root" : text, at: act?.at ?? time(0), act: act)
        }
    }
}

extension HistoryEvent {
    init(_ step: GroupMembers.Step, act: OperatorAct?) {
        self =
            switch step {
            case .join: .memberAdded
            case .vote: act == nil ? .memberVotes : .memberChanged
            case .leave: .memberRemoved
            case .release: .memberReleased
            }
    }
}

extension HistoryEntry {
    /// Fills in the result of a transfer or a switch.
    private mutating func end(_ item: History.Item) {
        result = item.ending.map { $0.isDone ? .done : .failed } ?? .open
        outcome = item.ending?.summary
        if let end = item.ending?.at, let at = item.at, end >= at { durationMS = Milliseconds(Double(end - at)) }
    }

    static func entries(of history: History) -> [HistoryEntry] {
        var region: (activity: RegionActivity, isPaused: Bool)?
        return history.items.map { item in
            var entry = HistoryEntry(
                index: item.index, term: item.term, epoch: item.epoch,
                at: item.at.map { UTCInstant(unixMilliseconds: $0) }, event: .leads, act: item.act
            )
            switch item.event {
            case .leads(let peer): entry.peer = peer.value
            case .transfer(let peer):
                entry.event = .transfer
                entry.peer = peer.value
                entry.end(item)
            case .maintenance(let peer, let isOn):
                entry.event = isOn ? .maintenanceOn : .maintenanceOff
                entry.peer = peer.value
            case .region(let activity, let isPaused, let base):
                entry.base = base
                entry.givenUp = item.givenUp
                if isPaused != region?.isPaused ?? false {
                    entry.event = isPaused ? .pause : .resume
                } else {
                    entry.event = HistoryEvent(rawValue: activity.rawValue)
                }
                region = (activity, isPaused)
            case .confirm: entry.event = .confirm
            case .switches(let begun):
                entry.event = .failover
                entry.about = begun.summary
                entry.end(item)
            case .member(let peer, let step):
                entry.event = HistoryEvent(step, act: item.act)
                entry.peer = peer.value
            case .configuration(let summary): (entry.event, entry.about) = (.configuration, summary)
            case .leftBehind(let name, let epoch, let fork):
                entry.event = .leftBehind
                entry.about = RegionReport.forkText(name, from: fork, epoch: epoch)
            }
            return entry
        }
    }
}
