// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Logging
import NIOCore
import Raft
import ReplicatedState
import Storage
import Transactions

/// Extends the index of committed transactions into the past: from the log when the peer starts, and from nodeos on demand.
extension TransactionService {
    // MARK: - From nodeos

    /// Reads earlier blocks until the index decides about the transaction, is full, or nodeos cannot supply the next one.
    /// Their ids prove that they are on the chain. nodeos is asked for one block at a time.
    func search(for transaction: UnpackedTransaction, done: @escaping () -> Void) {
        searches.append((transaction, done))
        guard searches.count == 1 else { return }
        searchBackOff = SearchBackOff()
        group.eventLoop.assumeIsolated().execute { self.continueSearch() }
    }

    private func continueSearch() {
        guard !isStopped, let search = searches.first else { return }
        guard let id = tracker.blockToSearch(for: search.transaction), let blocks else { return endSearch() }
        blocks.fetch(id).assumeIsolated().whenSuccess { [self] reading in
            if let delay = searchBackOff.delay(after: reading, at: Clock.now()) {
                group.eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(delay), continueSearch)
                return
            }
            guard case .block(let block) = reading, block.reference.id == id, prepend(block) else { return endSearch() }
            continueSearch()
        }
    }

    private func endSearch() {
        let search = searches.removeFirst()
        if !searches.isEmpty { group.eventLoop.assumeIsolated().execute { self.continueSearch() } }
        search.done()
    }

    // MARK: - From the log

    /// Reads the transactions of the log's blocks, from the head down, until the index is full.
    func loadIndex() {
        let (state, gaps, loop) = (group.replica.state, gapCount, group.eventLoop)
        // The last blocks of a superseded region are not part of the chain.
        guard state.region.superseded == nil, state.head != nil else { return loaded() }
        let range = LogCursor.range(group.replica.raft.baseIndex + 1, state.lastShownIndex)
        group.readLog(LogCursor(range, .newestFirst), .whole) { page in
            guard !self.isStopped else { return loop.makeSucceededFuture(false) }
            return self.group.workers.parser.inOrder { page.map { TransactionService.block(in: $0.entry) } }
                .hop(to: loop).assumeIsolated().map { blocks in
                    gaps == self.gapCount && zip(page, blocks).reversed().allSatisfy { self.addToIndex($0.entry, $1) }
                }.nonisolated()
        }.assumeIsolated().whenComplete { result in
            if case .failure(let error) = result {
                self.group.logger.warning("cannot read the transactions of the stored blocks: \(error)")
            }
            self.loaded()
        }
    }

    private static func block(in entry: Entry) -> CommittedBlock? {
        (entry.kind == .block ? entry.payload : entry.branchChange?.base).flatMap { CommittedBlock(packed: $0) }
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
            guard let change = entry.branchChange else { return true }
            if let block { _ = prepend(block) }
            // Earlier entries may belong to another chain.
            return change.base == nil && change.orphanedFrom == nil
        }
    }
}
