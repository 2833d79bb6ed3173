// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Glibc

/// A log that a process writes, read line by line as it grows.
public struct GrowingFile: Sendable {
    /// Longer lines are cut.
    private let maxLineBytes: Int
    /// The most bytes that one call reads.
    private static let maxBytes = 4 << 20

    private let path: String
    private var offset: off_t
    private var rest: [UInt8] = []

    /// By default, reading starts at the current end of the file.
    public init(_ path: String, fromStart: Bool = false, maxLineBytes: Int = 1000) {
        self.maxLineBytes = maxLineBytes
        self.path = path
        var status = stat()
        offset = !fromStart && stat(path, &status) == 0 ? status.st_size : 0
    }

    /// The lines that have been completed since the last call.
    public mutating func takeLines() -> [String] {
        let file = open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return [] }
        defer { close(file) }
        var buffer = [UInt8](repeating: 0, count: max(0, min(lseek(file, 0, SEEK_END) - offset, Self.maxBytes)))
        let count = max(0, pread(file, &buffer, buffer.count, offset))
        offset += off_t(count)
        let parts = (rest + buffer.prefix(count)).split(separator: 10, omittingEmptySubsequences: false)
        rest = Array((parts.last ?? []).prefix(maxLineBytes))
        return parts.dropLast().map { String(decoding: $0.prefix(maxLineBytes), as: UTF8.self) }
    }
}

/// Takes the exclusive lock of a file that others hold only briefly. Gives up after about a second.
public func lockFile(_ descriptor: Int32) -> Bool {
    for _ in 0..<500 {
        if flock(descriptor, LOCK_EX | LOCK_NB) == 0 { return true }
        usleep(2000)
    }
    return false
}
