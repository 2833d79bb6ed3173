// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// The fencing token of a region's state. Every change raises it, and each request names the epoch that it expects. Of two
/// active regions, the one that was activated at the higher epoch wins.
///
/// Logs, snapshots and JSON hold the plain number. Peers also read meaning into the size of a step, so all
/// arithmetic is here.
public struct Epoch: Hashable, Comparable, Sendable {
    public let number: UInt64

    public init(_ number: UInt64) { self.number = number }

    /// Before a group's bootstrap, or before a region's first activation.
    public static let unset = Epoch(0)
    /// That of a new group's first state.
    public static let first = Epoch(1)
    /// A region refuses higher ones.
    public static let largest = Epoch(1 << 62)

    /// A forced switch jumps to a multiple of this, which the lost region cannot reach by planned steps.
    private static let forcedStride: UInt64 = 1_000_000

    public var isSet: Bool { self != .unset }

    /// It saturates far above `largest`, so a region refuses the result.
    public var next: Epoch { number == .max ? self : Epoch(number + 1) }

    /// The epoch of a forced switch, if this is the highest one that is known of any region.
    ///
    /// Rule "later force wins": the epoch also grows with each second of the time of day, so a forced switch supersedes
    /// an earlier one of which it has not heard. Say west is forced at 10:00 and then lost, and east is forced at 10:05
    /// without having heard of that. By the known epochs alone both would get the same one; with the time, east wins.
    ///
    /// `--resume` uses the time at which the switch began. It is refused if a later forced switch is known, or if the
    /// leader of another active region answers (`SwitchJob.objectionToResuming`).
    /// - Parameter timeOfDay: in milliseconds since 1970.
    public func forced(at timeOfDay: Int64) -> Epoch {
        let seconds = UInt64(clamping: timeOfDay / 1000)
        let jump = (max(number / Self.forcedStride, seconds) + 1).multipliedReportingOverflow(by: Self.forcedStride)
        return Epoch(jump.overflow ? .max : jump.partialValue)
    }

    /// Whether a forced switch has chosen this epoch.
    public var isForced: Bool { isSet && number.isMultiple(of: Self.forcedStride) }

    /// Whether the epoch of a forced switch lies between `earlier` and this one.
    public func includesForcedSwitch(after earlier: Epoch) -> Bool {
        number / Self.forcedStride > earlier.number / Self.forcedStride
    }

    /// The epoch at which a region becomes standby because a survivor may have continued the chain without its log.
    ///
    /// Rule "skipped epoch": `survive`, and the change to standby for a survivor, skip an epoch while the log has an
    /// open switch. The switch would otherwise take that change for its own stop or fence. Say a switch has activated
    /// west from epoch 4, and west has published 51w. Its peer 6 has missed that, and survives alone. At epoch 5, west
    /// would look fenced, so east would roll back and sign 51 again.
    public func afterSurvival(duringSwitch: Bool) -> Epoch { duringSwitch ? next.next : next }

    public static func < (a: Epoch, b: Epoch) -> Bool { a.number < b.number }
}

extension Epoch: Codable, CustomStringConvertible, ExpressibleByIntegerLiteral {
    public init(integerLiteral number: UInt64) { self.init(number) }
    public init(from decoder: any Decoder) throws { self.init(try UInt64(from: decoder)) }
    public func encode(to encoder: any Encoder) throws { try number.encode(to: encoder) }
    public var description: String { String(number) }
}
