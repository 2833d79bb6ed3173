// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Glibc
import POSIX
import Vocabulary

/// A file with a secret: a regular file that only its owner may read or write.
public enum PrivateFile {
    public enum Problem: Error, Hashable, Sendable {
        /// The reason is the operating system's.
        case unreadable(reason: String)
        case notAFile
        /// Other users may access the file, or it is executable.
        case tooOpen(mode: UInt32)
        /// The most bytes that are accepted.
        case tooLong(limit: Int)

        static func fromErrno() -> Problem {
            .unreadable(reason: errorText())
        }

        /// What is wrong with the file at `path`.
        public func description(of path: String) -> String {
            switch self {
            case .unreadable(let reason): reason
            case .notAFile: "it is not a regular file"
            case .tooOpen(let mode):
                "it has mode 0\(String(mode, radix: 8)), wanted 0600 or stricter; run: " + shell("chmod 600 \(path)")
            case .tooLong(let limit): "it has more than \(limit) bytes"
            }
        }
    }

    /// The only bits that may be set: reading and writing by the owner.
    private static let allowedMode: mode_t = 0o600

    /// Calls `body` with the content of the file, which is wiped afterwards.
    /// - Parameter longest: longest file in bytes.
    public static func withContents<Value>(
        of path: String, longest: Int, isOfGroup: Bool = false, _ body: (UnsafeRawBufferPointer) -> Value
    ) throws(Problem) -> Value {
        // Without O_NONBLOCK, opening a pipe would wait for a writer.
        let descriptor = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
        guard descriptor >= 0 else { throw .fromErrno() }
        defer { _ = close(descriptor) }
        try check(descriptor, isOfGroup: isOfGroup)
        return try withWipedMemory(byteCount: longest + 1) { memory throws(Problem) in
            let count = try fill(memory, from: descriptor)
            guard count <= longest else { throw .tooLong(limit: longest) }
            // Editors on Windows begin a file with a byte order mark.
            let start = memory[..<count].starts(with: [0xEF, 0xBB, 0xBF]) ? 3 : 0
            return body(UnsafeRawBufferPointer(rebasing: memory[start..<count]))
        }
    }

    /// Checks the opened file, because its name may refer to another one a moment later.
    private static func check(_ descriptor: Int32, isOfGroup: Bool) throws(Problem) {
        var status = stat()
        guard fstat(descriptor, &status) == 0 else { throw .fromErrno() }
        guard status.st_mode & S_IFMT == S_IFREG else { throw .notAFile }
        guard isPrivate(mode: status.st_mode, owner: status.st_uid, reader: geteuid(), isOfGroup: isOfGroup) else {
            throw .tooOpen(mode: UInt32(status.st_mode & 0o7777))
        }
    }

    /// root may lend a file to another user: by its group, as Kubernetes does with secrets, or by an access control
    /// list, as systemd does with credentials. The mode shows both as rights of the group.
    /// - Parameter isOfGroup: the secret is meant for that group, so it may be lent even if root reads it.
    public static func isPrivate(mode: mode_t, owner: uid_t, reader: uid_t, isOfGroup: Bool = false) -> Bool {
        let isLent = owner == 0 && (reader != 0 || isOfGroup)
        return mode & 0o7777 & ~(isLent ? allowedMode | 0o040 : allowedMode) == 0
    }

    /// Reads until the end of the file, or until `memory` is full.
    private static func fill(
        _ memory: UnsafeMutableRawBufferPointer, from descriptor: Int32
    ) throws(Problem) -> Int {
        var filled = 0
        while filled < memory.count {
            let rest = UnsafeMutableRawBufferPointer(rebasing: memory[filled...])
            let count = Glibc.read(descriptor, rest.baseAddress, rest.count)
            if count < 0 {
                if errno == EINTR { continue }
                throw .fromErrno()
            }
            if count == 0 { break }
            filled += count
        }
        return filled
    }
}
