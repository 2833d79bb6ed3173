// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import FoundationEssentials

/// A duration as documents carry it: a number of milliseconds, rounded to a thousandth.
public struct Milliseconds: Codable, Hashable, Comparable, Sendable, CustomStringConvertible {
    public let value: Double

    /// Infinity and NaN become 0, because JSON cannot represent them.
    public init(_ value: Double) {
        let rounded = (value * 1000).rounded() / 1000
        self.value = rounded.isFinite ? rounded : 0
    }

    public init(nanoseconds: Int64) { self.init(Double(nanoseconds) / 1_000_000) }

    public init(_ duration: Duration) {
        let (seconds, attoseconds) = duration.components
        self.init(Double(seconds) * 1000 + Double(attoseconds) / 1e15)
    }

    public init(from decoder: any Decoder) throws { self.init(try Double(from: decoder)) }

    public func encode(to encoder: any Encoder) throws {
        if let whole = Int64(exactly: value) { try whole.encode(to: encoder) } else { try value.encode(to: encoder) }
    }

    public var duration: Duration { .nanoseconds(Int64(min(max(value * 1_000_000, -9.2e18), 9.2e18).rounded())) }

    public var description: String { Int64(exactly: value).map { String($0) } ?? String(value) }

    public static func < (a: Milliseconds, b: Milliseconds) -> Bool { a.value < b.value }
}

extension Milliseconds: ExpressibleByIntegerLiteral, ExpressibleByFloatLiteral {
    public init(integerLiteral value: Int) { self.init(Double(value)) }
    public init(floatLiteral value: Double) { self.init(value) }
}

/// An instant as documents carry it: RFC 3339 in UTC with milliseconds, `2026-01-31T23:59:59.500Z`.
public struct UTCInstant: Codable, Hashable, Comparable, Sendable, CustomStringConvertible {
    /// The years 1583 to 9999. Before them the library's calendar is Julian, and later ones have no form in RFC 3339.
    public static let range: ClosedRange<Int64> = -12_212_553_600_000...253_402_300_799_999
    private static let style: Date.ISO8601FormatStyle = Date.ISO8601FormatStyle(includingFractionalSeconds: true)
    /// In milliseconds. A `Date` is a binary fraction, and may lie up to 0.03 ms below the millisecond that it stands for.
    private static let roundingMargin: Double = 0.05

    /// Since 1970-01-01T00:00:00Z, leap seconds not counted.
    public let unixMilliseconds: Int64

    /// Clamps the value to `range`.
    public init(unixMilliseconds: Int64) {
        self.unixMilliseconds = min(max(unixMilliseconds, Self.range.lowerBound), Self.range.upperBound)
    }

    public init(seconds: UInt32) { self.init(unixMilliseconds: Int64(seconds) * 1000) }

    /// Parses RFC 3339 with any offset and up to nine decimals. Truncates to milliseconds.
    public init?(_ text: String) {
        // The library turns the 30th of February into a day of March, so the fields must come back as they were given.
        let fields: Substring = text.prefix("2026-01-31T23:59:59".count)
        guard
            let (end, date) = try? Self.style.consuming(
                text, startingAt: text.startIndex, in: text.startIndex..<text.endIndex),
            end == text.endIndex, (try? Self.style.parse(fields + "Z").formatted(Self.style))?.hasPrefix(fields) == true
        else { return nil }
        let milliseconds: Double = (date.timeIntervalSince1970 * 1000 + Self.roundingMargin).rounded(.down)
        guard let whole: Int64 = Int64(exactly: milliseconds), Self.range.contains(whole) else { return nil }
        unixMilliseconds = whole
    }

    public init(from decoder: any Decoder) throws {
        let container = try decoder.singleValueContainer()
        let text = try container.decode(String.self)
        guard let instant = UTCInstant(text) else {
            throw DecodingError.dataCorruptedError(
                in: container, debugDescription: "\(text) is not an RFC 3339 instant")
        }
        self = instant
    }

    public func encode(to encoder: any Encoder) throws { try description.encode(to: encoder) }

    public var description: String {
        Date(timeIntervalSince1970: (Double(unixMilliseconds) + Self.roundingMargin) / 1000).formatted(Self.style)
    }

    public static func < (a: UTCInstant, b: UTCInstant) -> Bool { a.unixMilliseconds < b.unixMilliseconds }
}
