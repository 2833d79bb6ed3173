// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Antelope
import NIOCore
import ProducerHA
import Raft
import Storage

// Reads entries and blocks from the replicated log.

extension Node {
    /// The committed block at this height, or nil if the log does not have it.
    func committedBlock(_ number: UInt32) -> EventLoopFuture<(block: BlockRef, bytes: [UInt8])?> {
        if let head = replica.state.head, head.block.number == number {
            return eventLoop.makeSucceededFuture((head.block, head.bytes))
        }
        guard let index = replica.blocks.index(ofHeight: number) else { return eventLoop.makeSucceededFuture(nil) }
        return readEntry(index).map { entry in
            guard let block = entry?.block, let header = try? BlockHeader(parsingPrefixOf: block) else { return nil }
            return (BlockRef(header), block)
        }
    }

    func readEntry(_ index: LogIndex) -> EventLoopFuture<Entry?> {
        if let entry = replica.raft.entriesInMemory(from: index, through: index).first {
            return eventLoop.makeSucceededFuture(entry)
        }
        return entries(from: index, through: index).map(\.first)
    }

    func entries(from first: LogIndex, through last: LogIndex, bytes: Int = .max) -> EventLoopFuture<[Entry]> {
        let promise = eventLoop.makePromise(of: [Entry].self)
        store.entries(from: first, through: last, bytes: bytes) { promise.completeWith($0.mapError { $0 }) }
        return promise.futureResult
    }

    func outlines(from first: LogIndex, through last: LogIndex, prefix: Int) -> EventLoopFuture<[EntryOutline]> {
        let promise = eventLoop.makePromise(of: [EntryOutline].self)
        store.outlines(from: first, through: last, prefix: prefix) { promise.completeWith($0.mapError { $0 }) }
        return promise.futureResult
    }

    /// Scans the stored log once after the start, to recover the ids of committed blocks and the missed slots.
    func scanLog() {
        attachment?.prepareCommittedIDs()
        scan(from: replica.raft.baseIndex + 1, through: replica.state.index, MissedSlotList(replica.options.producers))
    }

    private func scan(from first: LogIndex, through last: LogIndex, _ missed: MissedSlotList) {
        guard first <= last else { return missedSlots.add(older: missed) }
        let end = min(last, first + 499)
        outlines(from: first, through: end, prefix: LogEntryDocument.prefixBytes).assumeIsolated().map { outlines in
            var missed = missed
            for outline in outlines { self.scan(outline.entry, &missed) }
            self.scan(from: outlines.isEmpty ? last + 1 : end + 1, through: last, missed)
        }.whenFailure { self.logger.warning("cannot read the ids of committed blocks from entry \(first) on: \($0)") }
    }

    private func scan(_ entry: Entry, _ missed: inout MissedSlotList) {
        // Blocks that were refused or replaced are not in the index.
        let id = entry.blockID.flatMap { replica.blocks.index(ofHeight: $0.blockNumber) == entry.index ? $0 : nil }
        if let id { attachment?.committedIDs.insert(id) }
        let header = entry.kind == .block && id != nil ? try? BlockHeader(parsingPrefixOf: entry.payload) : nil
        if let header { attachment?.soleCheck.ownNames.insert(header.producer) }
        missed.saw(entry, header.map { BlockRef($0) })
    }
}
