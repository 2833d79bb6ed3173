// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// Lays out a table. If it is too wide, the expendable columns are dropped first; then the rightmost columns move below
/// their row, as `title: value`.
public struct Listing {
    private let titles: [String]
    private let rows: [[String]]
    private let numbers: Set<Int>
    private let visible: [(index: Int, width: Int)]
    private let overflow: [Int]
    private let width: Int

    /// The last column is wrapped, but not to fewer characters than this.
    private static let minLastWidth = 20
    private let gap: Int
    private static let indent = 4

    /// - Parameters:
    ///   - numbers: the right-aligned columns.
    ///   - expendable: the columns that may be dropped, in that order.
    ///   - gaps: the spaces between columns. The upper bound is used if it fits.
    public init(
        titles: [String], numbers: Set<Int> = [], expendable: [Int] = [], rows: [[String]], width: Int,
        gaps: ClosedRange<Int> = 2...2
    ) {
        self.titles = titles
        self.rows = rows
        self.numbers = numbers
        self.width = width
        var columns = titles.indices.map { index in
            (index: index, width: ([titles[index]] + rows.map { $0[index] }).map(\.count).max() ?? 0)
        }
        columns.removeAll { column in rows.allSatisfy { $0[column.index].isEmpty } }
        /// The number of columns that fit, counted from the left.
        func fitting(_ gap: Int) -> Int {
            var end = 0
            for (position, column) in columns.enumerated() {
                let isLast = position == columns.count - 1
                end += (position == 0 ? 0 : gap) + (isLast ? min(column.width, Self.minLastWidth) : column.width)
                if end > width { return max(1, position) }
            }
            return columns.count
        }
        for index in expendable where fitting(gaps.lowerBound) < columns.count {
            columns.removeAll { $0.index == index }
        }
        gap = fitting(gaps.upperBound) == columns.count ? gaps.upperBound : gaps.lowerBound
        let fit = fitting(gap)
        visible = Array(columns.prefix(fit))
        overflow = columns.dropFirst(fit).map(\.index)
    }

    package func shows(_ title: String) -> Bool { (visible.map(\.index) + overflow).contains { titles[$0] == title } }

    package func header(_ style: Style) -> String { style.dim(aligned(titles)[0]) }

    public func lines(_ style: Style) -> [String] { [header(style)] + rows.flatMap(lines(of:)) }

    package func lines(of row: [String]) -> [String] {
        let extras = overflow.filter { !row[$0].isEmpty }.map { "\(titles[$0]): \(row[$0])" }
        return aligned(row) + (extras.isEmpty ? [] : wrap(extras.joined(separator: "; "), after: spaces(Self.indent)))
    }

    /// Formats a row whose trailing empty cells are replaced by `text`.
    package func lines(of row: [String], endingIn text: String) -> [String] {
        let end = row.lastIndex { !$0.isEmpty } ?? 0
        return wrap(text, after: visible.prefix { $0.index <= end }.map { cell(row, $0) + spaces(gap) }.joined())
    }

    /// Formats the columns that fit. The last one may take several lines.
    private func aligned(_ row: [String]) -> [String] {
        guard let last = visible.last else { return [""] }
        let head = visible.dropLast().map { cell(row, $0) + spaces(gap) }.joined()
        if numbers.contains(last.index) { return [head + cell(row, last)] }
        return wrap(row[last.index], after: head).map { String($0.reversed().drop { $0 == " " }.reversed()) }
    }

    private func cell(_ row: [String], _ column: (index: Int, width: Int)) -> String {
        let padding = spaces(column.width - row[column.index].count)
        return numbers.contains(column.index) ? padding + row[column.index] : row[column.index] + padding
    }

    private func wrap(_ text: String, after head: String) -> [String] {
        hanging(head, wrapped(text, width: max(10, width - head.count)), within: width)
    }
}
