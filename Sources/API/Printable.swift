// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// Makes untrusted text safe for a terminal or a log: replaces control characters, and truncates it to `limit`.
public func printable(_ text: String, limit: Int = 200) -> String {
    let controls: [Unicode.GeneralCategory] = [.control, .format, .lineSeparator, .paragraphSeparator, .surrogate]
    let scalars = text.unicodeScalars.prefix(limit).map { controls.contains($0.properties.generalCategory) ? "?" : $0 }
    return String(String.UnicodeScalarView(scalars)) + (text.unicodeScalars.count > limit ? "..." : "")
}
