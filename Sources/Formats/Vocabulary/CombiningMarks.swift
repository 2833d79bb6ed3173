// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

extension String {
    /// No language needs more (Unicode Standard Annex 15, "Stream-Safe Text Format").
    private static let mostMarksInARow = 30

    /// The text without the combining marks that follow 30 others. Swift sorts such a run whenever it compares or hashes a
    /// string, in quadratic time: 16 kB take 0.2 s. So text from outside must pass here, unless it is short.
    public var withoutExcessMarks: String {
        guard utf8.contains(where: { $0 >= 0x80 }) else { return self }
        var (kept, marks) = (UnicodeScalarView(), 0)
        for scalar in unicodeScalars {
            marks = scalar.isCombiningMark ? marks + 1 : 0
            if marks <= Self.mostMarksInARow { kept.append(scalar) }
        }
        return String(kept)
    }
}

extension Unicode.Scalar {
    /// Some marks, such as U+0F73, have no combining class themselves, but decompose into marks that have one.
    fileprivate var isCombiningMark: Bool {
        !isASCII && (properties.canonicalCombiningClass != .notReordered || properties.isGraphemeExtend)
    }
}
