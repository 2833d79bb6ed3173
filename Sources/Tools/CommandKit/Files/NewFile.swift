// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import Configuration
import Glibc
import POSIX

/// Writes a new file, completely or not at all, that only its owner can read. It never replaces a file.
///
/// The file is written under a temporary name in the same folder, which is removed after a failure or ^C.
public enum NewFile {
    /// Fails if the file exists now. `write` fails if it exists later.
    public static func check(_ path: String) throws(CommandError) {
        var status = stat()
        if lstat(path, &status) == 0 { throw .exists(path) }
        guard errno == ENOENT else { throw .cannotWrite(path, number: errno) }
    }

    /// - Parameter model: has the owner and the mode that the file gets instead.
    public static func write(_ path: String, _ bytes: [UInt8], like model: stat? = nil) throws(CommandError) {
        try create(path) { descriptor throws(SystemError) in
            if let model {
                // Only root can give a file away, and any other user writes one of their own.
                _ = fchown(descriptor, model.st_uid, model.st_gid)
                guard fchmod(descriptor, model.st_mode & 0o777) == 0 else { throw SystemError(number: errno) }
            }
            try writeAll(bytes, to: descriptor)
        }
    }

    /// Like `write`, but takes the place of an existing file, in one step.
    package static func replace(_ path: String, _ bytes: [UInt8], like model: stat? = nil) throws(CommandError) {
        let new = "\(path).new"
        unlink(new)
        try write(new, bytes, like: model)
        do {
            try AtomicFile(path, temporary: new).publish()
        } catch {
            throw .cannotWrite(path, number: error.cause.number)
        }
    }

    /// - Parameter body: writes to the descriptor.
    static func create(_ path: String, _ body: (Int32) throws(SystemError) -> Void) throws(CommandError) {
        let temporary = ".prodha-\(String(UInt64.random(in: 0 ... .max), radix: 36)).part".opened(in: path.parentFolder)
        TemporaryFile.begin(temporary)
        defer { TemporaryFile.end() }
        do {
            try AtomicFile(path, temporary: temporary, replaces: false).write(with: body)
        } catch {
            let number = error.cause.number
            throw error.step == .publish && number == EEXIST ? .exists(path) : .cannotWrite(path, number: number)
        }
    }
}

extension CommandError {
    package static func cannotWrite(_ path: String, number: Int32) -> Self {
        .cannotWrite(
            "cannot write \(path): \(errorText(number))"
                + (number == EACCES && getuid() != 0 ? "; \(DeniedRead.remedy)" : ""))
    }

    package static func outputFailed(_ error: SystemError) -> Self {
        Self(.failed, cause: .outputFailed, "cannot write the result to standard output: \(error)")
    }

    fileprivate static func exists(_ path: String) -> Self {
        .cannotWrite("cannot write \(path): it already exists; choose another name with --file")
    }
}

/// Removes the temporary file when a signal ends the process.
private enum TemporaryFile {
    nonisolated(unsafe) private static var path: UnsafeMutablePointer<CChar>?
    nonisolated(unsafe) private static var handled: [Int32] = []

    static func begin(_ file: String) {
        path = strdup(file)
        for number in [SIGINT, SIGTERM, SIGHUP, SIGQUIT] {
            // Keep an existing disposition, such as nohup's.
            if let other = signal(number, removeAndEnd) { signal(number, other) } else { handled.append(number) }
        }
        // Make a file size limit fail the write instead of killing the process.
        signal(SIGXFSZ, SIG_IGN)
    }

    static func end() {
        for number in handled { signal(number, SIG_DFL) }
        handled = []
        let file = path
        path = nil
        free(file)
    }

    private static let removeAndEnd: @convention(c) (Int32) -> Void = { number in
        if let path = TemporaryFile.path { unlink(path) }
        signal(number, SIG_DFL)
        raise(number)
    }
}
