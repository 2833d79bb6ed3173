// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import CommandKit
import FoundationEssentials
import Glibc
import POSIX

/// The command history, in a file that only its owner can read. Only the latest of equal lines is kept.
struct LineHistory {
    static let maxLines = 1000
    /// A longer line is not kept.
    static let maxLineBytes = 4096
    /// A larger file was not written by a session, and is left alone.
    private static let maxBytes = 8 << 20

    /// Oldest first.
    private(set) var lines: [String] = []
    let path: String?
    /// Why the history file cannot be used, if so.
    private(set) var failure: String?

    struct Failure: Error, CustomStringConvertible {
        let description: String

        init(_ path: String, _ why: String) { description = "lines are not kept: \(path): \(why)" }
        init(_ path: String, number: Int32) { self.init(path, errorText(number)) }
    }

    init(folder: String?) {
        path = folder.map { $0 + "/lines" }
        guard let path else {
            failure = "lines are not kept: there is no folder for them; set XDG_STATE_HOME or HOME"
            return
        }
        do throws(Failure) {
            lines = Self.latest(try Self.read(path))
        } catch {
            failure = "\(error)"
        }
    }

    /// A line is not kept if it begins with a blank, is not a command, or contains a token or a private key.
    static func isKept(_ line: String, isCommand: Bool, secrets: [String]) -> Bool {
        isCommand && line.first?.isWhitespace == false
            && !secrets.contains { $0.count >= 4 && line.contains($0) }
            && line.utf8.count <= maxLineBytes && Scrubber.withoutKeys(line) == line
    }

    /// Adds the line in memory only. `add(_:to:)` writes the file.
    mutating func add(_ line: String) { lines = Self.latest(lines + [line]) }

    /// Other sessions write the file, too, so it is read again under a lock.
    static func add(_ line: String, to path: String) throws(Failure) {
        let lock = open(path + ".lock", O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0o600)
        guard lock >= 0 else { throw Failure(path, number: errno) }
        defer { close(lock) }
        guard lockFile(lock) else { throw Failure(path, "another session holds its lock") }
        let text = latest(try read(path) + [line]).joinedLines
        do {
            // A session that ends waits only briefly for this, so a sync on a slow disk would cost its last lines.
            try AtomicFile(path, isDurable: false).write(Array(TerminalText.rendered(text).utf8))
        } catch {
            throw Failure(path, number: error.cause.number)
        }
    }

    private static func latest(_ lines: [String]) -> [String] {
        lines.reversed().filter { !$0.isEmpty }.uniqued().prefix(maxLines).reversed()
    }

    private static func read(_ path: String) throws(Failure) -> [String] {
        var status = stat()
        guard stat(path, &status) == 0 else {
            if errno == ENOENT { return [] }
            throw Failure(path, number: errno)
        }
        guard status.st_mode & S_IFMT == S_IFREG, status.st_size <= maxBytes else {
            throw Failure(path, "it is not a file of lines")
        }
        guard let bytes = try? Data(contentsOf: URL(filePath: path)) else { throw Failure(path, "it cannot be read") }
        return String(decoding: bytes, as: UTF8.self).split(separator: "\n").map(String.init)
    }
}
