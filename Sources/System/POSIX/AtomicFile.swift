// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Glibc

/// Writes a file completely or not at all, even if the machine loses power.
///
/// The content is written and synced under a temporary name. Then the file gets its name, and its folder is synced,
/// because the folder holds that name. No temporary file stays after a failure.
public struct AtomicFile {
    public struct Failure: Error {
        /// After a failure of any step but the last, the former file is unchanged.
        public enum Step: Sendable { case create, write, publish, syncFolder }

        public let step: Step
        public let cause: SystemError
    }

    private let path: String
    private let temporary: String
    private let mode: mode_t
    private let replaces: Bool
    /// Tests observe this call, and make it fail.
    var sync: (Int32) -> Int32

    /// - Parameters:
    ///   - temporary: a path on the same file system that no other writer uses now. What a crash has left there is
    ///     deleted. The default is `PATH.new`.
    ///   - mode: the umask applies to it.
    ///   - replaces: if false, an existing file stays, and `publish` fails with `EEXIST`.
    ///   - isDurable: if false, nothing waits for the disk, and a loss of power may leave the file empty.
    public init(
        _ path: String, temporary: String? = nil, mode: mode_t = 0o600, replaces: Bool = true, isDurable: Bool = true
    ) {
        sync = { isDurable ? fsync($0) : 0 }
        (self.path, self.temporary, self.mode, self.replaces) = (path, temporary ?? path + ".new", mode, replaces)
    }

    public func write(_ bytes: [UInt8]) throws(Failure) {
        try write { descriptor throws(SystemError) in try writeAll(bytes, to: descriptor) }
    }

    /// - Parameter body: writes to the descriptor, and may change the file's owner and mode.
    public func write(with body: (Int32) throws(SystemError) -> Void) throws(Failure) {
        unlink(temporary)
        let descriptor = open(temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode)
        guard descriptor >= 0 else { throw Failure(step: .create, cause: SystemError(number: errno)) }
        var failure: SystemError?
        do throws(SystemError) {
            try body(descriptor)
            try require(sync(descriptor))
        } catch {
            failure = error
        }
        // Some file systems report a full disk only here.
        if close(descriptor) != 0, failure == nil { failure = SystemError(number: errno) }
        if let failure {
            unlink(temporary)
            throw Failure(step: .write, cause: failure)
        }
        try publish()
    }

    /// The last step of `write`, for a temporary file that the caller has written and synced.
    public func publish() throws(Failure) {
        do throws(SystemError) {
            try replaces ? require(rename(temporary, path)) : renameWithoutReplacing()
        } catch {
            unlink(temporary)
            throw Failure(step: .publish, cause: error)
        }
        do throws(SystemError) {
            try syncFolder(folder, with: sync)
        } catch {
            // A user may write to a folder that they cannot open, and some file systems cannot sync one.
            guard [EACCES, EINVAL].contains(error.number) else { throw Failure(step: .syncFolder, cause: error) }
        }
    }

    private var folder: String {
        let parent = path.reversed().drop { $0 == "/" }.drop { $0 != "/" }
        return parent.isEmpty ? "." : String(parent.reversed())
    }

    /// A hard link does not replace a file, as `rename` would.
    private func renameWithoutReplacing() throws(SystemError) {
        if link(temporary, path) == 0 {
            unlink(temporary)
            return
        }
        let number = errno
        // The file system has no hard links.
        guard [EPERM, EOPNOTSUPP, ENOSYS, EMLINK].contains(number) else { throw SystemError(number: number) }
        var status = stat()
        if lstat(path, &status) == 0 { throw SystemError(number: EEXIST) }
        guard errno == ENOENT else { throw SystemError(number: errno) }
        try require(rename(temporary, path))
    }
}

/// Makes the names in a folder durable.
public func syncFolder(_ path: String) throws(SystemError) { try syncFolder(path, with: fsync) }

private func syncFolder(_ path: String, with sync: (Int32) -> Int32) throws(SystemError) {
    let descriptor = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
    guard descriptor >= 0 else { throw SystemError(number: errno) }
    defer { close(descriptor) }
    try require(sync(descriptor))
}

/// Continues after a short write. The descriptor must be a blocking one.
public func writeAll(_ bytes: [UInt8], to descriptor: Int32) throws(SystemError) {
    var rest = bytes[...]
    while !rest.isEmpty {
        let (count, number) = rest.withUnsafeBytes { (write(descriptor, $0.baseAddress, $0.count), errno) }
        guard count > 0 || number == EINTR else { throw SystemError(number: number) }
        rest = rest.dropFirst(max(0, count))
    }
}

private func require(_ result: Int32) throws(SystemError) {
    guard result == 0 else { throw SystemError(number: errno) }
}
