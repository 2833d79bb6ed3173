// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import FoundationEssentials
import Glibc
import POSIX
import ReplicatedState
import Vocabulary

/// The peer's own copy of the shared configuration. The log cannot take its place: the group's timings are needed before
/// the log is opened, and a region without a quorum must remember a revocation that it cannot commit.
struct SharedConfigurationFile: Sendable {
    let path: String

    init(dataDirectory: String) { path = "\(dataDirectory)/shared-configuration" }

    /// Nil if there is none, or if it is damaged. The log and the other peers then supply it again. It blocks.
    func read() -> SharedConfiguration? {
        (try? Data(contentsOf: URL(filePath: path))).flatMap { SharedConfiguration(encoded: Array($0)) }
    }

    /// It blocks.
    func write(_ shared: SharedConfiguration) throws { try AtomicFile(path).write(shared.encoded()) }
}

/// What a peer starts with: its file, and what it knew of the shared configuration when it last ran.
struct StartingConfiguration: Sendable {
    let file: Configuration
    let shared: SharedConfiguration
    /// `file` with the group's settings.
    let running: Configuration

    /// Neither a damaged copy nor settings that do not fit the file keep the peer from starting, because only a running
    /// group can correct them. It blocks.
    init(_ file: Configuration) {
        self.file = file
        shared = SharedConfigurationFile(dataDirectory: file.dataDirectory).read() ?? SharedConfiguration()
        running = file.effective(with: shared.settings)
    }

    var withTopology: Configuration { running.withTopology(of: shared) }

    /// Makes the secret of `RootToken` for a peer that has no private key. The data directory must exist.
    func makeRootSecret() throws(PlainError) {
        guard file.tls == nil, let path = file.rootSecretFile, access(path, F_OK) != 0 else { return }
        do { try AtomicFile(path).write((0..<32).map { _ in .random(in: .min ... .max) }) } catch {
            throw PlainError("cannot write \(path): \(error.cause)")
        }
    }
}
