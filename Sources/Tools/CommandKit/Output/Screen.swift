// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// Redraws lines in place on a terminal, for commands that watch.
public struct Screen: Sendable {
    private var painted = 0
    private var size: (rows: Int, columns: Int)?

    public init() {}

    /// The rows that lines take on a terminal, which continues a long one in the next row.
    public static func height(of lines: [String], columns: Int) -> Int {
        lines.reduce(0) { $0 + max(1, (TerminalText.plain($1).count + columns - 1) / max(1, columns)) }
    }

    /// Returns the text and escape sequences that replace the previous frame with `lines`.
    ///
    /// Lines that do not fit are replaced by their count.
    public mutating func repaint(_ lines: [String], rows: Int, columns: Int) -> String {
        var shown = lines
        let room = max(1, rows - 1)
        if Self.height(of: lines, columns: columns) > room {
            var free = room - 1
            shown = lines.prefix { line in
                free -= Self.height(of: [line], columns: columns)
                return free >= 0
            }
            shown.append("(\(lines.count - shown.count) more lines: the window is too low)")
        }
        var text = ""
        if let size, size == (rows, columns) {
            if painted > 0 { text += "\u{1b}[\(painted)A" }
            text += "\r"
        } else if size != nil {
            // The terminal was resized and has rewrapped the old lines, so their position is unknown.
            text += "\u{1b}[H\u{1b}[2J"
        }
        text = TerminalText.own(text)
        // Clear before writing: after a full line, the cursor is still on the last character and would erase it.
        for line in shown { text += TerminalText.own("\u{1b}[K") + [line].printedLines }
        text += TerminalText.own("\u{1b}[J")
        painted = Self.height(of: shown, columns: columns)
        size = (rows, columns)
        return text
    }
}
