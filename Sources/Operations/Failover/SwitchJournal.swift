// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import API
import FoundationEssentials
import POSIX

/// The file to which a detached `prodha failover` writes its progress, so that a console can follow it or read it
/// later. Each line is a JSON object, and the last one has the outcome.
public enum SwitchJournal {
    /// The number of journals that are kept.
    public static let maxJournals = 50
    /// No line of a journal reaches this size.
    static let maxLineBytes = 256 << 10

    /// A line has either `says` or the other three members.
    public struct Line: Document {
        /// A progress message.
        public var says: String?
        /// The outcome as one line of JSON.
        public var ended: String?
        /// The outcome as text.
        public var words: String?
        public var exitCode: Int32?
    }

    /// Writes a journal. It holds a lock on the file, by which readers know that the switch is running.
    public final class Writer: Sendable {
        private let descriptor: Int32

        public init(_ path: String) throws(CommandError) { descriptor = try Self.lockedFile(path) }

        private static func lockedFile(_ path: String) throws(CommandError) -> Int32 {
            let descriptor = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0o600)
            guard descriptor >= 0 else { throw .cannotWrite(path, number: errno) }
            // A reader holds the lock briefly in `isAlive`.
            if lockFile(descriptor) { return descriptor }
            close(descriptor)
            throw .cannotWrite("\(path) is another switch's")
        }

        deinit { close(descriptor) }

        public func progress(_ text: String) { write(["says": text]) }

        public func ended(_ outcome: FailoverOutcome) {
            let document = outcome.document.json(.oneLine)
            write(["ended": document, "words": outcome.message, "exit_code": outcome.kind.exitCode])
        }

        /// Ignores errors, because a full disk must not stop a switch. The regions' logs record the switch, too.
        private func write(_ line: Tree) {
            try? StandardOutput.write(line.json(.oneLine) + "\n", to: descriptor)
        }
    }

    /// Reads a journal from its start, and follows it as it grows.
    public final class Reader {
        private let descriptor: Int32
        private var file: GrowingFile

        public init(_ path: String) throws(CommandError) {
            let descriptor = open(path, O_RDONLY | O_CLOEXEC)
            guard descriptor >= 0 else {
                let reason = errorText()
                throw CommandError("cannot read \(path): \(reason)", name: "no_record", exitCode: 1)
            }
            self.descriptor = descriptor
            file = GrowingFile(path, fromStart: true, maxLineBytes: SwitchJournal.maxLineBytes)
        }

        deinit { close(descriptor) }

        /// Whether the writer is running. Check this before calling `next`, so that its last lines are not missed.
        public var isAlive: Bool {
            guard flock(descriptor, LOCK_SH | LOCK_NB) == 0 else { return true }
            flock(descriptor, LOCK_UN)
            return false
        }

        /// Returns the lines that were added since the last call.
        public func next() -> [Line] { file.takeLines().compactMap { try? Line(json: $0) } }
    }

    /// Lists the journals in a folder, newest first, and deletes those beyond `maxJournals`.
    public static func all(in folder: String) -> [String] {
        let names = (try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []
        let records = names.filter { $0.hasSuffix(".jsonl") }.sorted(by: >)
        for name in records.dropFirst(maxJournals) { unlink("\(folder)/\(name)") }
        return records.prefix(maxJournals).map { "\(folder)/\($0)" }
    }
}
