// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import Foundation
import Repository
import Testing
import Vocabulary

@testable import PeerDaemon
@testable import StatusFixtures

@Suite struct MetricTests {
    @Test func theReferenceListsExactlyTheMetricsOfTheTable() throws {
        let page = Repository.file("Documentation/reference/api.md")
        let text = try String(contentsOf: page, encoding: .utf8)
        let documented = try #require(text.firstMatch(of: /(?s)<!-- metrics -->\n(.*?)<!-- end -->/)).1
        let subjects = ["region", "raft", "store", "http", "nodeos", "p2p", "transaction", "queue"]
        let names = Dictionary(grouping: Scrape.metrics.map(\.name)) { name in
            subjects.first { name.hasPrefix("prodha_" + $0) } ?? "general"
        }
        let list = (["general"] + subjects).map { "- \($0): `\(names[$0, default: []].joined(separator: "`, `"))`\n" }
        if ProcessInfo.processInfo.environment["PRODHA_UPDATE_SNAPSHOTS"] == "1" {
            return try text.replacing(documented, with: list.joined()).write(
                to: page, atomically: true, encoding: .utf8)
        }
        #expect(documented == list.joined(), "PRODHA_UPDATE_SNAPSHOTS=1 writes the list anew")
    }

    @Test func theGaugesOfChecksKeepTheirReleasedLabels() {
        var status = PeerFixture(id: 1).status
        status.evidence = .init(service: "prodha@main-1")
        let facts = Facts(status, others: [], now: UTCInstant(unixMilliseconds: PeerFixture.now))
        #expect(CheckGauges(facts: facts).samples("m", "l").hasPrefix("m{l,check="))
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
