// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Glibc
import POSIX

/// The file `timeline` in the data directory: two rings of lines of a fixed length.
///
/// The file gets its full size at once and is then only overwritten, so it takes events while the disk is full. Each line has
/// a checksum, so a power failure costs only the lines that were being written. The lines of the two rings alternate.
struct TimelineFile: Sendable {
    enum Ring: CaseIterable {
        /// What a post-mortem needs most.
        case main
        /// What can happen every few seconds.
        case detail

        /// A multiple of a sector, so that no line shares one with another.
        var lineBytes: Int { self == .main ? 2048 : 1024 }
        /// The rest of the line is for three numbers of up to 20 digits, the version and the separators.
        var maxEventBytes: Int { lineBytes - 72 }
        fileprivate var offset: Int { self == .main ? 0 : Ring.main.lineBytes }
    }

    /// Stored as `CHECKSUM VERSION SEQUENCE NUMBER JSON`, padded with spaces.
    struct Line: Hashable, Sendable {
        var ring: Ring
        /// Orders the lines of both rings.
        var sequence: Int
        /// Counts the lines of its ring from 0, and so gives the place in the file.
        var number: Int
        var event: [UInt8]
    }

    static let name: String = "timeline"
    static let size: Int = TimelineDocument.kept * pairBytes
    private static let pairBytes: Int = Ring.main.lineBytes + Ring.detail.lineBytes
    private static let version: Int = 1
    private static let space: UInt8 = UInt8(ascii: " ")

    let directory: String
    /// Tests make this call hang or fail.
    var sync: @Sendable (Int32) -> Int32 = { fdatasync($0) }

    var path: String { "\(directory)/\(Self.name)" }

    /// The intact lines, oldest first.
    func read() throws(SystemError) -> [Line] {
        let descriptor: Int32 = open(path, O_RDONLY | O_CLOEXEC)
        if descriptor < 0, errno == ENOENT { return [] }
        guard descriptor >= 0 else { throw SystemError(number: errno) }
        defer { close(descriptor) }
        var lines: [Line] = []
        var pair: [UInt8] = Array(repeating: 0, count: Self.pairBytes)
        for offset in stride(from: 0, to: Self.size, by: Self.pairBytes) {
            let count: Int = pread(descriptor, &pair, Self.pairBytes, off_t(offset))
            guard count >= 0 else { throw SystemError(number: errno) }
            for ring in Ring.allCases where ring.offset + ring.lineBytes <= count {
                if let line = Self.decode(pair[ring.offset..<ring.offset + ring.lineBytes], in: ring) {
                    lines.append(line)
                }
            }
        }
        return lines.sorted { $0.sequence < $1.sequence }
    }

    /// Writes and syncs the new lines.
    /// - Parameter all: every kept line. They are written instead if the file is incomplete, because it may have been deleted.
    func write(_ new: [Line], of all: () -> [Line]) throws(SystemError) {
        let descriptor: Int32 = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw SystemError(number: errno) }
        defer { close(descriptor) }
        let length: Int = Int(lseek(descriptor, 0, SEEK_END))
        guard length < Self.size else { return try write(new, to: descriptor) }
        // The part for which there was room still takes events.
        let reservation: Result<Void, SystemError> = Result { () throws(SystemError) in
            try Self.fill(descriptor, from: max(0, length))
        }
        try write(all(), to: descriptor)
        try syncFolder(directory)
        try reservation.get()
    }

    private func write(_ lines: [Line], to descriptor: Int32) throws(SystemError) {
        for line in lines {
            let offset: Int = line.number % TimelineDocument.kept * Self.pairBytes + line.ring.offset
            guard lseek(descriptor, off_t(offset), SEEK_SET) >= 0 else { throw SystemError(number: errno) }
            try writeAll(Self.encode(line), to: descriptor)
        }
        guard sync(descriptor) == 0 else { throw SystemError(number: errno) }
    }

    /// Writes empty lines. After `fallocate`, the first write to each block could still need room for metadata.
    private static func fill(_ descriptor: Int32, from length: Int) throws(SystemError) {
        let pair: [UInt8] = Ring.allCases.flatMap { padded([], in: $0) }
        try writeAll(Array(pair.dropFirst(length % pairBytes)), to: descriptor)
        for _ in length / pairBytes + 1..<TimelineDocument.kept { try writeAll(pair, to: descriptor) }
    }

    // MARK: - One line

    private static func encode(_ line: Line) -> [UInt8] {
        let content: [UInt8] = Array("\(version) \(line.sequence) \(line.number) ".utf8) + line.event
        return padded(Array("\(checksum(content[...])) ".utf8) + content, in: line.ring)
    }

    private static func padded(_ bytes: [UInt8], in ring: Ring) -> [UInt8] {
        let text: ArraySlice<UInt8> = bytes.prefix(ring.lineBytes - 1)
        return Array(text) + Array(repeating: space, count: ring.lineBytes - 1 - text.count) + [UInt8(ascii: "\n")]
    }

    private static func decode(_ bytes: ArraySlice<UInt8>, in ring: Ring) -> Line? {
        guard bytes.first != space, let end = bytes.lastIndex(of: UInt8(ascii: "}")) else { return nil }
        let fields: [ArraySlice<UInt8>] = bytes[...end].split(separator: space, maxSplits: 4)
        let numbers: [UInt64] = fields.prefix(4).compactMap { UInt64(String(decoding: $0, as: UTF8.self)) }
        guard fields.count == 5, numbers.count == 4, numbers[0] == checksum(bytes[fields[1].startIndex...end]),
            numbers[1] == version, max(numbers[2], numbers[3]) < Int.max / 2
        else { return nil }
        return Line(ring: ring, sequence: Int(numbers[2]), number: Int(numbers[3]), event: Array(fields[4]))
    }

    /// FNV-1a.
    private static func checksum(_ bytes: ArraySlice<UInt8>) -> UInt64 {
        bytes.reduce(14_695_981_039_346_656_037) { ($0 ^ UInt64($1)) &* 1_099_511_628_211 }
    }
}
