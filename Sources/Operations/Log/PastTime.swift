// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Glibc

/// Parses the value of `--since`: a duration such as `10m`, a time of day, or a date and time.
public enum PastTime {
    private static let units: [Character: Int64] = ["s": 1, "m": 60, "h": 3600, "d": 86_400]
    private static let longest: Int64 = 1_000_000
    /// Returns the seconds before the Unix time `now`, or nil if the text is malformed or in the future.
    public static func seconds(_ text: String, now: Int64) -> Int64? {
        if let unit = text.last.flatMap({ units[$0] }), let number = Int64(text.dropLast()) {
            return (1...longest).contains(number) ? number * unit : nil
        }
        guard let time = instant(text, now: now), time <= now else { return nil }
        return max(1, now - time)
    }

    /// `[YYYY-MM-DD][T][HH:MM[:SS[.mmm]]][Z|+HH:MM]`; without a zone it is this machine's.
    private static func instant(_ text: String, now: Int64) -> Int64? {
        var today = time_t(now)
        var time = tm()
        localtime_r(&today, &time)
        let form = /(?:(\d{4})-(\d\d)-(\d\d))?(?:[T ]?(\d\d):(\d\d)(?::(\d\d)(?:\.\d+)?)?)?(Z|[+-]\d\d:?\d\d)?/
        guard let (_, year, month, day, hour, minute, second, zone) = text.wholeMatch(of: form)?.output,
            year != nil || hour != nil
        else { return nil }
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
        if let zone { return Int64(timegm(&time)) - offset(zone) }
        let result = localSeconds(&time)
        // A time of day that is still to come today means yesterday.
        guard year == nil, result > now else { return result }
        time.tm_mday -= 1
        return localSeconds(&time)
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
