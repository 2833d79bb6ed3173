// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Vocabulary

/// A value that can appear in a command's JSON or YAML output. Durations are milliseconds, instants RFC 3339 in UTC.
public protocol TreeValue {
    var document: Tree { get }
}

/// An object is written as a dictionary literal, `["id": id, "peers": peers]`. Its members keep that order, and nil
/// becomes null; `JSONEncoder` does neither.
extension Tree: TreeValue, ExpressibleByDictionaryLiteral {
    public init(dictionaryLiteral members: (String, (any TreeValue)?)...) {
        self = .map(members.map { Field(key: $0, value: $1?.document ?? .null) })
    }

    public var document: Tree { self }
}

extension Array: TreeValue where Element: TreeValue {
    public var document: Tree { .list(map(\.document)) }
}

extension TreeValue where Self: Encodable {
    public var document: Tree { Tree(encoding: self) }
}

extension String: TreeValue {
    public var document: Tree { .string(self) }
}

extension UInt64: TreeValue {
    public var document: Tree { .integer(Int64(clamping: self)) }
}

extension Epoch: TreeValue {
    public var document: Tree { number.document }
}

extension Bool: TreeValue {}
extension Int: TreeValue {}
extension Int32: TreeValue {}
extension Int64: TreeValue {}
extension UInt32: TreeValue {}
extension Milliseconds: TreeValue {}
extension UTCInstant: TreeValue {}
