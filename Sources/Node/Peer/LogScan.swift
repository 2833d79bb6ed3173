// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Antelope
import NIOCore
import ProducerHA
import Raft
import Slots
import Storage

/// Scans the stored log once after the start, to recover the ids of committed blocks and the missed slots.
struct LogScan {
    let group: any Group
    let attachment: NodeosAttachment?
    let slots: SlotCounter

    func start() {
        let missed = slots.ledgerOfThePast()
        scan(from: group.replica.raft.baseIndex + 1, through: group.replica.state.index, missed)
    }

    private func scan(from first: LogIndex, through last: LogIndex, _ missed: SlotLedger) {
        guard first <= last else { return slots.add(older: missed) }
        let end = min(last, first + 499)
        group.outlines(from: first, through: end, prefix: LogEntryDocument.prefixBytes).assumeIsolated().map {
            outlines in
            self.attachment?.handle(.group(.logScanned(outlines.map(\.entry))))
            var missed = missed
            for outline in outlines { self.scan(outline.entry, &missed) }
            self.scan(from: outlines.isEmpty ? last + 1 : end + 1, through: last, missed)
        }.whenFailure {
            self.group.logger.warning("cannot read the ids of committed blocks from entry \(first) on: \($0)")
        }
    }

    private func scan(_ entry: Entry, _ missed: inout SlotLedger) {
        // Blocks that were refused or replaced are not in the index.
        let id = entry.blockID.flatMap {
            group.replica.blocks.index(ofHeight: $0.blockNumber) == entry.index ? $0 : nil
        }
        let header = entry.kind == .block && id != nil ? try? BlockHeader(parsingPrefixOf: entry.payload) : nil
        missed.saw(entry, header.map { BlockRef($0) })
    }
}
