// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import FoundationEssentials
import Glibc
import POSIX
import Transactions
import Vocabulary

/// The records of losses in the folder `losses` of the data directory. All calls block.
///
/// | file | content |
/// |---|---|
/// | `NAME.json` | the `LossRecord`; it is written after the blocks, and replaced atomically |
/// | `NAME.blocks` | its packed blocks, in the record's order |
/// | `discarded` | the name of a record that must not be made again |
struct LossFiles: Sendable {
    /// Blocks are not copied unless this many bytes stay free for the log.
    static let reserve = 64 << 20
    private static let discarded = "discarded"
    private static let recordSuffix = ".json"

    private let parent: String
    var folder: String { parent + "/losses" }

    init(dataDirectory: String) { parent = dataDirectory }

    // MARK: - Reading

    /// The names of the stored records.
    func names() throws -> [String] {
        guard access(folder, R_OK) == 0 else {
            try require(errno == ENOENT, "read", "")
            return []
        }
        return try FileManager.default.contentsOfDirectory(atPath: folder).filter { $0.hasSuffix(Self.recordSuffix) }
            .map { String($0.dropLast(Self.recordSuffix.count)) }
    }

    func record(_ name: String) throws -> LossRecord {
        let file = name + Self.recordSuffix
        let json = try read(file)
        guard let record = try? LossRecord(json: json), record.schemaVersion == .current else {
            throw PlainError("\(path(file)) is damaged, or from a later version; move it and \(name).blocks away")
        }
        return record
    }

    /// The name that `discard` was last told to remember.
    var discardedName: String? { (try? read(Self.discarded)).map { String(decoding: $0, as: UTF8.self) } }

    func block(of name: String, at range: Range<Int>) throws -> [UInt8] { try read(name + ".blocks", range) }

    /// Returns fewer bytes if the file ends within the range.
    private func read(_ file: String, _ range: Range<Int>? = nil) throws -> [UInt8] {
        try withFile(file, O_RDONLY, to: "read") { descriptor in
            let range = range ?? 0..<max(0, lseek(descriptor, 0, SEEK_END))
            var bytes = [UInt8](repeating: 0, count: range.count)
            let count = pread(descriptor, &bytes, bytes.count, range.lowerBound)
            try require(count >= 0, "read", file)
            return Array(bytes.prefix(count))
        }
    }

    // MARK: - Writing

    /// Fails unless the disk has room for so many bytes of blocks.
    func prepare(forBytes count: Int) throws {
        try makeFolder()
        var disk = statvfs()
        try require(statvfs(folder, &disk) == 0, "write", "")
        guard disk.f_bavail * disk.f_frsize >= count + Self.reserve else {
            throw PlainError("\(folder) needs \((count + Self.reserve) >> 20) MiB of free space; make room on the disk")
        }
    }

    /// `save` makes the block durable.
    func write(block: [UInt8], of name: String, at offset: Int) throws {
        let file = name + ".blocks"
        try withFile(file, O_WRONLY | O_CREAT) { try write(block, to: $0, at: offset, file) }
    }

    /// Also frees the room of the blocks that have left the record.
    func save(_ record: LossRecord, as name: String) throws {
        let file = name + ".blocks"
        try withFile(file, O_WRONLY | O_CREAT) { descriptor in
            try require(fsync(descriptor) == 0, "write", file)
            try replace(name + Self.recordSuffix, with: record.json())
            let size = min(record.blocks.reduce(0) { $0 + $1.size }, lseek(descriptor, 0, SEEK_END))
            try require(ftruncate(descriptor, size) == 0, "write", file)
        }
    }

    /// Deletes first, so that it works on a full disk.
    func discard(_ name: String, remembering: Bool) throws {
        try makeFolder()
        for file in [name + Self.recordSuffix, name + ".blocks"] {
            try require(unlink(path(file)) == 0 || errno == ENOENT, "delete", file)
        }
        if remembering { try replace(Self.discarded, with: Array(name.utf8)) } else { try sync(".") }
    }

    private func makeFolder() throws {
        guard mkdir(folder, 0o750) == 0 else { return try require(errno == EEXIST, "create", "") }
        try sync("..")
    }

    private func replace(_ file: String, with bytes: [UInt8]) throws {
        let draft = "draft"
        do {
            try AtomicFile(path(file), temporary: path(draft)).write(bytes)
        } catch {
            throw failure("write", error.step == .create ? draft : error.step == .syncFolder ? "." : file, error.cause)
        }
    }

    private func write(_ bytes: [UInt8], to descriptor: CInt, at offset: Int, _ file: String) throws {
        var done = 0
        while done < bytes.count {
            let count = bytes[done...].withUnsafeBytes { pwrite(descriptor, $0.baseAddress, $0.count, offset + done) }
            try require(count > 0, "write", file)
            done += count
        }
    }

    private func sync(_ directory: String) throws {
        do { try syncFolder(path(directory)) } catch { throw failure("write", directory, error) }
    }

    private func withFile<Value>(
        _ file: String, _ flags: CInt, to verb: String = "write", _ body: (CInt) throws -> Value
    ) throws -> Value {
        let descriptor = open(path(file), flags | O_CLOEXEC, 0o600)
        try require(descriptor >= 0, verb, file)
        defer { close(descriptor) }
        return try body(descriptor)
    }

    private func path(_ file: String) -> String { "\(folder)/\(file)" }

    private func require(_ hasSucceeded: Bool, _ verb: String, _ file: String) throws {
        guard hasSucceeded else { throw failure(verb, file, SystemError(number: errno)) }
    }

    private func failure(_ verb: String, _ file: String, _ cause: SystemError) -> PlainError {
        PlainError("cannot \(verb) \(path(file)): \(cause); check the disk and the directory's permissions")
    }
}
