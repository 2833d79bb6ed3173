// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Vocabulary

/// The part of an `Invocation` that passes its progress on to somebody who is not at its terminal.
package struct ProgressContext: Sendable {
    /// Gets what the command is waiting for, without the time so far, and nil when a wait has ended.
    package var observer: (@Sendable (String?) -> Void)?
    /// False if the observer shows the progress, so that a long wait needs no lines on standard error.
    package var isNarrated: Bool = true
}

extension Invocation {
    package var progress: ProgressContext {
        get { self[ProgressContext.self] ?? ProgressContext() }
        set { self[ProgressContext.self] = newValue }
    }
}

/// A progress message on standard error, if that is a terminal. Each message overwrites the previous one. A terminal
/// without escape sequences gets one line per message.
package struct ProgressLine {
    private let terminal = Invocation.current.errorTerminal
    private let sink = Invocation.current.sink

    package init() {}

    package func show(_ text: String) {
        let line = printable("... \(text)", limit: .max)
        switch terminal.kind {
        case .none: return
        case .dumb: sink.show([line].printedLines)
        // A line that wraps could not be erased.
        case .full: sink.show(TerminalText.clearLine + line.prefix((terminal.size?.columns ?? 80) - 1))
        }
    }

    package func clear() {
        if terminal.kind == .full { sink.show(TerminalText.clearLine) }
    }
}

/// Shows what a command is waiting for, and for how long. Such a wait can take an hour, so a log gets a line now and then.
package final class Waiting {
    /// Shorter waits leave no line in a log.
    private static let firstLine = Duration.seconds(10)
    private static let lineInterval = Duration.seconds(60)

    private let line = ProgressLine()
    private var times: (begun: ContinuousClock.Instant, nextLine: ContinuousClock.Instant)?

    package init() {}

    /// Begins a wait, or continues it.
    package func show(_ text: String) {
        let (begun, nextLine) = times ?? (.now, .now + Self.firstLine)
        let timed = "\(Int((ContinuousClock.now - begun) / .seconds(1)).clockText) \(text)"
        times = (begun, nextLine)
        let context: ProgressContext = Invocation.current.progress
        context.observer?(text)
        if Invocation.current.errorTerminal.kind == .full { return line.show(timed) }
        guard context.isNarrated, ContinuousClock.now >= nextLine else { return }
        times = (begun, .now + Self.lineInterval)
        Invocation.current.narrate("... \(timed)")
    }

    /// Call this before any other output.
    package func end() {
        guard times != nil else { return }
        line.clear()
        Invocation.current.progress.observer?(nil)
        times = nil
    }
}

extension Int {
    /// Seconds as "1:02:03" or "2:03".
    fileprivate var clockText: String {
        (self < 3600 ? "\(self / 60)" : "\(self / 3600):\(padded(self / 60 % 60, 2))") + ":\(padded(self % 60, 2))"
    }
}
