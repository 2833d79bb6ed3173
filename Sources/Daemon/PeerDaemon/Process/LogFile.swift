// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import FoundationEssentials
import Glibc
import POSIX

/// The file to which standard error is redirected, for programs that rotate logs and send SIGUSR1.
struct LogFile {
    /// Nil for a terminal, a pipe or journald.
    private let path: String?

    init() {
        var status = stat()
        let isFile = fstat(STDERR_FILENO, &status) == 0 && status.st_mode & S_IFMT == S_IFREG
        path = isFile ? try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/fd/2") : nil
    }

    /// Opens the file again under the same name, and returns a message for the log.
    func reopen() -> String {
        guard let path else { return "the log is no file that could be opened again" }
        let new = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0o640)
        guard new >= 0 else { return "\(path) cannot be opened again: \(errorText())" }
        defer { close(new) }
        guard dup2(new, STDERR_FILENO) >= 0 else { return "\(path) cannot be used: \(errorText())" }
        return "the log was opened again"
    }
}
