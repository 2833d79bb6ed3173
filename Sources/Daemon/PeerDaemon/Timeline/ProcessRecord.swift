// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Raft

/// The timeline's events about the start and the end of this peer's process.
enum ProcessRecord {
    /// A process cannot record its own crash or a power failure, so the next start does.
    /// - Parameter earlier: the main events of the timeline.
    static func start(of peer: PeerID, version: String, bootID: String?, after earlier: [EventDocument])
        -> Announcement
    {
        let runs: [EventDocument] = earlier.filter { $0.type == .process }
        let formerBoot: JSONValue? = runs.last { $0.details["state"] == "started" }?.details["boot_id"]
        let boot: JSONValue = bootID.map(JSONValue.string) ?? .null
        let hasRebooted: Bool = boot != .null && (formerBoot ?? .null) != .null && formerBoot != boot
        let cause: String =
            switch (runs.last?.details["state"] == "started", hasRebooted) {
            case (true, true): ", after a power failure or a crash of its machine"
            case (true, false): ", after its process had ended without a shutdown"
            case (false, true): ", after a reboot"
            case (false, false): ""
            }
        return Announcement(
            .process, "peer \(peer) starts with prodha \(version)\(cause)", ["state": "started", "boot_id": boot])
    }

    static func stop(of peer: PeerID) -> Announcement {
        Announcement(.process, "peer \(peer) stops", ["state": "stopped"])
    }
}
