// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// Who requested a change, and why. The log stores it with the change.
public struct OperatorAct: Codable, Hashable, Sendable {
    /// The maximum length of `operation`, `who` and `from`, in bytes.
    public static let longestName = 128
    /// The maximum length of `reason`, in bytes.
    public static let longestReason = 512

    /// The `who` of a change that the daemon makes by itself.
    public static let prodha = "prodha"

    /// The idempotency key: a group carries out each operation at most once.
    public var operation: String
    public var who: String
    /// Where the request came from.
    public var from: String
    /// Empty when none was given.
    public var reason: String
    /// When the request arrived, by the receiving peer's clock.
    public var at: UTCInstant

    /// Truncates texts that are too long. `at` is in Unix milliseconds.
    public init(operation: String, who: String, from: String, reason: String, at: Int64) {
        self.operation = operation.cut(toBytes: Self.longestName)
        self.who = who.cut(toBytes: Self.longestName)
        self.from = from.cut(toBytes: Self.longestName)
        self.reason = reason.cut(toBytes: Self.longestReason)
        self.at = UTCInstant(unixMilliseconds: at)
    }
}

extension String {
    /// The longest prefix of whole characters that fits into `limit` bytes.
    public func cut(toBytes limit: Int) -> String {
        guard utf8.count > limit else { return self }
        var end = startIndex
        while end < endIndex, case let next = index(after: end), self[..<next].utf8.count <= limit { end = next }
        return String(self[..<end])
    }
}
