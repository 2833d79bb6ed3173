// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import HTTP
import NIOCore
import ProducerHA
import Raft
import Storage

/// The routes that read the replicated log and this peer's events.
struct LogAPI: APISection {
    let group: any Group

    var routes: [ServedEndpoint] { [serve(Endpoints.log, by: log), serve(Endpoints.events, by: events)] }

    private static let logPage: UInt64 = 100
    private static let largestLogPage: UInt64 = 1000

    private func log(_ request: Request) throws -> Answer<LogDocument> {
        let raft = group.replica.raft
        let limit = min(try request.number("limit") ?? Self.logPage, Self.largestLogPage)
        // Readers continue after the commit index, so it must not pass a provisional block.
        let committed = group.replica.state.lastShownIndex
        let to = min(try request.number("to") ?? .max, committed)
        // Without `from`, the page has the newest entries.
        let newest = to >= limit ? to - limit + 1 : 1
        let first = max(try request.number("from") ?? newest, raft.baseIndex + 1)
        let last = limit == 0 ? 0 : min(to, first &+ (limit - 1))
        var document = LogDocument(
            firstIndex: raft.baseIndex + 1, lastIndex: raft.lastIndex, commitIndex: committed, entries: [])
        guard first <= last else { return answer(.document(document)) }
        let outlines = group.outlines(from: first, through: last, prefix: LogEntryDocument.prefixBytes)
        return outlines.assumeIsolated().flatMap { outlines in
            document.entries = outlines.map { LogEntryDocument($0.entry, size: $0.size) }
            return fill(document, with: outlines.filter(LogEntryDocument.needsWhole))
        }.nonisolated()
    }

    /// Completes the few entries of a page that need their whole payload.
    private func fill(_ page: LogDocument, with outlines: [EntryOutline]) -> Answer<LogDocument> {
        guard let outline = outlines.first, let at = page.entries.firstIndex(where: { $0.index == outline.entry.index })
        else { return group.eventLoop.makeSucceededFuture(.document(page)) }
        return group.readEntry(outline.entry.index).assumeIsolated().flatMap { entry in
            var page = page
            if let entry { page.entries[at] = LogEntryDocument(entry, size: entry.payload.count) }
            return self.fill(page, with: Array(outlines.dropFirst()))
        }.nonisolated()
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
