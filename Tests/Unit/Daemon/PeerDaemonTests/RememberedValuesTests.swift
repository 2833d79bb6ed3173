// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Testing

@testable import PeerDaemon

/// What is remembered to save work must be what the work would give.
@Suite struct RememberedValuesTests {
    @Test func eachTraceGetsTheSlotOfItsOwnTime() {
        let times: BlockTimes = BlockTimes()
        let (first, second): (String, String) = ("2026-01-31T23:59:59.000", "2026-01-31T23:59:59.500")
        let texts: [String] = [first, first, second, "soon", "soon", first]
        #expect(texts.map(times.slot) == texts.map { BlockTimestamp($0) })
        #expect(times.slot(of: first) != nil)
    }

    @Test func aForwardedHeadIsCleanedAlsoWhenItIsRemembered() throws {
        let heads: RecentHeads<ForwardedAnswer> = RecentHeads { $0.status += 1 }
        for (status, body): (Int, [UInt8]) in [(200, [1]), (200, [2, 3]), (500, [])] {
            let packed: [UInt8] = heads.pack(ForwardedAnswer(status: status, contentType: nil), with: body)
            let unpacked: (head: ForwardedAnswer, body: ArraySlice<UInt8>) = try heads.unpack(packed[...])
            #expect(unpacked.head.status == status + 1 && Array(unpacked.body) == body)
        }
    }
}
