// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// Shortens the output of `prodha failover` to the steps that it took and how it ended.
struct FailoverOutput: Sendable {
    /// How many lines are shown if the command took no step.
    static let keptLines = 6

    /// The lines before the first step. They are shown at the end if no step followed.
    private(set) var rest: [String] = []
    private var hasBegun = false

    /// Returns the line as it is to be shown, or nil.
    mutating func take(_ line: String) -> String? {
        guard let step = Self.step(line) else {
            if hasBegun { return line }
            rest = (rest + [line]).suffix(Self.keptLines)
            return nil
        }
        hasBegun = true
        rest = []
        return step
    }

    /// `15:43:11Z [2/4] Stop east after its last block.` without the time.
    private static func step(_ line: String) -> String? {
        let words = line.split(separator: " ", maxSplits: 1)
        guard words.count == 2, words[0].hasSuffix("Z"), words[0].count(where: { $0 == ":" }) == 2 else { return nil }
        return String(words[1])
    }
}
