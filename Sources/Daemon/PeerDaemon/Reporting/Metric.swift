// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft

/// One metric: its name, its help text, and how its value is read from a `Source`. `MetricTable.swift` lists them all.
struct Metric<Source> {
    let name: String
    /// The meaning, for `# HELP` and for Documentation/reference/metrics.md.
    let help: String
    let valueType: any MetricValue.Type
    /// Returns nil if the metric does not apply to this peer.
    let value: (Source) -> (any MetricValue)?

    /// As is usual for Prometheus, a name that ends with `_total` makes a counter.
    var type: String { valueType == Histogram.self ? "histogram" : name.hasSuffix("_total") ? "counter" : "gauge" }
}

extension Metric {
    init<Value: MetricValue>(_ name: String, _ help: String, _ value: @escaping (Source) -> Value?) {
        self.init(name: name, help: help, valueType: Value.self) { value($0) }
    }
}

extension Scrape {
    /// All metrics in Prometheus's text format.
    var text: String {
        let labels = "region=\"\(peer.settings.region)\",peer=\"\(peer.id)\""
        var text = ""
        for metric in Self.metrics {
            guard let value = metric.value(self) else { continue }
            text += "# HELP \(metric.name) \(metric.help)\n# TYPE \(metric.name) \(metric.type)\n"
            text += value.samples(metric.name, labels)
        }
        return text
    }
}

protocol MetricValue {
    /// The names of the labels that `samples` adds to those of every metric.
    static var labels: [String] { get }
    /// The value's lines in Prometheus's text format.
    func samples(_ name: String, _ labels: String) -> String
}

extension MetricValue {
    static var labels: [String] { [] }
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
