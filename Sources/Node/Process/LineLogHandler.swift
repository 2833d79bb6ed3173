// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Glibc
import Logging
import NIOConcurrencyHelpers

extension Unicode.Scalar {
    /// Would break a line of text.
    var breaksLines: Bool {
        switch properties.generalCategory {
        case .control, .lineSeparator, .paragraphSeparator: true
        default: false
        }
    }
}

/// Writes log lines for people and journald to standard error: time in UTC, level, message, then the values. Keeps the
/// latest lines in memory, without secrets.
struct LineLogHandler: LogHandler {
    var metadata: Logger.Metadata = [:]
    var logLevel: Logger.Level

    private let scrubber: Scrubber

    /// - Parameter secrets: must not appear in the kept lines.
    init(level: Logger.Level, secrets: [String] = []) {
        logLevel = level
        scrubber = Scrubber(known: secrets)
    }

    subscript(metadataKey key: String) -> Logger.Metadata.Value? {
        get { metadata[key] }
        set { metadata[key] = newValue }
    }

    func log(event: LogEvent) {
        var line =
            UTCInstant(unixMilliseconds: Clock.unixMilliseconds()).description + " " + Self.name(event.level) + " "
            + event.message.description
        let values = metadata.merging(event.metadata ?? [:]) { $1 }
        for (key, value) in values.sorted(by: { $0.key < $1.key }) { line += " \(key)=\(value)" }
        Self.output.withLockedValue { [line] in $0.write(Self.onOneLine(line)) }
        // Secrets are removed before the line is cut, because half a secret would not be found.
        let kept = Self.onOneLine(scrubber.scrubbed(line)).utf8.prefix(Self.longestLine)
        Self.recent.withLockedValue { $0.add(String(decoding: kept, as: UTF8.self)) }
    }

    /// For the whole process.
    static let recent = NIOLockedValueBox(RecentLines())

    /// In bytes. A pipe accepts this much at once.
    private static let longestLine = Int(PIPE_BUF) - 1

    /// Text from outside, such as an operator's reason or nodeos's message, must not look like a line of its own.
    static func onOneLine(_ text: String) -> String { printable(text, limit: .max) }

    /// Standard error. If it is not read, lines are dropped and counted, because the event loop must not wait.
    private struct Output {
        private var lost = 0

        mutating func write(_ line: String) {
            var descriptor = pollfd(fd: STDERR_FILENO, events: Int16(POLLOUT), revents: 0)
            guard poll(&descriptor, 1, 0) == 1, descriptor.revents & Int16(POLLOUT) != 0 else {
                lost += 1
                return
            }
            // Checked above, so this does not wait.
            let note = lost > 0 ? "(\(lost) lines before this one were lost: standard error was not read)\n" : ""
            let bytes = Array((note + line).utf8.prefix(LineLogHandler.longestLine)) + [UInt8(ascii: "\n")]
            lost = 0
            _ = Glibc.write(STDERR_FILENO, bytes, bytes.count)
        }
    }

    private static let output = NIOLockedValueBox(Output())

    private static func name(_ level: Logger.Level) -> String {
        switch level {
        case .trace: "trace"
        case .debug: "debug"
        case .info, .notice: "info"
        case .warning: "warning"
        case .error, .critical: "error"
        }
    }
}
