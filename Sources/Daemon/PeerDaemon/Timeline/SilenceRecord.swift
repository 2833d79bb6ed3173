// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import Raft
import Vocabulary

/// Records when another region stops answering, and when it answers again. Only the commands have a check for that, and
/// a region that is lost cannot record its own end.
struct SilenceRecord {
    private static let checkName: JSONValue = "regions_answer"

    /// The episode of each silent region.
    private var silent: [String: JSONValue] = [:]

    init(restoring events: [EventDocument]) {
        for event in events where event.type == .finding && event.details["name"] == Self.checkName {
            guard case .string(let region)? = event.details["of"] else { continue }
            silent[region] = event.details["state"] == "began" ? event.details["episode"] : nil
        }
    }

    /// - Parameters:
    ///   - silence: how long ago the region was last heard; nil if it has not been since this peer started.
    ///   - now: in milliseconds since 1970.
    mutating func update(_ region: String, silence: Duration?, uptime: Duration, at now: Int64)
        -> (event: Announcement, at: UTCInstant)?
    {
        let length: Duration = silence ?? uptime
        let time: UTCInstant = UTCInstant(unixMilliseconds: now - Int64(length.inMilliseconds))
        func event(_ prefix: String, state: JSONValue, episode: JSONValue) -> Announcement {
            Announcement(
                .finding, "\(prefix): region \(region) does not answer",
                ["name": Self.checkName, "of": .string(region), "state": state, "episode": episode])
        }
        if length >= FindingWatch.patience {
            guard silent[region] == nil else { return nil }
            let episode: JSONValue = .string("\(region)-\(time.unixMilliseconds)")
            silent[region] = episode
            return (event("warning", state: "began", episode: episode), time)
        }
        guard silence != nil, let episode = silent.removeValue(forKey: region) else { return nil }
        return (event("resolved", state: "ended", episode: episode), time)
    }
}
