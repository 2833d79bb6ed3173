// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes

/// Turns the changes of the group's open findings into events of the timeline, and back.
///
/// Every peer records the episodes that the sender has opened. So a finding is still known when a machine is lost, and
/// `log --incident` can show it once.
struct FindingRecord {
    private(set) var open: [MessageReport.Episode] = []

    init(restoring events: [EventDocument]) {
        for event in events where event.type == .finding {
            guard let episode = MessageReport.Episode(event) else { continue }
            open.removeAll { $0.id == episode.id }
            if event.details["state"] == "began" { open.append(episode) }
        }
    }

    static func endedEpisodes(in events: [EventDocument]) -> [Int64] {
        events.filter { $0.type == .finding && $0.details["state"] == "ended" }.compactMap {
            MessageReport.Episode($0)?.id
        }
    }

    /// - Returns: the ends and the beginnings since the last call.
    mutating func update(open present: [MessageReport.Episode]) -> [Announcement] {
        let (before, after): (Set<Int64>, Set<Int64>) = (Set(open.map(\.id)), Set(present.map(\.id)))
        defer { open = present }
        return open.filter { !after.contains($0.id) }.map { $0.announcement(hasEnded: true) }
            + present.filter { !before.contains($0.id) }.map { $0.announcement(hasEnded: false) }
    }
}

extension MessageReport.Episode {
    fileprivate func announcement(hasEnded: Bool) -> Announcement {
        Announcement(
            .finding, "\(hasEnded ? "resolved" : check.severity): \(check.finding)",
            [
                // A string, because many readers of JSON round so large a number.
                "episode": .string(String(id)), "state": hasEnded ? "ended" : "began", "name": .string(check.name),
                "peer": check.peer.map { .integer(Int64($0)) } ?? .null,
                "peers": .array(check.peers.map { .integer(Int64($0)) }), "severity": .string(check.severity),
                "finding": .string(check.finding), "remedy": .string(check.remedy),
                "sources": .array(check.sources.map { .integer(Int64($0)) }),
            ])
    }

    fileprivate init?(_ event: EventDocument) {
        func text(_ key: String) -> String? { if case .string(let text)? = event.details[key] { text } else { nil } }
        func number(_ value: JSONValue?) -> Int? { if case .integer(let number)? = value { Int(number) } else { nil } }
        func numbers(_ key: String) -> [Int] {
            if case .array(let values)? = event.details[key] { values.compactMap(number) } else { [] }
        }
        guard let id = text("episode").flatMap({ Int64($0) }), let name = text("name"), let severity = text("severity"),
            let finding = text("finding"), let remedy = text("remedy")
        else { return nil }
        let check: CheckMessage = CheckMessage(
            name: name, peer: number(event.details["peer"]), severity: severity, finding: finding, remedy: remedy,
            peers: numbers("peers"), sources: numbers("sources").map { UInt32(truncatingIfNeeded: $0) })
        self.init(id: id, check: check)
    }
}
