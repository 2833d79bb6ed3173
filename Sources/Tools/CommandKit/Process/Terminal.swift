// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Glibc
import POSIX

/// Colours text with ANSI escape sequences, or leaves it plain.
public struct Style: Hashable, Sendable {
    public static let plain = Style(isColoured: false)
    public static let coloured = Style(isColoured: true)

    private let isColoured: Bool

    package func bold(_ text: String) -> String { painted(text, "1") }
    package func dim(_ text: String) -> String { painted(text, "2") }
    package func red(_ text: String) -> String { painted(text, "31") }
    package func yellow(_ text: String) -> String { painted(text, "33") }
    package func alarm(_ text: String) -> String { painted(text, "1;31") }

    package func painted(_ text: String, _ code: String) -> String {
        isColoured && !text.isEmpty ? TerminalText.own("\u{1b}[\(code)m") + text + TerminalText.own("\u{1b}[0m") : text
    }
}

/// The capabilities and size of an output stream, which may or may not be a terminal.
public struct Terminal: Hashable, Sendable {
    /// The width of a terminal that does not report one.
    public static let defaultWidth = 100
    /// The width of files and pipes: lines are not wrapped, because programs read them.
    package static let unlimited = 1 << 20

    public enum Kind: Hashable, Sendable {
        /// Not a terminal.
        case none
        /// A terminal without escape sequences.
        case dumb
        case full
    }

    public var kind: Kind
    var descriptor = STDOUT_FILENO

    public static func of(_ descriptor: Int32, environment: [String: String]) -> Terminal {
        guard isatty(descriptor) == 1 else { return Terminal(kind: .none, descriptor: descriptor) }
        let name = environment["TERM"] ?? ""
        return Terminal(kind: name.isEmpty || name == "dumb" ? .dumb : .full, descriptor: descriptor)
    }

    public var width: Int { size?.columns ?? (kind == .none ? Self.unlimited : Self.defaultWidth) }

    /// Whether the reader of a pipe has ended, or the terminal has hung up.
    public var isClosed: Bool {
        var stream = pollfd(fd: descriptor, events: 0, revents: 0)
        return poll(&stream, 1, 0) > 0
    }

    /// The current size, if this is a terminal that reports one.
    public var size: (rows: Int, columns: Int)? {
        guard kind != .none else { return nil }
        var size = winsize()
        guard ioctl(descriptor, UInt(TIOCGWINSZ), &size) == 0, size.ws_col > 0 else { return nil }
        return (Int(size.ws_row), Int(size.ws_col))
    }

    /// Uses colours on a full terminal, unless `--no-color` is given or `NO_COLOR` is not empty.
    public func style(noColor: Bool, environment: [String: String]) -> Style {
        let isRefused = noColor || !(environment["NO_COLOR"] ?? "").isEmpty
        return kind == .full && !isRefused ? .coloured : .plain
    }
}

/// Blocking writes to standard output or another descriptor.
public enum StandardOutput {
    /// The size of an interruptible write. A terminal that is ready accepts this much without blocking.
    private static let chunk = 512
    private static let sliceMS: Int32 = 50

    /// Writes all of `text`, without foreign control characters. If `shouldContinue` returns false first, the write fails like a broken pipe.
    public static func write(
        _ text: String, to descriptor: Int32 = STDOUT_FILENO, while shouldContinue: (() -> Bool)? = nil
    ) throws(SystemError) {
        let text = TerminalText.rendered(text)
        // Error messages repeat what the operator has typed.
        let shown = descriptor == STDERR_FILENO ? Scrubber.withoutKeys(text) : text
        try write(Array(shown.utf8), to: descriptor, while: shouldContinue)
    }

    /// For files, never for a terminal.
    static func write(_ bytes: [UInt8], to descriptor: Int32, while shouldContinue: (() -> Bool)? = nil)
        throws(SystemError)
    {
        var rest = bytes[...]
        var writable = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
        while !rest.isEmpty {
            if let shouldContinue {
                while shouldContinue(), poll(&writable, 1, sliceMS) == 0 {}
                guard shouldContinue() else { throw SystemError(number: EPIPE) }
            }
            let part = shouldContinue == nil ? rest : rest.prefix(chunk)
            let (count, number) = part.withUnsafeBytes { (Glibc.write(descriptor, $0.baseAddress, $0.count), errno) }
            if count >= 0 {
                rest = rest.dropFirst(count)
            } else if number == EAGAIN {
                _ = poll(&writable, 1, -1)
            } else if number != EINTR {
                throw SystemError(number: number)
            }
        }
    }
}
