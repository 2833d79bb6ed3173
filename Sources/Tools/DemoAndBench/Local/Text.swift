// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Vocabulary

// Formatting of numbers and columns.

extension Duration {
    /// `0.8 s`.
    var tenths: String { Vocabulary.tenths(self / .milliseconds(1)) }
    /// `0.79 s`.
    var hundredths: String { decimal(self / .seconds(1), 2) + " s" }
}

/// Formats a number with `decimals` digits after the point, at least one.
func decimal(_ value: Double, _ decimals: Int) -> String {
    let scale = (0..<decimals).reduce(Int64(1)) { product, _ in product * 10 }
    let scaled = Int64((abs(value) * Double(scale)).rounded())
    let sign = value < 0 && scaled != 0 ? "-" : ""
    return sign + "\(scaled / scale)." + padded(scaled % scale, decimals)
}

extension String {
    /// Aligned at the left of a column, and cut to its width.
    func left(_ width: Int) -> String { String(prefix(width)) + String(repeating: " ", count: max(0, width - count)) }

    /// Aligned at the right of a column.
    func right(_ width: Int) -> String { String(repeating: " ", count: max(0, width - count)) + self }

    var capitalizedFirst: String { prefix(1).uppercased() + dropFirst() }
}

extension Collection<Duration> {
    var median: Duration? {
        let sorted = sorted()
        guard let upper = sorted.dropFirst(count / 2).first else { return nil }
        return count % 2 == 1 ? upper : (sorted[count / 2 - 1] + upper) / 2
    }
}
