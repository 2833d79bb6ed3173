// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import NIOConcurrencyHelpers

/// Reads the `block_time` of traces. That takes longer than the rest of a small trace, and all traces of a block have the same
/// text, so the latest is remembered. Used on any thread.
struct BlockTimes: Sendable {
    private let latest: NIOLockedValueBox<(text: String, slot: BlockTimestamp?)?> = NIOLockedValueBox(nil)

    func slot(of text: String) -> BlockTimestamp? {
        if let known = latest.withLockedValue({ $0 }), known.text == text { return known.slot }
        let slot: BlockTimestamp? = BlockTimestamp(text)
        latest.withLockedValue { $0 = (text, slot) }
        return slot
    }
}
