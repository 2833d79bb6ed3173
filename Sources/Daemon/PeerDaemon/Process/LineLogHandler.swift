// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import DequeModule
import Glibc
import Logging
import NIOConcurrencyHelpers
import Vocabulary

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
        line = Self.shortened(line)
        let written = Self.onOneLine(Scrubber.withoutKeys(line))
        Self.lostLines.withLockedValue { Self.write(written, lost: &$0) }
        // Secrets are removed before the line is cut, because half a secret would not be found.
        let kept = Self.onOneLine(scrubber.scrubbed(line)).utf8.prefix(Self.longestLine)
        Self.recent.withLockedValue { $0.add(String(decoding: kept, as: UTF8.self)) }
    }

    /// For the whole process.
    static let recent = NIOLockedValueBox(RecentLines())

    /// In bytes. A pipe accepts this much at once.
    private static let longestLine = Int(PIPE_BUF) - 1

    /// Bounds the search for secrets, which runs on the caller's thread. It cuts between words, so as not to halve a secret.
    private static func shortened(_ line: String) -> String {
        let head = line.utf8.prefix(2 * longestLine)
        guard head.count < line.utf8.count else { return line }
        let end = head.lastIndex(of: UInt8(ascii: " ")) ?? head.startIndex
        return String(decoding: head[..<end], as: UTF8.self) + " ..."
    }

    /// Text from outside, such as an operator's reason or nodeos's message, must not look like a line of its own.
    static func onOneLine(_ text: String) -> String { printable(text, limit: .max) }

    private static let lostLines = NIOLockedValueBox(0)

    /// If standard error is not read, the line is dropped and counted, because the event loop must not wait.
    private static func write(_ line: String, lost: inout Int) {
        var descriptor = pollfd(fd: STDERR_FILENO, events: Int16(POLLOUT), revents: 0)
        guard poll(&descriptor, 1, 0) == 1, descriptor.revents & Int16(POLLOUT) != 0 else {
            lost += 1
            return
        }
        // Checked above, so this does not wait.
        let note = lost > 0 ? "(\(lost) lines before this one were lost: standard error was not read)\n" : ""
        let all = Array((note + line).utf8)
        var end = min(all.count, longestLine)
        // The cut must not leave half a character.
        while end < all.count, UTF8.isContinuation(all[end]) { end -= 1 }
        let bytes = Array(all[..<end]) + [UInt8(ascii: "\n")]
        lost = 0
        _ = Glibc.write(STDERR_FILENO, bytes, bytes.count)
    }

    private static func name(_ level: Logger.Level) -> String {
        switch level {
        case .notice: "info"
        case .critical: "error"
        default: level.rawValue
        }
    }
}

/// The latest lines of this process's log, for operators without access to its journal.
struct RecentLines {
    static let mostLines = 2000
    static let mostBytes = 512 << 10

    private(set) var lines: Deque<String> = []
    private var bytes = 0
    /// Lines that were removed for newer ones.
    private(set) var dropped: UInt64 = 0

    mutating func add(_ line: String) {
        lines.append(line)
        bytes += line.utf8.count
        while lines.count > Self.mostLines || bytes > Self.mostBytes, let oldest = lines.popFirst() {
            bytes -= oldest.utf8.count
            dropped += 1
        }
    }
}
