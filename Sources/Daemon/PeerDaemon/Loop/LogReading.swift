// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import NIOCore
import Raft
import ReplicatedState
import Storage

// How the parts of a peer read a range of its stored log.

extension Group {
    /// Passes every entry of the cursor's range to `visit`, page by page. Between two pages the loop and the store do other
    /// work, and only one page is in memory.
    ///
    /// Entries that compaction has removed from the log, before the call or during it, are left out. No others are: the
    /// result fails if the store cannot be read.
    /// - Parameter visit: gets consecutive entries, at least one, and oldest first in either order of the cursor. It
    ///   answers whether to continue.
    func readLog(
        _ cursor: LogCursor, _ detail: EntryDetail, visit: @escaping ([EntryOutline]) -> EventLoopFuture<Bool>
    ) -> EventLoopFuture<Void> {
        let done = eventLoop.makePromise(of: Void.self)
        readPages(cursor, detail, visit, done)
        return done.futureResult
    }

    /// Like `readLog`, for a reader that wants the whole range, and is done with a page at once.
    func scanLog(
        _ range: ClosedRange<LogIndex>?, _ detail: EntryDetail, visit: @escaping ([EntryOutline]) -> Void
    ) -> EventLoopFuture<Void> {
        readLog(LogCursor(range), detail) { [eventLoop] page in
            visit(page)
            return eventLoop.makeSucceededFuture(true)
        }
    }

    private func readPages(
        _ cursor: LogCursor, _ detail: EntryDetail, _ visit: @escaping ([EntryOutline]) -> EventLoopFuture<Bool>,
        _ done: EventLoopPromise<Void>
    ) {
        guard let range = cursor.nextPage else { return done.succeed() }
        var cursor = cursor
        page(of: range, detail, isNewestFirst: cursor.order == .newestFirst).assumeIsolated().flatMap {
            page -> EventLoopFuture<Bool> in
            guard let entries = cursor.take(page, oldestKept: self.replica.raft.baseIndex + 1, index: \.entry.index)
            else { return self.eventLoop.makeFailedFuture(MissingLogEntries(range)) }
            return entries.isEmpty ? self.eventLoop.makeSucceededFuture(true) : visit(entries)
        }.whenComplete { result in
            switch result {
            case .success(true): self.readPages(cursor, detail, visit, done)
            case .success(false): done.succeed()
            case .failure(let error): done.fail(error)
            }
        }
    }
}
