// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import Glibc
import POSIX
import Vocabulary

// Manages the file of the API's unix socket. A process that crashes leaves it behind, and then nobody can listen there.

extension UnixSocket {
    /// Removes the file of an earlier process, but only if it is a socket without a listener.
    func removeStaleFile() throws {
        var status = stat()
        guard lstat(path, &status) == 0 else {
            if errno == ENOENT { return }
            throw failure(errorText())
        }
        guard status.st_mode & S_IFMT == S_IFSOCK else {
            throw failure("there is a file of that name that is no socket; choose another path")
        }
        guard !hasListener() else { throw failure("another process serves it; give each peer a path of its own") }
        if unlink(path) != 0, errno != ENOENT { throw failure("the old socket cannot be removed: \(errorText())") }
    }

    /// Before this, only the owner can connect, because the process's umask denies others the right to write.
    func applyMode() throws {
        guard chmod(path, mode_t(mode)) == 0 else { throw failure("its mode cannot be set: \(errorText())") }
    }

    private func failure(_ problem: String) -> PlainError {
        PlainError("api.unix_socket \(path): \(problem)")
    }

    private func hasListener() -> Bool {
        let descriptor = socket(AF_UNIX, Int32(SOCK_STREAM.rawValue) | Int32(SOCK_NONBLOCK.rawValue), 0)
        guard descriptor >= 0 else { return true }
        defer { _ = close(descriptor) }
        // A full queue means that there is a listener. Only a refusal means that there is none.
        return withUnixAddress(path) { connect(descriptor, $0, $1) == 0 || errno != ECONNREFUSED }
    }
}
