// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Foundation
import Testing

@testable import Node

@Suite struct MetricTests {
    @Test func theReferenceListsExactlyTheMetricsOfTheTable() throws {
        let page = URL(fileURLWithPath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
            .deletingLastPathComponent().appending(path: "Documentation/reference.md")
        let text = try String(contentsOf: page, encoding: .utf8)
        let table = try #require(text.firstMatch(of: /(?s)<!-- metrics -->.*?<!-- end -->/)).output
        let documented = table.matches(of: /prodha_\w+/).map { String($0.output) }
        #expect(documented.sorted() == Node.metrics.map(\.name).sorted())
    }

    @Test func bucketsAreCumulative() {
        var histogram = Histogram(bounds: [0.5, 1])
        for seconds in [0.25, 1, 2] { histogram.note(seconds) }
        #expect(
            histogram.samples("t", "l").split(separator: "\n") == [
                #"t_bucket{l,le="0.5"} 1"#, #"t_bucket{l,le="1"} 2"#, #"t_bucket{l,le="+Inf"} 3"#, "t_sum{l} 3.25",
                "t_count{l} 3",
            ])
    }
}
