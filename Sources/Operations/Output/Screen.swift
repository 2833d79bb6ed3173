// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// Redraws lines in place on a terminal, for commands that watch.
public struct Screen: Sendable {
    private var painted = 0
    private var size: (rows: Int, columns: Int)?

    public init() {}

    /// Returns the text and escape sequences that replace the previous frame with `lines`.
    ///
    /// Lines that do not fit are replaced by their count.
    public mutating func repaint(_ lines: [String], rows: Int, columns: Int) -> String {
        var shown = lines
        let room = max(1, rows - 1)
        if shown.count > room {
            shown = Array(lines.prefix(room - 1)) + ["(\(lines.count - room + 1) more lines: the window is too low)"]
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
        painted = shown.count
        size = (rows, columns)
        return text
    }
}
