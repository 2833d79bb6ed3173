// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import CommandKit
import Glibc

/// The style of a text on a colour terminal.
enum TextStyle: Hashable, Sendable {
    case plain, strong, faint, good, bad
    /// Each peer has a colour of its own.
    case peer(Int)

    /// Parameters of the sequence SGR in ECMA-48.
    fileprivate var code: String {
        switch self {
        case .plain: ""
        case .strong: "1"
        case .faint: "2"
        case .good: "32"
        case .bad: "1;31"
        case .peer(let id): ["95", "33", "35", "34", "36", "32"][id % 6]
        }
    }
}

/// One line of the screen.
struct ScreenLine: Sendable, CustomStringConvertible {
    private var spans: [(text: String, style: TextStyle)] = []

    init() {}
    init(_ text: String, _ style: TextStyle = .plain) { add(text, style) }

    mutating func add(_ text: String, _ style: TextStyle = .plain) { spans.append((text, style)) }

    /// Without colours.
    var description: String { spans.map(\.text).joined() }

    /// At most `width` characters.
    func rendered(width: Int, colors: Bool) -> String {
        var rest = width
        return spans.map { span in
            let text = String(span.text.prefix(rest))
            rest -= text.count
            guard colors, !text.isEmpty, span.style != .plain else { return text }
            return TerminalText.own("\u{1b}[\(span.style.code)m") + text + TerminalText.own("\u{1b}[0m")
        }.joined()
    }
}

/// The demonstration's standard output: a live screen on a terminal, plain lines elsewhere.
struct DemoTerminal: Sendable {
    let hasUnicode: Bool
    private let terminal: Terminal
    private let hasColors: Bool
    private var screen = Screen()
    /// The reader of the output has gone.
    private(set) var isClosed = false

    init(environment: [String: String], noColor: Bool) {
        terminal = Terminal.of(STDOUT_FILENO, environment: environment)
        hasColors = terminal.style(noColor: noColor, environment: environment) != .plain
        hasUnicode = Self.hasUnicode(environment)
    }

    /// Whether the output can be repainted.
    var isLive: Bool { terminal.kind == .full }

    static func hasUnicode(_ environment: [String: String]) -> Bool {
        let locale = ["LC_ALL", "LC_CTYPE", "LANG"].lazy.compactMap { environment[$0] }.first { !$0.isEmpty } ?? ""
        return ["utf-8", "utf8"].contains { locale.lowercased().contains($0) }
    }

    /// Replaces the previous frame.
    mutating func paint(_ lines: [ScreenLine]) {
        let (rows, columns) = terminal.size.flatMap { $0.rows > 0 ? $0 : nil } ?? (24, 80)
        // The last column stays free, since some terminals would begin a new line there.
        let lines = lines.map { $0.rendered(width: columns - 1, colors: hasColors) }
        // Hides the cursor, and uses synchronized output (mode 2026) against flicker.
        let frame = screen.repaint(lines, rows: rows, columns: columns)
        write(TerminalText.own("\u{1b}[?2026h\u{1b}[?25l") + frame + TerminalText.own("\u{1b}[?2026l"))
    }

    /// Shows the cursor again. The last frame stays, and lines can follow it.
    mutating func endPainting() {
        if isLive { write(TerminalText.clearLine + TerminalText.own("\u{1b}[?25h")) }
    }

    mutating func print(_ line: ScreenLine) { write([line.rendered(width: .max, colors: hasColors)].printedLines) }

    private mutating func write(_ text: String) {
        do { try StandardOutput.write(text) } catch { isClosed = true }
    }
}
