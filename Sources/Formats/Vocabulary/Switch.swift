// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// How one region takes over from another.
public struct SwitchKind: Word {
    public let rawValue: String
    public init(rawValue: String) { self.rawValue = rawValue }

    /// Nothing is lost: the old region stops first.
    public static let planned: Self = "planned"
    /// The old region is unreachable, so its last blocks may be orphaned.
    public static let forced: Self = "forced"
    /// A planned switch and a switch back, as a rehearsal.
    public static let drill: Self = "drill"
    /// The log stores a kind as its position in this list, counted from 1.
    public static let known: [Self] = [.planned, .forced, .drill]
}

/// Identifies a switch of the active role between two regions. Both logs hold the record while the switch is open.
/// Comparing the two epochs with the regions' current states shows how far the switch has progressed.
public struct SwitchRecord: Codable, Hashable, Sendable {
    public var id: String
    public var kind: SwitchKind
    /// The previously active region. Empty if none was known.
    public var from: String
    public var to: String
    /// The regions' epochs when the switch began.
    public var fromExpects: Epoch
    public var toExpects: Epoch

    public init(id: String, kind: SwitchKind, from: String, to: String, fromExpects: Epoch, toExpects: Epoch) {
        self.id = id
        self.kind = kind
        self.from = from
        self.to = to
        self.fromExpects = fromExpects
        self.toExpects = toExpects
    }
}

/// A switch that has begun and not ended. This value passes unchanged from the replicated state through the status to
/// the engine, so a step keeps its own state here. In JSON, the members of `record` are at the top level.
@dynamicMemberLookup
public struct OpenSwitch: Codable, Hashable, Sendable {
    public var record: SwitchRecord
    /// Who began it.
    public var act: OperatorAct

    public init(_ record: SwitchRecord, act: OperatorAct) {
        self.record = record
        self.act = act
    }

    public subscript<Value>(dynamicMember member: KeyPath<SwitchRecord, Value>) -> Value { record[keyPath: member] }

    private enum CodingKeys: CodingKey { case act }

    public init(from decoder: any Decoder) throws {
        record = try SwitchRecord(from: decoder)
        act = try decoder.container(keyedBy: CodingKeys.self).decode(OperatorAct.self, forKey: .act)
    }

    public func encode(to encoder: any Encoder) throws {
        try record.encode(to: encoder)
        var container = encoder.container(keyedBy: CodingKeys.self)
        try container.encode(act, forKey: .act)
    }
}

/// How a switch ended.
public struct SwitchResult: Word {
    public let rawValue: String
    public init(rawValue: String) { self.rawValue = rawValue }

    /// The new region produces.
    public static let done: Self = "done"
    /// The old region is active again.
    public static let rolledBack: Self = "rolled_back"
}

/// A completed rehearsal of a switch: when it ended, and how long the chain had no block.
public struct Drill: Codable, Hashable, Sendable {
    public var at: UTCInstant
    @Nullable public var gapMS: Int64?

    /// `at` is in Unix milliseconds.
    public init(at: Int64, gapMS: Int64?) {
        self.at = UTCInstant(unixMilliseconds: at)
        self.gapMS = gapMS
    }
}

extension OpenSwitch {
    /// For example "east to west, planned".
    public var summary: String { "\(self.from.isEmpty ? "no region" : self.from) to \(self.to), \(self.kind)" }
}
