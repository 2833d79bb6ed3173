// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// The time slot of a block: 500 ms each, counted from 2000-01-01T00:00:00.000 UTC (`block_timestamp.hpp`,
/// `config.hpp`). 32 bits last until 2068-01-19T03:14:07.500.
public struct BlockTimestamp: Hashable, Sendable {
    /// One slot, in milliseconds.
    public static let slotMilliseconds: Int64 = 500

    /// 2000-01-01T00:00:00Z in milliseconds since 1970.
    public static let epochUnixMilliseconds: Int64 = 946_684_800_000

    public let slot: UInt32

    public init(slot: UInt32) {
        self.slot = slot
    }

    /// The slot that contains the instant. Nil before 2000 and after the last slot.
    public init?(containingUnixMilliseconds instant: Int64) {
        let (sinceEpoch, overflow) = instant.subtractingReportingOverflow(Self.epochUnixMilliseconds)
        guard !overflow, sinceEpoch >= 0, let slot = UInt32(exactly: sinceEpoch / Self.slotMilliseconds) else {
            return nil
        }
        self.slot = slot
    }

    /// The start of the slot in milliseconds since 1970.
    public var unixMilliseconds: Int64 {
        Self.epochUnixMilliseconds + Int64(slot) * Self.slotMilliseconds
    }

    public var instant: UTCInstant { UTCInstant(unixMilliseconds: unixMilliseconds) }
}

extension BlockTimestamp: Comparable {
    public static func < (one: BlockTimestamp, other: BlockTimestamp) -> Bool {
        one.slot < other.slot
    }
}

extension BlockTimestamp: LosslessStringConvertible {
    /// RFC 3339 with milliseconds, `2026-11-23T02:26:17.500Z`. nodeos writes the same without `Z`.
    public var description: String { instant.description }

    /// Reads the form of `description`, with or without `Z`. Nil for any other form, a date that does not exist, or an
    /// instant that is not the start of a slot.
    public init?(_ text: String) {
        let text = text.hasSuffix("Z") ? text : text + "Z"
        guard let instant = UTCInstant(text) else { return nil }
        self.init(containingUnixMilliseconds: instant.unixMilliseconds)
        guard description == text else { return nil }
    }
}
