// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// Who asked for a change, and why. Stands in the log with the change itself.
public struct OperatorAct: Codable, Hashable, Sendable {
    /// Of `operation`, `who` and `from`, in bytes.
    public static let longestName = 128
    /// Of `reason`, in bytes.
    public static let longestReason = 512

    /// Who asked, where nobody did.
    public static let prodha = "prodha"

    /// Names the request: one that comes again under the same name is not carried out again.
    public var operation: String
    public var who: String
    /// Where the request came from.
    public var from: String
    /// Empty when none was given.
    public var reason: String
    /// By the clock of the peer that took it in, in milliseconds since 1970.
    public var at: UTCInstant

    /// Texts that are too long are cut.
    public init(operation: String, who: String, from: String, reason: String, at: Int64) {
        self.operation = operation.cut(toBytes: Self.longestName)
        self.who = who.cut(toBytes: Self.longestName)
        self.from = from.cut(toBytes: Self.longestName)
        self.reason = reason.cut(toBytes: Self.longestReason)
        self.at = UTCInstant(unixMilliseconds: at)
    }
}

extension String {
    /// The longest beginning of whole characters that fits.
    public func cut(toBytes limit: Int) -> String {
        guard utf8.count > limit else { return self }
        var end = startIndex
        while end < endIndex, case let next = index(after: end), self[..<next].utf8.count <= limit { end = next }
        return String(self[..<end])
    }
}
