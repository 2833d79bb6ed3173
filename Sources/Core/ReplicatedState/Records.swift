// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import Vocabulary

/// The payload of an `operation` entry. This file has each record's fields, its effect and its binary form. Times
/// (`at`) are Unix milliseconds by the clock of the leader that wrote the entry.
public enum Record: Hashable, Sendable {
    /// This peer leads the entry's term.
    case leads(PeerID, at: Int64)
    /// A leadership transfer begins. The next `leads` or `transferFailed` gives its result.
    case transfer(to: PeerID, OperatorAct)
    /// The previous leader still leads.
    case transferFailed(operation: String, why: String, at: Int64)
    /// A peer enters or leaves maintenance, during which it leads only if no other peer can.
    case maintenance(PeerID, isOn: Bool, OperatorAct)
    /// An operator confirms that no other region is active. Refused unless `expects` is the region's epoch.
    case confirm(expects: Epoch, OperatorAct)
    /// A switch between regions begins, and no other may until it has ended.
    case switchBegins(OpenSwitch)
    case switchEnds(SwitchEnd)
    /// Another region continued without the last blocks of this inactive one. See `Superseded.orphanedFrom`.
    case leftBehind(by: RegionReport, orphanedFrom: UInt32, at: Int64)
    /// Needs wire version 9.
    case configuration(ConfigurationChange)

    /// Whether uncommitted entries have changed the part of the state that decides if this record is accepted.
    func isAffected(byPending pending: GroupState, over committed: GroupState) -> Bool {
        switch self {
        case .maintenance: pending.maintenance != committed.maintenance
        case .confirm, .switchBegins, .switchEnds, .leftBehind: pending.region != committed.region
        case .leads, .transfer, .transferFailed, .configuration: false
        }
    }
}

public struct SwitchEnd: Hashable, Sendable {
    public var id: String
    /// True if the new region took over, and false after a rollback.
    public var isDone: Bool
    /// A short description of the result.
    public var summary: String
    /// From the old region's last block to the first of the new one, by their times, in milliseconds.
    public var gapMS: Int64?
    /// Unix milliseconds, by the clock of the peer that wrote the entry.
    public var at: Int64

    public init(id: String, isDone: Bool, summary: String, gapMS: Int64? = nil, at: Int64) {
        self.id = id
        self.isDone = isDone
        self.summary = summary
        self.gapMS = gapMS
        self.at = at
    }
}

// MARK: - Effect on the replicated state

extension GroupState {
    mutating func apply(_ record: Record, _ entry: Entry) -> Applied {
        switch record {
        case .leads(let peer, let at): addToHistory(.leads(peer), entry, at: at)
        case .transfer(let peer, let act): addToHistory(.transfer(to: peer), entry, act: act)
        case .transferFailed(let operation, let why, let at):
            let ending = History.Ending(isDone: false, summary: why, at: at, term: entry.term)
            guard history.end(operation, with: ending) else { return .refused(.changesNothing) }
        case .maintenance(let peer, let isOn, let act):
            guard (maintenance[peer] != nil) != isOn else { return .refused(.changesNothing) }
            guard !isOn || maintenance.count < Self.mostInMaintenance else { return .refused(.tooMany) }
            maintenance[peer] = isOn ? act : nil
            addToHistory(.maintenance(peer, isOn: isOn), entry, act: act)
        case .confirm(let expects, let act):
            guard expects == region.epoch else { return .refused(.epochChanged(region.epoch)) }
            region.confirmedAt = entry.index
            addToHistory(.confirm, entry, act: act)
        case .switchBegins(let begun):
            if let open = region.openSwitch {
                return .refused(open.id == begun.id ? .changesNothing : .switchRunning)
            }
            region.openSwitch = begun
            addToHistory(.switches(begun), entry, act: begun.act)
        case .switchEnds(let end):
            guard let open = region.openSwitch, open.id == end.id else { return .refused(.noSuchSwitch) }
            region.openSwitch = nil
            if open.kind == .drill, end.isDone { region.lastDrill = .init(at: end.at, gapMS: end.gapMS) }
            let ending = History.Ending(isDone: end.isDone, summary: end.summary, at: end.at, term: entry.term)
            // The history may have dropped the switch's item by now.
            _ = history.end(open.act.operation, with: ending)
        case .leftBehind(let report, let first, let at):
            guard isOrphaned(by: report), let fork = report.inherited else { return .refused(.changesNothing) }
            region.superseded = .init(by: report, orphanedFrom: first, head: head?.block.id, at: at)
            let event = History.Event.leftBehind(
                by: report.name, epoch: report.activatedEpoch, fork: fork.blockNumber)
            addToHistory(event, entry, at: at)
        case .configuration(let change): apply(change, entry)
        }
        return .accepted
    }
}

