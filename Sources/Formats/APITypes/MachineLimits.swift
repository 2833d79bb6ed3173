// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// How full a disk may become before nodeos stops itself (`resource_monitor_plugin` of Leap and Spring).
public enum DiskLimit: Hashable, Sendable {
    /// `resource-monitor-space-threshold`.
    case percent(Int)
    /// `resource-monitor-space-absolute-gb`, in bytes.
    case reserve(UInt64)

    public static let usual = percent(90)
    /// nodeos never stops itself.
    public static let full = percent(100)
    private static let gibibyte: UInt64 = 1 << 30
    /// How many percent earlier nodeos warns.
    private static let warningPercent = 5

    /// As in nodeos, the absolute limit takes the place of the percentage.
    public init(percent: Int?, gibibytes: Int?) {
        self =
            gibibytes.map { .reserve(UInt64(min(max($0, 0), 1 << 30)) * Self.gibibyte) }
            ?? percent.map { .percent(min(max($0, Self.warningPercent), 100)) } ?? .usual
    }

    /// The limit at which nodeos begins to warn in its log.
    public var warning: Self {
        switch self {
        case .percent(let share): .percent(share - Self.warningPercent)
        case .reserve(let bytes): .reserve(bytes + max(Self.gibibyte, bytes / 10))
        }
    }

    /// The bytes that must stay free on a disk of that size.
    public func reserve(of total: UInt64) -> UInt64 {
        switch self {
        case .percent(let share): total / 100 * UInt64(100 - min(max(share, 0), 100))
        case .reserve(let bytes): bytes
        }
    }

    /// "90 %" or "20 GiB free".
    public var text: String {
        switch self {
        case .percent(let share): "\(share) %"
        case .reserve(let bytes): "\(bytes / Self.gibibyte) GiB free"
        }
    }
}

/// The time after which systemd kills a nodeos that is ending. Its database is then dirty.
public struct StopLimit: Codable, Hashable, Sendable {
    /// What a disk is trusted to write while other programs use it.
    private static let bytesPerMS = 100_000.0
    /// For the rest of nodeos's end.
    private static let otherMS = 10_000.0

    /// Without `.service`.
    public var unit: String
    public var timeoutMS: Milliseconds

    public init(unit: String, timeoutMS: Milliseconds) { (self.unit, self.timeoutMS) = (unit, timeoutMS) }

    /// Nil if there is enough time to write that many bytes of state.
    public func shortage(forWriting bytes: UInt64) -> String? {
        let needed = Self.otherMS + Double(bytes) / Self.bytesPerMS
        guard timeoutMS.value < needed else { return nil }
        return "systemd kills the unit \(printable(unit)) \(span(timeoutMS.value)) after a stop, "
            + "and nodeos may need \(span(needed)) to write its state"
    }

    /// The command that lifts the limit.
    public var remedy: String {
        let folder = "/etc/systemd/system/\(unit).service.d"
        return shell(
            #"(umask 022 && mkdir -p \#(folder) && printf '[Service]\nTimeoutStopSec=infinity\n' > \#(folder + "/zz-stop.conf")) && systemctl daemon-reload"#
        )
    }
}

/// What setup's record and the machine's units tell a peer about its nodeos.
public struct NodeosServiceFacts: Sendable {
    public var stopLimit: StopLimit?
    /// A file or folder of systemd that may set another limit.
    public var unreadableFile: String?
    public var dataFolder: String?

    public init() {}

    /// A file may lack `nodeos.data_dirs`. The data directory in nodeos's unit then stands in.
    public func dataDirectories(listed: [String]) -> [String] {
        listed.isEmpty ? [dataFolder].compactMap(\.self) : listed
    }
}
