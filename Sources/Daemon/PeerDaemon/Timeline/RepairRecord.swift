// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import ChainFiles
import Configuration
import NIOCore
import Raft
import Vocabulary

/// Picks the beginning and the end of each restart and restore once for the timeline.
struct RepairRecord {
    private struct Step: Hashable {
        var work: JSONValue?
        var hasEnded: Bool
    }

    private var recorded: Set<Step>
    /// Older work has been overwritten in the timeline, and must not come back.
    private let oldest: UTCInstant?

    /// - Parameter events: the main events of the timeline.
    init(restoring events: [EventDocument]) {
        recorded = Set(
            events.filter { $0.type == .repair }.map {
                Step(work: $0.details["id"], hasEnded: $0.details["state"] != "began")
            })
        oldest = events.count >= TimelineDocument.kept ? events.first?.at : nil
    }

    /// - Returns: each new event with its time, which is nil if root does not know it.
    mutating func update(_ all: [MachineWork]) -> [(event: Announcement, at: UTCInstant?)] {
        var events: [(event: Announcement, at: UTCInstant?)] = []
        for work in all where work.beganAt >= oldest ?? work.beganAt {
            if recorded.insert(Step(work: .string(work.id), hasEnded: false)).inserted {
                events.append((work.beginning, work.beganAt))
            }
            if work.state != .running, recorded.insert(Step(work: .string(work.id), hasEnded: true)).inserted {
                events.append((work.end, work.endedAt))
            }
        }
        return events
    }
}

extension MachineWork {
    private var subject: String {
        "\(origin == .automatic ? "automatic " : "")\(kind.rawValue) of \(parts.joined(separator: " and "))"
    }

    fileprivate var beginning: Announcement {
        let caller: String = origin == .local ? ", by \(who)" : origin == .requested ? ", on request" : ""
        return announcement("\(subject) begins\(caller)", state: "began")
    }

    fileprivate var end: Announcement {
        let result: String = state == .done ? "is done" : state == .failed ? "has failed" : "was \(state.rawValue)"
        return announcement("\(subject) \(result)" + (message.map { ": \($0)" } ?? ""), state: state.rawValue)
    }

    private func announcement(_ text: String, state: String) -> Announcement {
        Announcement(
            .repair, printable(text, limit: Self.longestMessage),
            [
                "id": .string(id), "kind": .string(kind.rawValue), "origin": .string(origin.rawValue),
                "who": .string(who), "state": .string(state),
            ])
    }
}

/// Copies root's record of restarts and restores into the timeline, also of those during which this peer was down.
final class RepairWatch {
    private let group: any Group
    private let file: MachineWorkFile
    private var record: RepairRecord
    private var isReading: Bool = false

    init(_ group: any Group) {
        self.group = group
        file = MachineWorkFile(beside: group.settings.atStart.file, region: group.settings.region, peer: group.id.value)
        record = RepairRecord(restoring: group.events.earlier)
    }

    /// Call this once a second.
    func runPeriodicTasks() {
        guard !isReading else { return }
        isReading = true
        Workers.forLosses(on: group.eventLoop) { [file] in file.read() }.assumeIsolated().whenSuccess { [self] work in
            isReading = false
            for (event, time) in record.update(work) { group.events.record(event, at: time) }
        }
    }
}
