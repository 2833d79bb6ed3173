// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Raft
import ReplicatedState
import Storage

/// Reads the log of a stopped peer. It changes nothing, and keeps the peer from starting meanwhile.
public struct OfflineLog {
    public struct Failure: Error, Sendable {
        public var message: String
        /// 75 if the peer is running, otherwise 1.
        public var exitCode: Int32 = 1

        init(_ error: StoreError) {
            switch error {
            case .inUse(let directory):
                message = "\(directory) is in use: the peer runs, so ask its API, with --config or --peer"
                exitCode = Daemon.Exit.inUse
            case .damaged(let path, let reason): message = "\(path) is damaged: \(reason)"
            default: message = "\(error)"
            }
        }
    }

    private let store: Store
    /// The last commit index that the peer stored, or the entry before a provisional block. More entries may have been
    /// committed.
    public let commitIndex: UInt64

    /// Fails if the peer is running.
    public init(dataDirectory: String) throws(Failure) {
        do { store = try Store(reading: dataDirectory) } catch { throw Failure(error) }
        // A damaged snapshot must not keep an operator from reading the entries.
        let state = (try? store.snapshot()).flatMap { GroupState($0) }
        let limit = state.flatMap { $0.lastShownIndex < $0.index ? $0.lastShownIndex : nil }
        commitIndex = min(store.ownState.commit, limit ?? .max)
    }

    /// Visits the entries in order. Throws when it reaches damaged data; the entries before that are intact.
    public func entries(
        from first: UInt64, through last: UInt64, _ body: (LogEntryDocument) throws -> Void
    ) throws {
        var result: Result<Void, any Error> = .success(())
        do {
            // No write waits for this store, so one pass needs no pages.
            try store.outlines(from: first, through: last, .header) { outline in
                result = Result { try body(LogEntryDocument(outline)) }
                return (try? result.get()) != nil
            }
        } catch {
            throw Failure(error)
        }
        try result.get()
    }

    /// The oldest and the newest entry that are kept; nil when there is none.
    public func bounds() throws(Failure) -> ClosedRange<UInt64>? {
        do { return try store.keptRange() } catch { throw Failure(error) }
    }
}
