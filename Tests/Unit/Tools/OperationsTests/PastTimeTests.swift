// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Glibc
import Testing

@testable import Operations

@Suite struct PastTimeTests {
    /// 2026-12-22T10:00:00Z
    private let now: Int64 = 1_797_933_600

    @Test(
        arguments: [
            ("30s", 30), ("10m", 600), ("2h", 7200), ("1d", 86_400), ("2026-12-22T09:59:00Z", 60),
            ("2026-12-22T09:59:00.250Z", 60), ("2026-12-22T10:59:00+01:00", 60), ("2026-12-22 09:00:00Z", 3600),
            ("1h30m", 5400), ("1.5h", 5400), ("90 min", 5400), ("2 hours ago", 7200), ("@1797933540", 60),
            ("2026-12-22 09:00:00 UTC", 3600), ("9:00 +0000", 3600), ("23:00Z", 39_600), ("today UTC", 36_000),
            ("yesterday 11:00 +01:00", 86_400),
        ] as [(String, Int64)])
    func timesThatNeedNoLocalZoneAreParsed(_ text: String, _ seconds: Int64) {
        #expect(PastTime.seconds(text, now: now) == seconds)
    }

    /// In this machine's zone, whatever that is.
    @Test func timesOfDayAreParsedInTheLocalZone() {
        var second = time_t(now - 3600)
        var time = tm()
        localtime_r(&second, &time)
        func text(_ format: String) -> String {
            var buffer = [CChar](repeating: 0, count: 64)
            let count = strftime(&buffer, buffer.count, format, &time)
            return String(decoding: buffer[..<count].map { UInt8(bitPattern: $0) }, as: UTF8.self)
        }
        for format in ["%H:%M", "%H:%M:%S", "%Y-%m-%d %H:%M", "%Y-%m-%dT%H:%M:%S"] {
            #expect(PastTime.seconds(text(format), now: now) == 3600, "\(text(format))")
        }
        // Later than now: it was yesterday.
        second = time_t(now + 3600)
        localtime_r(&second, &time)
        let yesterday: Int64 = 23 * 3600
        #expect(PastTime.seconds(text("%H:%M"), now: now) == yesterday)
    }

    @Test(arguments: ["", "m", "0m", "-5m", "soon", "25:00", "2027-01-01", "10:00 today", "9999999999m", "2026-13-01"])
    func invalidAndFutureTimesAreRejected(_ text: String) {
        #expect(PastTime.seconds(text, now: now) == nil)
    }
}
