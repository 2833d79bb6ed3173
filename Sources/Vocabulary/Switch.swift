// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// How one region takes over from another.
public struct SwitchKind: Word {
    public let rawValue: String
    public init(rawValue: String) { self.rawValue = rawValue }

    /// Nothing is lost: the old region stops first.
    public static let planned: Self = "planned"
    /// The old region cannot be reached.
    public static let forced: Self = "forced"
    /// A planned one for practice, there and back.
    public static let drill: Self = "drill"
    /// In the order of their numbers in the log, from 1.
    public static let known: [Self] = [.planned, .forced, .drill]
}

/// A switch of the active role between two regions, as the logs of both have it from its beginning to its end. With the two
/// epochs anybody can tell from the regions' states how far it has got.
public struct SwitchRecord: Codable, Hashable, Sendable {
    public var id: String
    public var kind: SwitchKind
    /// The region that was active; empty when none was known to be.
    public var from: String
    public var to: String
    /// The epochs that stood when it began.
    public var fromExpects: UInt64
    public var toExpects: UInt64

    public init(id: String, kind: SwitchKind, from: String, to: String, fromExpects: UInt64, toExpects: UInt64) {
        self.id = id
        self.kind = kind
        self.from = from
        self.to = to
        self.fromExpects = fromExpects
        self.toExpects = toExpects
    }
}

/// A switch that has begun and not ended. The members of the record stand beside those of the document.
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
    /// The old region goes on.
    public static let rolledBack: Self = "rolled_back"
}
