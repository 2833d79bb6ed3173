// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Glibc
import Keys
import POSIX

/// The reason why a configuration file, or a file that it refers to, cannot be read.
struct FileProblem: Error, Hashable {
    var reason = errorText()

    /// Nil unless the permission is missing. A peer gets this text, too.
    static func remedy(forDenied file: String) -> String? {
        DeniedRead(file).map { _ in "\(DeniedRead.remedy), or correct the file's permissions" }
    }

    func diagnostic(for file: String) -> Diagnostic {
        Diagnostic(
            file: file, error: "cannot read this file: \(reason)",
            suggestion: Self.remedy(forDenied: file) ?? "check the path and its permissions")
    }
}

enum FileAccess {
    static func isExecutable(_ path: String) -> Bool { access(path, X_OK) == 0 }

    /// False also if this user may not look.
    static func isMissing(_ path: String) -> Bool { access(path, F_OK) != 0 && errno == ENOENT }

    /// Whether every account can read the file, which takes passing all folders above it.
    static func isOpenToAll(_ path: String) -> Bool {
        func permits(_ bit: mode_t, _ path: String) -> Bool {
            var status: stat = stat()
            return stat(path, &status) == 0 && status.st_mode & bit != 0
        }
        guard permits(S_IROTH, path), let resolved = realpath(path, nil) else { return false }
        defer { free(resolved) }
        let names: [Substring] = String(cString: resolved).split(separator: "/")
        return names.indices.allSatisfy { permits(S_IXOTH, "/" + names[..<$0].joined(separator: "/")) }
    }

    /// Reads at most one byte more than the size limit, so that the caller can detect a file that is too large.
    static func read(_ path: String) throws(FileProblem) -> [UInt8] {
        guard let file = fopen(path, "re") else { throw FileProblem() }
        defer { fclose(file) }
        // The checks read the files again and again, so a buffer of the limit's size would stay in a peer's memory.
        var (bytes, piece) = ([UInt8](), [UInt8](repeating: 0, count: 16 << 10))
        while bytes.count <= DocumentReader.maximumBytes, feof(file) == 0, ferror(file) == 0 {
            let count = fread(&piece, 1, min(piece.count, DocumentReader.maximumBytes + 1 - bytes.count), file)
            bytes += piece.prefix(count)
        }
        guard ferror(file) == 0 else { throw FileProblem() }
        return bytes
    }

    /// The status of a regular file that this process can read.
    static func status(_ path: String) throws(FileProblem) -> stat {
        var status = stat()
        guard stat(path, &status) == 0 else { throw FileProblem() }
        guard status.st_mode & S_IFMT == S_IFREG else { throw FileProblem(reason: "not a regular file") }
        guard access(path, R_OK) == 0 else { throw FileProblem() }
        return status
    }
}

/// How strict the permissions of a file must be.
enum FilePrivacy {
    case notNeeded
    /// Not everyone on the machine may be able to read it.
    case notForAll
    /// Mode 0600 or stricter.
    case required
    /// The same, but root may lend it to a group, whose members then use it, too.
    case ofGroup
}

extension Findings {
    /// Checks that `file`, the value of `key`, can be read.
    func checkFile(_ file: String, of key: String, _ privacy: FilePrivacy = .notNeeded) {
        guard checksFiles else { return }
        do {
            let status = try FileAccess.status(file)
            let mode = "0" + String(status.st_mode & 0o7777, radix: 8)
            let isPrivate = PrivateFile.isPrivate(
                mode: status.st_mode, owner: status.st_uid, reader: geteuid(), isOfGroup: privacy == .ofGroup)
            if [.required, .ofGroup].contains(privacy), !isPrivate {
                error(
                    key, "\(file.quoted) has mode \(mode), wanted 0600 or stricter", file.adviceToMakePrivate)
            } else if status.st_size == 0 {
                error(key, "the file \(file.quoted) is empty", "check the path")
            } else if privacy == .notForAll, FileAccess.isOpenToAll(file) {
                errorUnlessTaurus(
                    key, "the private key \(file.quoted) has mode \(mode), open to everyone on this machine",
                    file.adviceToMakePrivate)
            }
        } catch {
            let shown = privacy == .notNeeded ? file : Scrubber.quotable(pathOfSecret: file)
            if shown == Scrubber.mark || Scrubber.isPrivateKey(file) {
                return self.error(
                    key, "cannot read this file: \(error.reason); the value is not shown, because it may be a secret",
                    "write the path of a file that holds the secret, not the secret itself")
            }
            self.error(
                key, "cannot read \(file.quoted): \(error.reason)",
                FileProblem.remedy(forDenied: file)
                    ?? (file.hasPrefix("/") ? "check the path" : "a relative path counts from the working directory"))
        }
    }
}
