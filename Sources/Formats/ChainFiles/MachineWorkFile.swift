// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Glibc
import POSIX
import Vocabulary

/// The latest restarts and restores of one peer's machine. The commands write them as root, and the peer reads them.
///
/// Both files lie beside the peer's configuration, where the peer cannot write:
/// - `work-REGION-ID.json` has the records. It is synced at the beginning and at the end of each run.
/// - `work-REGION-ID.progress` has one line, which is never synced. The running command holds its lock, so the lock ends
///   with the command, however that ends.
public struct MachineWorkFile: Sendable {
    private struct Content: Document {
        var schemaVersion: SchemaVersion = .current
        var work: [MachineWork]
    }

    /// How many records are kept. The peer may be down during several runs.
    public static let capacity: Int = 16
    private static let longestFile: Int = 128 << 10
    /// Whatever root's umask is, the peer must read them. Their folder keeps other users out.
    private static let mode: mode_t = 0o644

    public let path: String
    private let progressPath: String

    /// - Parameter configurationFile: the peer's.
    public init(beside configurationFile: String, region: String, peer: Int) {
        let stem: String = "\(configurationFile.parentFolder)/work-\(region)-\(peer)"
        (path, progressPath) = ("\(stem).json", "\(stem).progress")
    }

    /// The oldest first. Only the last one can be `running`, and then has its progress. Empty if the file cannot be read.
    public func read() -> [MachineWork] {
        // The lock is taken before a record is written, and released after its end is. So a command that was not seen at
        // either end of this reading has really ended.
        let wasLocked: Bool = isLocked(progressPath)
        var records: [MachineWork] = stored
        guard let last = records.indices.last, records[last].state == .running else { return records }
        if wasLocked || isLocked(progressPath) {
            records[last].progress = progress
        } else if stored == records {
            records[last].state = .interrupted
        }
        return records
    }

    private var stored: [MachineWork] {
        (try? Content(json: OpenFile(reading: path).bytes(at: 0, count: Self.longestFile)))?.work ?? []
    }

    private var progress: String? {
        let bytes: [UInt8] = (try? OpenFile(reading: progressPath))?.bytes(at: 0, count: Recording.lineBytes) ?? []
        let line: ArraySlice<UInt8> = bytes.prefix { $0 != UInt8(ascii: "\n") }
        return line.isEmpty
            ? nil : printable(String(decoding: line, as: UTF8.self), limit: MachineWork.longestProgress)
    }

    /// Records the beginning of a run. It counts as running for as long as the result exists.
    public func begin(_ work: MachineWork) throws(ChainFileError) -> Recording {
        let line: OpenFile = try OpenFile(progressPath, flags: O_RDWR | O_CREAT | O_NOFOLLOW)
        fchmod(line.descriptor, Self.mode)
        guard lockFile(line.descriptor) else { throw .cannot("lock", progressPath) }
        let earlier: [MachineWork] = stored.suffix(Self.capacity - 1).map { record in
            var record: MachineWork = record
            if record.state == .running { record.state = .interrupted }
            return record
        }
        let recording: Recording = Recording(file: self, line: line, earlier: earlier, work: work)
        recording.show("")
        try write(earlier + [work])
        return recording
    }

    private func write(_ records: [MachineWork]) throws(ChainFileError) {
        do {
            try AtomicFile(path).write { descriptor throws(SystemError) in
                fchmod(descriptor, Self.mode)
                try writeAll(Content(work: records).json(), to: descriptor)
            }
        } catch {
            throw ChainFileError("cannot write \(path): \(error.cause)")
        }
    }

    public struct Recording: Sendable {
        /// Each line is padded to this size, so that one write replaces it, and needs no new room on a full disk.
        fileprivate static let lineBytes: Int = 256

        fileprivate let file: MachineWorkFile
        fileprivate let line: OpenFile
        fileprivate let earlier: [MachineWork]
        fileprivate let work: MachineWork

        public func show(_ progress: String) {
            let text: [UInt8] = Array(printable(progress, limit: MachineWork.longestProgress).utf8)
            let padded: [UInt8] = text + [UInt8](repeating: UInt8(ascii: "\n"), count: Self.lineBytes)
            try? line.write(Array(padded.prefix(Self.lineBytes)), at: 0)
        }

        public func end(as state: MachineWork.State, _ message: String, at time: UTCInstant) throws(ChainFileError) {
            var ended: MachineWork = work
            (ended.state, ended.endedAt) = (state, time)
            ended.message = printable(message, limit: MachineWork.longestMessage)
            try file.write(earlier + [ended])
        }
    }
}

/// Whether a process holds the exclusive lock of this file.
func isLocked(_ path: String) -> Bool {
    guard let file = try? OpenFile(reading: path) else { return false }
    return withExtendedLifetime(file) { flock(file.descriptor, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK }
}
