// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import ProducerHA
import Raft

/// Fills the index of committed transactions from the log when the peer starts.
extension TransactionService {
    /// Reads the transactions of the log's blocks, from the head down. It reads a few blocks at a time, so that the
    /// event loop and the store can do other work in between.
    func loadIndex() {
        // The last blocks of a superseded region are not part of the chain.
        guard group.replica.state.region.superseded == nil, let head = group.replica.state.head else { return loaded() }
        applied(head.bytes)
        load(through: group.replica.state.index, entries: 16, gaps: gapCount)
    }

    private static let pageBytes = 1 << 20

    private func load(through last: LogIndex, entries: UInt64, gaps: UInt64) {
        let base = group.replica.raft.baseIndex
        guard last > base, gaps == gapCount, !isStopped else { return loaded() }
        let first = max(base + 1, last >= entries ? last - entries + 1 : 1)
        group.entries(from: first, through: last, bytes: .max).assumeIsolated().whenComplete { [weak self] result in
            guard let self else { return }
            guard gaps == gapCount else { return loaded() }
            switch result {
            case .success(let found):
                // The entries were dropped from the log in the meantime.
                guard found.first?.index == first, found.last?.index == last else { return loaded() }
                for entry in found.reversed() {
                    guard addToIndex(entry) else { return loaded() }
                }
                let bytes = found.reduce(0) { $0 + $1.payload.count }
                load(through: first - 1, entries: bytes > Self.pageBytes ? 1 : 16, gaps: gaps)
            case .failure(let error):
                group.logger.warning("cannot read the transactions of blocks up to entry \(last): \(error)")
                loaded()
            }
        }
    }

    /// Adds the entry's block to the index. Returns false if no earlier entry is needed.
    private func addToIndex(_ entry: Entry) -> Bool {
        switch entry.kind {
        case .block:
            // A refused block is in the log but not part of the chain.
            guard let id = entry.blockID, group.replica.blocks.index(ofHeight: id.blockNumber) == entry.index
            else { return true }
            return prepend(entry.payload)
        default:
            guard let turn = entry.turn else { return true }
            if let base = turn.base { _ = prepend(base) }
            // Earlier entries may belong to another chain.
            return turn.base == nil && turn.lostFrom == nil
        }
    }
}
