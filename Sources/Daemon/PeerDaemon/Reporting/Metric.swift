// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft

/// One metric: its name, its help text, and how its value is read from a `Source`. `MetricTable.swift` lists them all.
struct Metric<Source> {
    let name: String
    let help: String
    /// Returns nil if the metric does not apply to this peer.
    let value: (Source) -> (any MetricValue)?

    init(_ name: String, _ help: String, _ value: @escaping (Source) -> (any MetricValue)?) {
        self.name = name
        self.help = help
        self.value = value
    }
}

extension Scrape {
    /// All metrics in Prometheus's text format.
    var text: String {
        let labels = "region=\"\(peer.settings.region)\",peer=\"\(peer.id)\""
        var text = ""
        for metric in Self.metrics {
            guard let value = metric.value(self) else { continue }
            let type = value is Histogram ? "histogram" : metric.name.hasSuffix("_total") ? "counter" : "gauge"
            text += "# HELP \(metric.name) \(metric.help)\n# TYPE \(metric.name) \(type)\n"
            text += value.samples(metric.name, labels)
        }
        return text
    }
}

protocol MetricValue {
    /// The value's lines in Prometheus's text format.
    func samples(_ name: String, _ labels: String) -> String
}

extension MetricValue where Self: BinaryInteger {
    func samples(_ name: String, _ labels: String) -> String { "\(name){\(labels)} \(self)\n" }
}

extension Int: MetricValue {}
extension Int64: MetricValue {}
extension UInt32: MetricValue {}
extension UInt64: MetricValue {}

extension Bool: MetricValue {
    func samples(_ name: String, _ labels: String) -> String { (self ? 1 : 0).samples(name, labels) }
}

extension Duration: MetricValue {
    var inSeconds: Double { Double(inNanoseconds) / 1e9 }

    func samples(_ name: String, _ labels: String) -> String { "\(name){\(labels)} \(format(inSeconds))\n" }
}

/// A histogram of seconds, with cumulative buckets.
struct Histogram: MetricValue {
    private var buckets: [(bound: Double, count: UInt64)]
    private var sum = 0.0
    private var count: UInt64 = 0

    /// For the time until a transaction's block is committed.
    static let ofTransactions = Histogram(bounds: [0.05, 0.1, 0.2, 0.3, 0.5, 0.75, 1, 1.5, 2, 3, 5, 10, 30])

    init(bounds: [Double]) { buckets = bounds.map { ($0, 0) } }

    mutating func note(_ seconds: Double) {
        sum += seconds
        count += 1
        for index in buckets.indices where seconds <= buckets[index].bound { buckets[index].count += 1 }
    }

    func samples(_ name: String, _ labels: String) -> String {
        let rows = buckets.map { (format($0.bound), $0.count) } + [("+Inf", count)]
        return rows.map { "\(name)_bucket{\(labels),le=\"\($0)\"} \($1)\n" }.joined()
            + "\(name)_sum{\(labels)} \(format(sum))\n\(name)_count{\(labels)} \(count)\n"
    }
}

private func format(_ value: Double) -> String { Int64(exactly: value)?.description ?? value.description }