// MARK: - Binary form

extension Record: BinaryCodable {
    private enum Tag: UInt8 {
        case leads = 1
        case transfer, transferFailed, maintenance, confirm, switchBegins, switchEnds, leftBehind, configuration
    }

    private static let version: UInt8 = 1

    public func encode(to out: inout BinaryEncoder) {
        out.byte(Self.version)
        switch self {
        case .leads(let peer, let at):
            out.byte(Tag.leads.rawValue)
            out.value(peer)
            out.value(at)
        case .transfer(let peer, let act):
            out.byte(Tag.transfer.rawValue)
            out.value(peer)
            out.value(act)
        case .transferFailed(let operation, let why, let at):
            out.byte(Tag.transferFailed.rawValue)
            out.text(operation)
            out.text(why)
            out.value(at)
        case .maintenance(let peer, let isOn, let act):
            out.byte(Tag.maintenance.rawValue)
            out.value(peer)
            out.flags(isOn)
            out.value(act)
        case .confirm(let expects, let act):
            out.byte(Tag.confirm.rawValue)
            out.value(expects)
            out.value(act)
        case .switchBegins(let begun):
            out.byte(Tag.switchBegins.rawValue)
            out.value(begun)
        case .switchEnds(let end):
            out.byte(Tag.switchEnds.rawValue)
            out.text(end.id)
            out.flags(end.isDone)
            out.text(end.summary)
            out.optional(end.gapMS)
            out.value(end.at)
        case .leftBehind(let report, let first, let at):
            out.byte(Tag.leftBehind.rawValue)
            out.value(report)
            out.number(UInt64(first))
            out.value(at)
        case .configuration(let change):
            out.byte(Tag.configuration.rawValue)
            out.value(change)
        }
    }

    public init(from input: inout BinaryDecoder) throws {
        try require(input.byte() == Self.version)
        switch try require(Tag(rawValue: input.byte())) {
        case .leads: self = try .leads(input.value(), at: input.value())
        case .transfer: self = try .transfer(to: input.value(), input.value())
        case .transferFailed: self = try .transferFailed(operation: input.text(), why: input.text(), at: input.value())
        case .maintenance: self = try .maintenance(input.value(), isOn: input.flag(), input.value())
        case .confirm: self = try .confirm(expects: input.value(), input.value())
        case .switchBegins: self = try .switchBegins(input.value())
        case .switchEnds:
            let end = try SwitchEnd(
                id: input.text(), isDone: input.flag(), summary: input.text(), gapMS: input.optional(),
                at: input.value())
            self = .switchEnds(end)
        case .leftBehind: self = try .leftBehind(by: input.value(), orphanedFrom: input.height(), at: input.value())
        case .configuration: self = try .configuration(input.value())
        }
    }
}

/// Snapshots store the open switch in this form, too.
extension OpenSwitch: BinaryCodable {
    /// Position 0 is unused.
    private static let kinds: [SwitchKind?] = [nil] + SwitchKind.known

    public func encode(to out: inout BinaryEncoder) {
        out.text(record.id)
        out.position(of: record.kind, in: Self.kinds)
        out.text(record.from)
        out.text(record.to)
        out.value(record.fromExpects)
        out.value(record.toExpects)
        out.value(act)
    }

    public init(from input: inout BinaryDecoder) throws {
        let record = try SwitchRecord(
            id: input.text(), kind: require(input.element(of: Self.kinds)), from: input.text(), to: input.text(),
            fromExpects: input.value(), toExpects: input.value())
        try self.init(record, act: input.value())
    }
}
