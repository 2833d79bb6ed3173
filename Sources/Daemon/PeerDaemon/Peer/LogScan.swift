// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Guard
import Logging
import NIOCore
import Raft
import ReplicatedState
import Slots
import Storage

/// Scans the recent part of the log once after the start, to recover the ids of committed blocks and the missed slots.
struct LogScan {
    let group: any Group
    let attachment: NodeosAttachment?
    let slots: SlotCounter

    func start() {
        var missed = slots.ledgerOfThePast()
        var next = group.replica.firstRecentIndex
        group.scanLog(LogCursor.range(next, group.replica.state.index), .header) { page in
            let entries = page.map(\.entry)
            attachment?.handle(.group(.logScanned(entries)))
            for entry in entries {
                // Compaction has overtaken the scan. The slots of the entries in between were not missed.
                if entry.index != next { missed = slots.ledgerOfThePast() }
                scan(entry, &missed)
                next = entry.index + 1
            }
        }.assumeIsolated().whenComplete { result in
            switch result {
            case .success: slots.add(older: missed)
            case .failure(let error):
                group.logger.warning("cannot read the ids of committed blocks from entry \(next) on: \(error)")
            }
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
