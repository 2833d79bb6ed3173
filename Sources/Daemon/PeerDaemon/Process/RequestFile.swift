// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Glibc
import POSIX

/// Asks root for something that a systemd path unit waits for.
/// In place, because the file is a signal: the path unit acts when it is closed, and nobody needs it after a crash.
func writeRequest(_ text: String, to path: String) throws(SystemError) {
    let descriptor = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o640)
    guard descriptor >= 0 else { throw SystemError(number: errno) }
    defer { close(descriptor) }
    guard write(descriptor, text, text.utf8.count) == text.utf8.count else {
        throw SystemError(number: errno)
    }
}
