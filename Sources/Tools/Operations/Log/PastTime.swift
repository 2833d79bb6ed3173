// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Glibc

/// Parses the value of `--since`: a duration such as `10m` or `2 hours ago`, a time of day, a date and time, or
/// `@` and Unix seconds.
public enum PastTime {
    private static let units: [(names: [Substring], seconds: Double)] = [
        (["s", "sec", "secs", "second", "seconds"], 1), (["m", "min", "mins", "minute", "minutes"], 60),
        (["h", "hr", "hrs", "hour", "hours"], 3600), (["d", "day", "days"], 86_400),
    ]
    /// The largest number of any unit.
    private static let longest = 1_000_000.0

    /// Returns the seconds before the Unix time `now`, or nil if the text is malformed or in the future.
    public static func seconds(_ text: String, now: Int64) -> Int64? {
        if let length = duration(text.hasSuffix(" ago") ? text.dropLast(4) : text[...]) {
            return length > 0 ? length : nil
        }
        if text.hasPrefix("@") {
            return Int64(text.dropFirst()).flatMap { (0...now).contains($0) ? max(1, now - $0) : nil }
        }
        guard let time = instant(text, now: now), time <= now else { return nil }
        return max(1, now - time)
    }

    /// The seconds of `1h30m`, `1.5h` or `90 min`.
    public static func duration(_ text: Substring) -> Int64? {
        var rest = text
        var total = 0.0
        repeat {
            guard let part = rest.prefixMatch(of: /([0-9]+(?:\.[0-9]+)?) ?([a-z]+) ?/), let number = Double(part.1),
                number <= longest, let unit = units.first(where: { $0.names.contains(part.2) })
            else { return nil }
            total += number * unit.seconds
            rest = rest[part.range.upperBound...]
        } while !rest.isEmpty
        return Int64(total.rounded())
    }

    /// `[YYYY-MM-DD|today|yesterday][T][HH:MM[:SS[.mmm]]][Z|UTC|+HH:MM]`; without a zone it is this machine's.
    private static func instant(_ text: String, now: Int64) -> Int64? {
        let form =
            /(?:(\d{4})-(\d\d)-(\d\d)|(today|yesterday))?(?:[T ]?(\d?\d):(\d\d)(?::(\d\d)(?:\.\d+)?)?)?(?: ?(Z|UTC|[+-]\d\d:?\d\d))?/
        guard let (_, year, month, day, dayName, hour, minute, second, zone) = text.wholeMatch(of: form)?.output,
            year != nil || dayName != nil || hour != nil
        else { return nil }
        // Today's date in the zone of the text.
        var today = time_t(now + (zone.map(offset) ?? 0))
        var time = tm()
        if zone == nil { localtime_r(&today, &time) } else { gmtime_r(&today, &time) }
        if dayName == "yesterday" { time.tm_mday -= 1 }
        func number(_ part: Substring?, _ range: ClosedRange<Int32>) -> Int32? {
            Int32(part ?? "0").flatMap { range.contains($0) ? $0 : nil }
        }
        if year != nil {
            guard let year = number(year, 1970...9999), let month = number(month, 1...12), let day = number(day, 1...31)
            else { return nil }
            (time.tm_year, time.tm_mon, time.tm_mday) = (year - 1900, month - 1, day)
        }
        guard let hour = number(hour, 0...23), let minute = number(minute, 0...59), let second = number(second, 0...60)
        else { return nil }
        (time.tm_hour, time.tm_min, time.tm_sec) = (hour, minute, second)
        func seconds() -> Int64 { zone.map { Int64(timegm(&time)) - offset($0) } ?? localSeconds(&time) }
        let result = seconds()
        // A time of day that is still to come today means yesterday.
        guard year == nil, dayName == nil, result > now else { return result }
        time.tm_mday -= 1
        return seconds()
    }

    /// Seconds east of Greenwich.
    private static func offset(_ zone: Substring) -> Int64 {
        let digits = zone.filter(\.isNumber)
        guard let number = Int64(digits) else { return 0 }
        return (zone.hasPrefix("-") ? -1 : 1) * (number / 100 * 3600 + number % 100 * 60)
    }

    private static func localSeconds(_ time: inout tm) -> Int64 {
        time.tm_isdst = -1
        return Int64(mktime(&time))
    }
}
