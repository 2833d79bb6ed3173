// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// Limits repeated warnings: the same one passes once in an interval, with the number of suppressed ones.
public struct WarningLimiter {
    private struct Record {
        var passedAt: ContinuousClock.Instant
        var suppressed = 0
    }

    /// Different warnings that are remembered. All others share one record, because unauthenticated clients and
    /// unlisted nodes can cause any number of them.
    public static let maxKinds = 64
    private static let overflow = "anything else"

    private let interval: Duration
    private var records: [String: Record] = [:]

    public init(interval: Duration) { self.interval = interval }

    /// - Returns: how many equal warnings were suppressed since the last one; nil if this one is to be suppressed, too.
    public mutating func pass(_ kind: String, at now: ContinuousClock.Instant) -> Int? {
        var kind = kind
        if records[kind] == nil, records.count >= Self.maxKinds {
            records = records.filter { now - $0.value.passedAt < interval }
            if records.count >= Self.maxKinds { kind = Self.overflow }
        }
        guard let record = records[kind], now - record.passedAt < interval else {
            let suppressed = records[kind]?.suppressed ?? 0
            records[kind] = Record(passedAt: now)
            return suppressed
        }
        records[kind]?.suppressed += 1
        return nil
    }
}
