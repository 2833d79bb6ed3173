// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// The answer of `timeline`: the events that one peer keeps on its disk, also those of its earlier runs.
public struct TimelineDocument: Document {
    /// A peer keeps this many main events, and as many details, so that a flapping link evicts no finding.
    public static let kept: Int = 1024

    public var schemaVersion: SchemaVersion = .current
    /// By the peer's clock. Null while no event has been overwritten.
    @Nullable public var completeSince: UTCInstant?
    /// Why the latest events are not on the disk.
    @Nullable public var problem: String?
    /// In the order in which the peer recorded them.
    public var events: [EventDocument]

    public init(completeSince: UTCInstant? = nil, problem: String? = nil, events: [EventDocument]) {
        self.completeSince = completeSince
        self.problem = problem
        self.events = events
    }

    /// The JSON of this document with other events, each of which is JSON already.
    package func json(withEvents encoded: [[UInt8]]) -> [UInt8] {
        struct Header: Document {
            var schemaVersion: SchemaVersion
            @Nullable var completeSince: UTCInstant?
            @Nullable var problem: String?
        }
        let header: Header = Header(schemaVersion: schemaVersion, completeSince: completeSince, problem: problem)
        var bytes: [UInt8] = Array(header.json().dropLast()) + Array(#","events":["#.utf8)
        for (index, event) in encoded.enumerated() {
            if index > 0 { bytes.append(UInt8(ascii: ",")) }
            bytes.append(contentsOf: event)
        }
        bytes.append(contentsOf: "]}".utf8)
        return bytes
    }
}

/// The types that only the timeline has.
extension EventType {
    /// A root cause has begun or ended. All peers record it, with the same `episode`.
    public static let finding: Self = "finding"
    /// Why the leader of `term` stopped leading.
    public static let departure: Self = "departure"
    /// The peer's process has started or stopped.
    public static let process: Self = "process"
    /// Root restarts or restores this machine's nodeos or peer.
    public static let repair: Self = "repair"
    /// The disk of the store is full, or has room again.
    public static let disk: Self = "disk"
    /// Time slots without a block.
    public static let gap: Self = "gap"
}
