// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import HTTP
import NIOCore
import NIOHTTP1
import Raft
import ReplicatedState
import Storage

/// The routes that read the replicated log and this peer's events and timeline.
struct LogAPI: APISection {
    let group: any Group

    var routes: [ServedEndpoint] {
        [serve(Endpoints.log, by: log), serve(Endpoints.events, by: events), serve(Endpoints.timeline, by: timeline)]
    }

    private static let usualLimit: UInt64 = 100

    /// Answers with all the selected entries, however many pages of the store they fill.
    private func log(_ request: Request) throws -> Answer<LogDocument> {
        let range = LogRange(
            from: try request.number("from"), to: try request.number("to"),
            limit: min(try request.number("limit") ?? Self.usualLimit, LogCursor.largestPage))
        // Readers continue after the commit index, so it must not pass a provisional block.
        let committed = group.replica.state.lastShownIndex
        var entries: [LogEntryDocument] = []
        return group.scanLog(range.indices(oldest: group.replica.raft.baseIndex + 1, newest: committed), .header) {
            entries += $0.map(LogEntryDocument.init)
        }.assumeIsolated().map { _ in
            // After a compaction in the meantime, only the entries that are still kept are consecutive.
            let oldest = group.replica.raft.baseIndex + 1
            return .document(
                LogDocument(
                    firstIndex: oldest, lastIndex: group.replica.raft.lastIndex, commitIndex: committed,
                    entries: entries.filter { $0.index >= oldest }))
        }.nonisolated()
    }

    private func timeline(_: Request) -> Answer<TimelineDocument> {
        answer(.other(.json(.ok, group.events.timeline?.json() ?? TimelineDocument(events: []).json())))
    }

    /// `?types=role,region` filters the events. `Last-Event-ID` or `?after=` resumes a stream. `?once=true` returns the
    /// stored events instead of a stream.
    private func events(_ request: Request) throws -> Answer<EventsDocument> {
        var types: Set<EventType>?
        if let text = request.query["types"] {
            let named = text.split(separator: ",").map { EventType(rawValue: String($0)) }
            guard named.allSatisfy(EventType.known.contains), !named.isEmpty else {
                let known = EventType.known.map(\.rawValue).joined(separator: ", ")
                throw Rejection.malformed("types= takes some of \(known)")
            }
            types = Set(named)
        }
        let after = request.headers.first(name: "last-event-id") ?? request.query["after"]
        guard request.query["once"] == "true" else {
            return answer(.other(group.events.response(after: after, types: types)))
        }
        let log = group.events.log
        let (events, missed) = after.map { log.since($0) } ?? log.all
        let wanted = events.filter { types?.contains($0.type) ?? true }
        return answer(.document(EventsDocument(lastID: log.lastID, missed: missed, events: wanted)))
    }
}
