// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import ChainFiles
import Glibc
import Keys
import POSIX
import Vocabulary

/// The numbered backups that `install` makes of nodeos's `config.ini`, like `config.ini.~1~`.
enum ConfigBackups {
    static func all(of file: String) -> [String] {
        let folder: String = (InputFile(name: file, text: "").path ?? file).parentFolder
        return fileNames(in: folder).filter { $0.wholeMatch(of: /(.*)\.~\d+~/)?.1 == file.lastPathPart[...] }.sorted()
            .map { "\(folder)/\($0)" }
    }

    /// Leaves those that have a key or the gate's secret to their owner. Version 0.6.0 has left them their mode. The backup
    /// of a symbolic link leads to the old file, and its content shows that it is no other file of the system.
    static func restrict(of file: String) {
        for path in all(of: file) {
            let descriptor: Int32 = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC)
            guard descriptor >= 0 else { continue }
            defer { close(descriptor) }
            var status: stat = stat()
            guard fstat(descriptor, &status) == 0, status.st_mode & S_IFMT == S_IFREG, status.st_mode & 0o077 != 0,
                let text = try? InputFile(reading: "/proc/self/fd/\(descriptor)").text,
                ["=KEY:", "private-key", "\(SigningSecret.route)/"].contains(where: text.contains)
            else { continue }
            fchmod(descriptor, status.st_mode & 0o600)
        }
    }
}
