// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import ProducerHA
import Raft
import Transactions

/// Fills the index of committed transactions from the log when the peer starts.
extension TransactionService {
    /// Reads the transactions of the log's blocks, from the head down. It reads a few blocks at a time, so that the
    /// event loop and the store can do other work in between.
    func loadIndex() {
        // The last blocks of a superseded region are not part of the chain.
        guard group.replica.state.region.superseded == nil, group.replica.state.head != nil else { return loaded() }
        load(through: group.replica.state.lastShownIndex, entries: 16, gaps: gapCount)
    }

    private static let pageBytes = 1 << 20

    private func load(through last: LogIndex, entries: UInt64, gaps: UInt64) {
        let base = group.replica.raft.baseIndex
        guard last > base, gaps == gapCount, !isStopped else { return loaded() }
        let first = max(base + 1, last >= entries ? last - entries + 1 : 1)
        let page = group.entries(from: first, through: last, bytes: .max).flatMap {
            [parser = group.workers.parser] found in
            parser.inOrder { (found, found.map { TransactionService.block(in: $0) }) }
        }
        page.assumeIsolated().whenComplete { [weak self] result in
            guard let self else { return }
            guard gaps == gapCount else { return loaded() }
            switch result {
            case .success(let (found, blocks)):
                // The entries were dropped from the log in the meantime.
                guard found.first?.index == first, found.last?.index == last else { return loaded() }
                for (entry, block) in zip(found, blocks).reversed() {
                    guard addToIndex(entry, block) else { return loaded() }
                }
                let bytes = found.reduce(0) { $0 + $1.payload.count }
                load(through: first - 1, entries: bytes > Self.pageBytes ? 1 : 16, gaps: gaps)
            case .failure(let error):
                group.logger.warning("cannot read the transactions of blocks up to entry \(last): \(error)")
                loaded()
            }
        }
    }

    private static func block(in entry: Entry) -> CommittedBlock? {
        (entry.kind == .block ? entry.payload : entry.turn?.base).flatMap { CommittedBlock(packed: $0) }
    }

    /// Adds the entry's block to the index. Returns false if no earlier entry is needed.
    private func addToIndex(_ entry: Entry, _ block: CommittedBlock?) -> Bool {
        switch entry.kind {
        case .block:
            // A refused block is in the log but not part of the chain.
            guard let id = entry.blockID, group.replica.blocks.index(ofHeight: id.blockNumber) == entry.index
            else { return true }
            return block.map(prepend) ?? false
        default:
            guard let turn = entry.turn else { return true }
            if let block { _ = prepend(block) }
            // Earlier entries may belong to another chain.
            return turn.base == nil && turn.lostFrom == nil
        }
    }
}
