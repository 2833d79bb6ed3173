// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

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
    /// The years that RFC 3339 can write.
    public static let range: ClosedRange<Int64> = -62_167_219_200_000...253_402_300_799_999

    /// Since 1970-01-01T00:00:00Z, leap seconds not counted.
    public let unixMilliseconds: Int64

    /// Clamps the value to `range`.
    public init(unixMilliseconds: Int64) {
        self.unixMilliseconds = min(max(unixMilliseconds, Self.range.lowerBound), Self.range.upperBound)
    }

    public init(seconds: UInt32) { self.init(unixMilliseconds: Int64(seconds) * 1000) }

    /// Parses RFC 3339 with any offset and any number of decimals. Truncates to milliseconds.
    public init?(_ text: String) {
        var rest = text.utf8[...]
        func number(_ digits: Int) -> Int64? {
            guard rest.count >= digits else { return nil }
            var value: Int64 = 0
            for byte in rest.prefix(digits) {
                guard (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte) else { return nil }
                value = value * 10 + Int64(byte - UInt8(ascii: "0"))
            }
            rest = rest.dropFirst(digits)
            return value
        }
        func take(_ characters: StaticString) -> Unicode.Scalar? {
            let isOneOf = characters.withUTF8Buffer { allowed in rest.first.map(allowed.contains) ?? false }
            return isOneOf ? rest.popFirst().map { Unicode.Scalar($0) } : nil
        }
        guard let year = number(4), take("-") != nil, let month = number(2), take("-") != nil, let day = number(2),
            take("Tt ") != nil, let hour = number(2), take(":") != nil, let minute = number(2), take(":") != nil,
            let second = number(2), let days = Calendar.days(year: year, month: month, day: day), hour < 24,
            minute < 60, second <= 60
        else { return nil }
        var fraction: Int64 = 0
        if take(".") != nil {
            var scale: Int64 = 100
            guard let first = number(1) else { return nil }
            fraction = first * scale
            while let digit = number(1) {
                scale /= 10
                fraction += digit * scale
            }
        }
        var offset: Int64 = 0
        switch take("Zz+-") {
        case nil: return nil
        case "Z", "z": break
        case let sign:
            guard let hours = number(2), take(":") != nil, let minutes = number(2), hours < 24, minutes < 60 else {
                return nil
            }
            offset = (hours * 60 + minutes) * (sign == "-" ? -60 : 60)
        }
        guard rest.isEmpty else { return nil }
        let seconds = days * 86400 + hour * 3600 + minute * 60 + second
        let milliseconds = Self.range.lowerBound + (seconds - offset) * 1000 + fraction
        guard Self.range.contains(milliseconds) else { return nil }
        unixMilliseconds = milliseconds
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
        let (seconds, milliseconds) = (unixMilliseconds - Self.range.lowerBound).quotientAndRemainder(dividingBy: 1000)
        let (days, secondOfDay) = seconds.quotientAndRemainder(dividingBy: 86400)
        let (year, month, day) = Calendar.date(days: days)
        let date = "\(padded(year, 4))-\(padded(month, 2))-\(padded(day, 2))"
        let time = "\(padded(secondOfDay / 3600, 2)):\(padded(secondOfDay / 60 % 60, 2)):\(padded(secondOfDay % 60, 2))"
        return "\(date)T\(time).\(padded(milliseconds, 3))Z"
    }

    public static func < (a: UTCInstant, b: UTCInstant) -> Bool { a.unixMilliseconds < b.unixMilliseconds }
}

/// The Gregorian calendar from year 0 on. Foundation's is not available here, and is Julian before 1582.
private enum Calendar {
    static func days(beforeYear year: Int64) -> Int64 {
        let leapYears = (year + 3) / 4 - (year + 99) / 100 + (year + 399) / 400
        return 365 * year + leapYears
    }

    static func monthLengths(in year: Int64) -> [Int64] {
        let isLeap = days(beforeYear: year + 1) - days(beforeYear: year) == 366
        return [31, isLeap ? 29 : 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31]
    }

    /// The days since 0000-01-01, or nil if there is no such date.
    static func days(year: Int64, month: Int64, day: Int64) -> Int64? {
        let lengths = monthLengths(in: year)
        guard (1...12).contains(month), (1...lengths[Int(month) - 1]).contains(day) else { return nil }
        return days(beforeYear: year) + lengths.prefix(Int(month) - 1).reduce(0, +) + day - 1
    }

    static func date(days total: Int64) -> (year: Int64, month: Int64, day: Int64) {
        var year = total / 366
        while days(beforeYear: year + 1) <= total { year += 1 }
        var rest = total - days(beforeYear: year)
        var month: Int64 = 1
        for length in monthLengths(in: year) {
            if rest < length { break }
            rest -= length
            month += 1
        }
        return (year, month, rest + 1)
    }
}
