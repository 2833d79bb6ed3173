// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Keys
import Testing

@Suite struct FinalizerKeyTests {
    @Test func aKeyIsWrittenAsNodeosWritesIt() throws {
        // A key of Spring's own tests, out of its text.
        let hex =
            "f363f7a0cd6ed0812feb8bbd8b8bd2cef835f900e5e056f69f9d0ca7c4a4ec5af54f3d0c272a732f7f6749de553c58050bd5aaae3a2945"
            + "b066d4f7f44643f4d7c7e8d64dab5da258ed6b7377d44a944f0fa10e978439b83f266522ea5083f80e"
        let bytes = stride(from: 0, to: hex.count, by: 2).compactMap {
            UInt8(hex.dropFirst($0).prefix(2), radix: 16)
        }
        #expect(
            FinalizerKey(bytes: bytes)?.description
                == "PUB_BLS_82P3oM1u0IEv64u9i4vSzvg1-QDl4Fb2n50Mp8Sk7Fr1Tz0MJypzL39nSd5VPFgFC9WqrjopRbBm1Pf0RkP018fo1k2rXaJY7"
                + "Wtzd9RKlE8PoQ6XhDm4PyZlIupQg_gOuiMhcg")
        #expect(FinalizerKey(bytes: bytes.dropLast()) == nil)
    }

    @Test func aKeyReadsBackUnlessItIsDamaged() throws {
        let key = try #require(FinalizerKey(bytes: (0..<96).map { UInt8($0) * 2 }))
        let text = key.description
        #expect(FinalizerKey(text: text) == key)
        #expect(FinalizerKey(text: text + "==") == key)
        let damaged = [
            "", "PUB_BLS_", String(text.dropLast()), text + "=", text + "A", "PVT_BLS_" + text.dropFirst(8),
            text.replacing("B", with: "C"), text.lowercased(), String(repeating: "A", count: 10_000),
        ]
        for text in damaged { #expect(FinalizerKey(text: text) == nil, "\(text.prefix(200))") }
    }
}
