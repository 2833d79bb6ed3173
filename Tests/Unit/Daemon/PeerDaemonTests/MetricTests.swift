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
    /// The headings of the reference, each with the beginnings of its metrics' names. The first has all others.
    private static let subjects: [(title: String, prefixes: [String])] = [
        ("Production and leadership", []),
        ("Regions", ["region", "replication_"]),
        ("Raft and the store", ["raft_", "links_", "entries_", "snapshots_", "store_"]),
        ("API and certificates", ["http_", "api_", "peers_certificate_"]),
        ("nodeos", ["nodeos_", "snapshot_pause", "kept_snapshot_"]),
        ("Signature gate", ["signatures_", "signing_"]),
        ("p2p gate", ["p2p_"]),
        ("Transactions", ["transaction"]),
        ("Message queue", ["queue_"]),
    ]

    @Test func theReferenceListsExactlyTheMetricsOfTheTable() throws {
        let bySubject = Dictionary(grouping: Scrape.metrics) { metric in
            Self.subjects.firstIndex { $0.prefixes.contains { metric.name.hasPrefix("prodha_" + $0) } } ?? 0
        }
        let lines = Self.subjects.enumerated().flatMap { index, subject in
            let rows = bySubject[index, default: []].map { metric in
                let labels = metric.valueType.labels.map { "`\($0)`" }.joined(separator: ", ")
                return ["`\(metric.name)`", metric.type, labels, metric.help]
            }
            return ["## \(subject.title)", ""] + markdownTable(["metric", "type", "labels", "meaning"], rows) + [""]
        }
        let isUpToDate = try Repository.isUpToDate(
            "Documentation/reference/metrics.md", section: "metrics", lines: lines)
        #expect(isUpToDate, "PRODHA_UPDATE_SNAPSHOTS=1 writes it anew")
    }

    @Test func theGaugesOfChecksKeepTheirReleasedLabels() {
        var status = PeerFixture(id: 1).status
        status.evidence = .init(service: "prodha@main-1")
        let facts = CheckInput(status, others: [], now: UTCInstant(unixMilliseconds: PeerFixture.now))
        #expect(CheckGauges(facts: facts).samples("m", "l").hasPrefix("m{l,check="))
        let sample = CheckGauges(facts: facts).samples("m", "l").prefix { $0 != "\n" }
        #expect(sample.matches(of: /,(\w+)=/).map { String($0.1) } == CheckGauges.labels)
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
