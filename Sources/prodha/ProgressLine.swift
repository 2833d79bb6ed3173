// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import API
import Operations

/// A progress message on standard error, if that is a terminal. Each message overwrites the previous one. A terminal
/// without escape sequences gets one line per message.
struct ProgressLine {
    private let terminal = Invocation.current.errorTerminal
    private let sink = Invocation.current.sink

    func show(_ text: String) {
        let line = printable("... \(text)", limit: .max)
        switch terminal.kind {
        case .none: return
        case .dumb: sink.show([line].printedLines)
        // A line that wraps could not be erased.
        case .full: sink.show(TerminalText.clearLine + line.prefix((terminal.size?.columns ?? 80) - 1))
        }
    }

    func clear() {
        if terminal.kind == .full { sink.show(TerminalText.clearLine) }
    }
}
