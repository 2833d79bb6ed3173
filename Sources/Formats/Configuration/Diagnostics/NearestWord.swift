// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// Finds the candidate for "did you mean": the one of which `word` is probably a misspelling.
public func likelyWord(for word: String, among candidates: [String]) -> String? {
    Nearest.candidate(to: word, among: candidates).flatMap { $0.edits <= Nearest.typoEdits ? $0.word : nil }
}

enum Nearest {
    /// Longer words are truncated; no known key is that long.
    static let maximumLength = 64

    /// Up to this many edits count as a typo. Beyond that, a common prefix and suffix also count, so that
    /// `heart_beat_ms` is nearer to `heart_beat_interval_ms` than to `return_gate_ms`.
    static let typoEdits = 2

    struct Match {
        var word: String
        var edits: Int
        /// How many letters the words have in common at both ends.
        var shared: Int

        fileprivate var rank: (Int, Int) { edits <= Nearest.typoEdits ? (0, edits) : (1, 2 * edits - shared) }
        /// Whether the operator probably meant this word.
        var isLikely: Bool { edits <= Nearest.typoEdits || edits * 4 <= word.utf8.count || shared > edits }
    }

    /// The candidate that is nearest to `word`; the first of several.
    static func candidate(to word: String, among candidates: [String]) -> Match? {
        let letters = Array(word.lowercased().unicodeScalars.prefix(maximumLength))
        return candidates.map { candidate in
            let other = Array(candidate.unicodeScalars)
            let start = zip(letters, other).prefix { $0 == $1 }.count
            let end = zip(letters.reversed(), other.reversed()).prefix { $0 == $1 }.count
            return Match(
                word: candidate, edits: distance(letters, other),
                shared: min(start + end, letters.count, other.count))
        }.min { $0.rank < $1.rank }
    }

    /// The edit distance: insertions, deletions, substitutions and swaps of adjacent characters.
    static func distance(_ left: [Unicode.Scalar], _ right: [Unicode.Scalar]) -> Int {
        var beforeLast: [Int] = []
        var last = Array(0...right.count)
        for row in left.indices {
            var current = [row + 1]
            for column in right.indices {
                let replaced = last[column] + (left[row] == right[column] ? 0 : 1)
                var edits = min(replaced, last[column + 1] + 1, current[column] + 1)
                if row > 0, column > 0, left[row] == right[column - 1], left[row - 1] == right[column] {
                    edits = min(edits, beforeLast[column - 1] + 1)
                }
                current.append(edits)
            }
            beforeLast = last
            last = current
        }
        return last[right.count]
    }
}
