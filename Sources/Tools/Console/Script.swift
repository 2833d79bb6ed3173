// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import CommandKit
import Glibc

/// A non-interactive session, with commands from standard input or `--command`.
public enum Script {
    static let maxLineBytes = 65_536

    /// Returns the exit code of the first command that failed.
    /// - Parameters:
    ///   - commands: nil to read them from standard input.
    ///   - keepsGoing: continues after a command that failed.
    public static func run(_ commands: [String]?, keepsGoing: Bool, _ options: SessionOptions) throws(CommandError)
        -> Int32
    {
        signal(SIGPIPE, SIG_IGN)
        let session = try Session(options, isInteractive: false) {
            try? StandardOutput.write(["prodha: \($0)"].printedLines, to: STDERR_FILENO)
        }
        let output = CommandOutput(transcript: session.transcript)
        var reader = LineReader(STDIN_FILENO, maxBytes: maxLineBytes)
        var given = (commands ?? []).map(checked)[...]
        var first: Int32 = 0
        while let line = commands == nil ? reader.next() : given.popFirst() {
            let code = session.report(to: output) { () throws(CommandError) in
                let line = try line.get()
                session.transcript?.note(.typed, line + "\n")
                return session.execute(line, output, ask: nil)
            }
            if first == 0 { first = code }
            let mayContinue = keepsGoing && !Invocation.current.terminal.isClosed
            // ^C during a switch that this process carried out also ends the session.
            if code != 0 && !mayContinue || Interruptions.count > 0 || session.isOver { break }
        }
        return first
    }

    private static func checked(_ command: String) -> Result<String, CommandError> {
        if command.utf8.count <= maxLineBytes { return .success(command) }
        return .failure(.usage("a command is longer than \(maxLineBytes) bytes; nothing of it was carried out"))
    }
}

/// Reads lines of limited length.
struct LineReader {
    private let descriptor: Int32
    private let maxBytes: Int
    private var buffer: ArraySlice<UInt8> = []
    private var isOver = false
    private var number = 0

    init(_ descriptor: Int32, maxBytes: Int) {
        self.descriptor = descriptor
        self.maxBytes = maxBytes
    }

    /// Nil at the end. The last line needs no newline.
    mutating func next() -> Result<String, CommandError>? {
        var line: [UInt8] = []
        var isTooLong = false
        while let byte = nextByte(), byte != UInt8(ascii: "\n") {
            if line.count < maxBytes {
                line.append(byte)
            } else {
                isTooLong = true
            }
        }
        if isOver, line.isEmpty { return nil }
        number += 1
        if isTooLong {
            return .failure(.usage("line \(number) is longer than \(maxBytes) bytes; nothing of it was carried out"))
        }
        guard let text = String(validating: line, as: UTF8.self), !text.contains("\0") else {
            return .failure(.usage("line \(number) is not text (UTF-8); nothing of it was carried out"))
        }
        return .success(text)
    }

    private mutating func nextByte() -> UInt8? {
        while buffer.isEmpty, !isOver {
            var bytes = [UInt8](repeating: 0, count: 65_536)
            let count = read(descriptor, &bytes, bytes.count)
            isOver = count == 0 || count < 0 && errno != EINTR
            buffer = bytes.prefix(max(0, count))
        }
        return buffer.popFirst()
    }
}
