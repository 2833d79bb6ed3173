// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import FoundationEssentials
import Glibc
import Operations
import POSIX

/// The last switch that a console of this user has begun, for `attach`. Its file has a line of JSON for the beginning and one for
/// the outcome. The session holds a lock on it in between.
enum LastSwitch: Equatable {
    case running
    /// Its session has ended first. The id is nil if the regions' histories cannot tell the outcome.
    case abandoned(id: String?)
    case ended(Outcome)

    struct Outcome: Codable, Hashable, Sendable {
        /// What `failover -o json` prints, as one line.
        var document: String
        var message: String
        var exitCode: Int32

        init(_ outcome: FailoverReport) {
            document = outcome.document.json(.oneLine)
            (message, exitCode) = (outcome.message, outcome.kind.exitCode)
        }
    }

    private struct Line: Codable {
        var id: String?
        var outcome: Outcome?
    }

    /// Ignores errors, because a full disk must not stop a switch. The regions' logs record the switch, too.
    final class Writer: Sendable {
        private let descriptor: Int32

        init?(folder: String, id: String?) {
            // Another session may still write to the old file.
            unlink(LastSwitch.path(in: folder))
            let descriptor = open(LastSwitch.path(in: folder), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
            guard descriptor >= 0 else { return nil }
            self.descriptor = descriptor
            _ = lockFile(descriptor)
            append(Line(id: id))
        }

        deinit { close(descriptor) }

        func end(with outcome: FailoverReport) {
            append(Line(outcome: Outcome(outcome)))
            flock(descriptor, LOCK_UN)
        }

        private func append(_ line: Line) {
            guard let json = try? JSONEncoder().encode(line) else { return }
            try? StandardOutput.write(String(decoding: json, as: UTF8.self) + "\n", to: descriptor)
        }
    }

    /// A larger file was not written by a session.
    private static let maxBytes = 1 << 20

    private static func path(in folder: String) -> String { folder + "/last-switch" }

    /// Nil if no switch is recorded.
    init?(folder: String) {
        let descriptor = open(Self.path(in: folder), O_RDONLY | O_NONBLOCK | O_CLOEXEC)
        guard descriptor >= 0 else { return nil }
        defer { close(descriptor) }
        guard flock(descriptor, LOCK_SH | LOCK_NB) == 0 else {
            self = .running
            return
        }
        var bytes = [UInt8](repeating: 0, count: Self.maxBytes)
        let count = read(descriptor, &bytes, Self.maxBytes)
        let last = bytes.prefix(max(count, 0)).split(separator: UInt8(ascii: "\n"))
            .compactMap { try? JSONDecoder().decode(Line.self, from: Data($0)) }.last
        self = last?.outcome.map { .ended($0) } ?? .abandoned(id: last?.id)
    }
}
