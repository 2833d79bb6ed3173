// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import Glibc

extension BenchDocument {
    /// An SVG plot of commit latencies on a logarithmic scale: one line for each group, size and number of clients,
    /// from the median to the maximum.
    public var picture: String { BenchPlot(self).svg }
}

private struct BenchPlot {
    private struct Line {
        var name: String
        var color: String
        /// In microseconds, one for each of `percentiles`.
        var values: [Double]
        var isDashed = false
    }

    private static let percentiles = ["p50", "p90", "p99", "p99.9", "max"]
    private static let colors = ["#1f77b4", "#2ca02c", "#9467bd", "#17becf", "#8c564b", "#e377c2"]
    private static let (width, height) = (760, 420)
    private static let (left, right, top, bottom) = (64, 570, 36, 384)

    private let title: String
    private var lines: [Line] = []
    /// Powers of ten, in microseconds.
    private let decades: ClosedRange<Int>

    init(_ document: BenchDocument) {
        title = "\(document.version), \(document.peers) peers: time of a commit"
        if let floor = document.floor {
            let values = Self.percentiles.map { _ in floor.commitUS }
            lines.append(Line(name: "floor", color: "#777777", values: values, isDashed: true))
        }
        for (at, group) in document.groups.enumerated() {
            for (number, commits) in group.commits.enumerated() {
                let clients = commits.clients > 1 ? ", \(commits.clients) clients" : ""
                lines.append(
                    Line(
                        name: "\(group.name) \(commits.size)\(clients)", color: Self.colors[number % Self.colors.count],
                        values: commits.latencyUS.values, isDashed: at > 0))
            }
        }
        let exponents = lines.flatMap(\.values).filter { $0 >= 1 }.map { Int(log10($0)) }
        let low = exponents.min() ?? 0
        decades = low...max(low, exponents.max() ?? 0) + 1
    }

    var svg: String {
        var out = """
            <svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 \(Self.width) \(Self.height)" \
            font-family="sans-serif" font-size="12">
            <rect width="100%" height="100%" fill="white"/>
            <text x="\(Self.left)" y="20" font-size="14">\(escaped(title))</text>

            """
        for decade in decades {
            let value = (0..<decade).reduce(1) { product, _ in product * 10 }
            let y = y(Double(value))
            let label =
                value >= 1_000_000 ? "\(value / 1_000_000) s" : value >= 1000 ? "\(value / 1000) ms" : "\(value) us"
            out += """
                <line x1="\(Self.left)" y1="\(y)" x2="\(Self.right)" y2="\(y)" stroke="#dddddd"/>
                <text x="\(Self.left - 6)" y="\(y)" text-anchor="end" dominant-baseline="middle">\(label)</text>

                """
        }
        for (at, percentile) in Self.percentiles.enumerated() {
            out += "<text x=\"\(x(at))\" y=\"\(Self.height - 14)\" text-anchor=\"middle\">\(percentile)</text>\n"
        }
        for (at, line) in lines.enumerated() {
            let points = line.values.enumerated().map { "\(x($0)),\(y($1))" }.joined(separator: " ")
            let stroke =
                #"stroke="\#(line.color)" stroke-width="2""# + (line.isDashed ? #" stroke-dasharray="5 3""# : "")
            let (column, row) = (Self.right + 12, Self.top + 18 * at)
            out += """
                <polyline points="\(points)" fill="none" \(stroke)/>
                <line x1="\(column)" y1="\(row)" x2="\(column + 22)" y2="\(row)" \(stroke)/>
                <text x="\(column + 28)" y="\(row)" dominant-baseline="middle">\(escaped(line.name))</text>

                """
        }
        return out + "</svg>\n"
    }

    private func x(_ percentile: Int) -> String {
        let step = Double(Self.right - Self.left) / Double(Self.percentiles.count)
        return decimal(Double(Self.left) + step * (Double(percentile) + 0.5), 1)
    }

    private func y(_ value: Double) -> String {
        let step = Double(Self.bottom - Self.top) / Double(decades.count - 1)
        return decimal(Double(Self.bottom) - step * (log10(max(value, 1)) - Double(decades.lowerBound)), 1)
    }

    private func escaped(_ text: String) -> String {
        text.replacing("&", with: "&amp;").replacing("<", with: "&lt;").replacing(">", with: "&gt;")
    }
}
