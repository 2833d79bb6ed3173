// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Checks
import CommandKit
import Operations
import Vocabulary

/// A change between two observations of the group and its regions.
struct ClusterEvent: Equatable, Sendable {
    enum Kind: String, Sendable {
        case leader, lease, region, `switch`, alarm
        case alarmEnded = "alarm_ended"
        case peerDown = "peer_down"
        case peerUp = "peer_up"
        case findingBegan = "finding_began"
        case findingEnded = "finding_ended"
        /// The session has moved to another peer.
        case connected
    }

    var kind: Kind
    var region: String?
    var peer: Int?
    /// The description, without the region's name.
    var text: String
    var finding: Finding?

    static func between(_ old: ClusterView, _ new: ClusterView) -> [ClusterEvent] {
        let alarms = new.alarms.filter { !old.alarms.contains($0) }
            .map { ClusterEvent(kind: .alarm, text: "ALARM: \(printable($0))") }
        let regions = new.regions.flatMap { region in
            old.regions.first { $0.name == region.name }.map { between($0, region) } ?? []
        }
        let (begun, ended): ([ClusterEvent], [ClusterEvent]) = switches(old, new)
        return alarms + endOfAlarms(old, new) + begun + regions + ended
    }

    /// The alarms within one region are findings, whose ends are announced anyway.
    private static func endOfAlarms(_ old: ClusterView, _ new: ClusterView) -> [ClusterEvent] {
        guard !old.alarms.isEmpty, new.alarms.isEmpty else { return [] }
        let states = new.regions.map { region in
            region.isActive == nil
                ? "whether \(region.label) is active is unknown" : "\(region.label) is \(region.standingText)"
        }
        let isOver = new.regions.allSatisfy { $0.isActive != nil }
        let text = "the alarm \(isOver ? "has ended" : "can no longer be checked"): \(states.joined(separator: ", "))"
        return [ClusterEvent(kind: .alarmEnded, text: printable(text, limit: 1000))]
    }

    private static func between(_ old: RegionView, _ new: RegionView) -> [ClusterEvent] {
        var events: [ClusterEvent] = []
        func add(_ kind: Kind, _ text: String, peer: Int? = nil) {
            events.append(ClusterEvent(kind: kind, region: new.name, peer: peer, text: text))
        }
        for peer in new.peers {
            guard let before = old.peers.first(where: { $0.report.target.isSame(as: peer.report.target) }) else {
                continue
            }
            switch (before.report.failure, peer.report.failure) {
            case (nil, let failure?):
                let problem: String = failure.isDenial ? "refuses the token" : "does not answer"
                add(.peerDown, "\(peer.name) \(problem) (\(printable(failure.message)))", peer: peer.id)
            case (_?, nil): add(.peerUp, "\(peer.name) answers now", peer: peer.id)
            case (nil, nil), (_?, _?): break
            }
        }
        // If no peer answers, nothing else is known to have changed.
        guard old.up > 0, new.up > 0 else { return events }
        if let leader = new.leader, leader.id != old.leader?.id || leader.term > (old.leader?.term ?? 0) {
            let was = old.leader.map { $0.id == leader.id ? " again" : " (was peer \($0.id))" } ?? ""
            add(.leader, "peer \(leader.id) leads now\(was), term \(leader.term)", peer: leader.id)
        } else if new.leader == nil, let was = old.leader {
            add(.leader, "nobody leads (peer \(was.id) did)")
        }
        if new.leaseHolders != old.leaseHolders {
            func peers(_ ids: [Int]) -> String { ids.map { "peer \($0)" }.joined(separator: " and ") }
            if let holder = new.leaseHolders.first {
                add(.lease, "\(peers(new.leaseHolders)) holds the lease", peer: holder)
            } else {
                add(.lease, "nobody holds the lease (\(peers(old.leaseHolders)) did)")
            }
        }
        if let standing = new.standing, let was = old.standing, standing != was {
            let epoch = new.epoch.map { ", epoch \($0)" } ?? ""
            add(.region, "is \(new.standingText) now (was \(old.standingText))\(epoch)")
        }
        if (new.pause == nil) != (old.pause == nil), new.isActive != nil, old.isActive != nil {
            add(.region, new.pause.map { "is paused \($0.attribution())" } ?? "is not paused any more")
        }
        for alarm in new.alarms where !old.alarms.contains(alarm) { add(.alarm, "ALARM: \(printable(alarm))") }
        return events
    }

    static func of(_ changes: FindingWatch.Changes, in region: String?) -> [ClusterEvent] {
        changes.ended.map { event(.findingEnded, SharedFinding(first: $0), in: region) }
            + changes.begun.map { event(.findingBegan, SharedFinding(first: $0), in: region) }
    }

    private static func event(_ kind: Kind, _ shared: SharedFinding, in region: String?) -> ClusterEvent {
        let remedies: [String] = [shared.first.remedy] + shared.otherRemedies.map { "\($0.label): \($0.text)" }
        let text: String =
            kind == .findingEnded
            ? "resolved: \(shared.sentence)" : "! \(shared.sentence); remedy: \(remedies.joined(separator: "; "))"
        return ClusterEvent(kind: kind, region: region, peer: shared.first.peer, text: text, finding: shared.first)
    }

    /// For a reader, the same finding of several peers is one event. A script gets one for each peer.
    static func merging(_ events: [ClusterEvent]) -> [ClusterEvent] {
        events.compactMap { event in
            guard let finding = event.finding else { return event }
            let alike: [Finding] = events.filter { $0.kind == event.kind && $0.region == event.region }.compactMap(
                \.finding)
            return alike.merged.first { $0.first == finding }.map { Self.event(event.kind, $0, in: event.region) }
        }
    }

    /// A switch is in the logs of both regions, but makes only one event.
    private static func switches(_ old: ClusterView, _ new: ClusterView) -> (
        begun: [ClusterEvent], ended: [ClusterEvent]
    ) {
        let before = old.regions.compactMap(\.openSwitch)
        let now = new.regions.compactMap(\.openSwitch)
        func event(_ switches: [OpenSwitch], notIn others: [OpenSwitch], _ end: String) -> [ClusterEvent] {
            var ids = Set(others.map(\.id))
            return switches.filter { ids.insert($0.id).inserted }
                .map { ClusterEvent(kind: .switch, text: "\($0.text) \(end)") }
        }
        let begun = event(now, notIn: before, "has begun")
        // It may still be open in a region that does not answer.
        guard new.regions.allSatisfy({ $0.up > 0 }) else { return (begun, []) }
        return (begun, event(before, notIn: now, "has ended: history shows how"))
    }

    /// "-- 12:01:07 east: peer 2 leads now (was peer 1), term 8".
    func line(at time: UTCInstant) -> String {
        let clock = time.description.split(separator: "T").last?.prefix(8) ?? ""
        // The region itself is the subject of "is paused".
        let mark = kind == .region ? "" : ":"
        return "-- \(clock) " + (region.map { printable($0, limit: 64) + mark + " " } ?? "") + text
    }

    func document(at time: UTCInstant) -> Tree {
        [
            "schema_version": 1, "at": time.description, "event": kind.rawValue, "region": region, "peer_id": peer,
            "text": text, "check": finding?.check.name, "severity": finding?.impact.rawValue, "remedy": finding?.remedy,
        ]
    }
}
