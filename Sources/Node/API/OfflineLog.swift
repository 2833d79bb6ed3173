// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Raft
import Storage

/// The log of a peer that does not run, from its data. The data is copied first, and the copy is read: nothing is changed,
/// not even what a start would mend.
public struct OfflineLog {
    /// Why it cannot be read, or not further.
    public struct Failure: Error, Sendable {
        /// What happened, in a sentence or two.
        public var words: String
        /// 75 while its process runs, else 1.
        public var exitCode: Int32

        init(_ error: StoreError) {
            switch error {
            case .inUse(let directory):
                words = "\(directory) is in use: the peer runs, so ask its API, with --config or --peer"
                exitCode = 75
            case .damaged(let path, let reason):
                words = "\(path) is damaged: \(reason)"
                exitCode = 1
            default:
                words = "\(error)"
                exitCode = 1
            }
        }
    }

    private let store: Store

    /// In use: its process runs, and its API should be asked.
    public init(dataDirectory: String) throws(Failure) {
        do { store = try Store(copyOf: dataDirectory) } catch { throw Failure(error) }
    }

    /// What the peer knew to be committed when it last wrote that down; it may have been more.
    public var commitIndex: UInt64 { store.ownState.commit }

    /// The kept entries in order. Ends with an error where the data is damaged: what came before is sound.
    public func entries(
        from first: UInt64, through last: UInt64, _ body: (LogEntryDocument) throws -> Void
    ) throws {
        var next = first
        while next <= last {
            var page: [LogEntryDocument] = []
            var failure: StoreError?
            do {
                try store.outlines(
                    from: next, through: min(last, next.addingReportingOverflow(999).partialValue),
                    prefix: LogEntryDocument.prefixBytes
                ) { outline in
                    let index = outline.entry.index
                    let whole =
                        LogEntryDocument.needsWhole(outline)
                        ? try? store.entries(from: index, through: index).first : nil
                    page.append(LogEntryDocument(whole ?? outline.entry, size: outline.size))
                    return true
                }
            } catch {
                failure = error
            }
            for entry in page { try body(entry) }
            if let failure { throw Failure(failure) }
            guard let end = page.last?.index else { return }
            next = end + 1
        }
    }

    /// The oldest and the newest entry that are kept; nil when there is none.
    public func bounds() throws(Failure) -> ClosedRange<UInt64>? {
        do { return try store.keptRange() } catch { throw Failure(error) }
    }
}
