// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// Finds the one snapshot in a tar archive of the ustar, pax or GNU format. It knows the snapshot by its first bytes, so no
/// name in the archive is read or used.
struct TarReader {
    static let blockBytes = 512
    /// Of all else in the archive. It bounds the time that a small compressed file can take.
    static let mostOtherBytes: UInt64 = 1 << 30
    /// A pax header has a file's long name, size, times and extended attributes.
    private static let longestPaxHeader: UInt64 = 1 << 20
    private static let sizeField = 124..<136
    private static let checksumField = 148..<156
    private static let typeField = 156

    private let stream: ByteStream
    private var otherBytes: UInt64 = 0

    init(_ stream: ByteStream) { self.stream = stream }

    /// Reads the stream to its end, where the checksum of its compression is.
    mutating func passSnapshot(to take: (ArraySlice<UInt8>) throws(ChainFileError) -> Void) throws(ChainFileError) {
        var (isFound, sizeByPax) = (false, UInt64?.none)
        while let header = try nextHeader() {
            var size = header.size
            switch Unicode.Scalar(header.type) {
            case "x": sizeByPax = try paxSize(inHeaderOf: size)
            case "S": throw sparse
            case "0", "\0", "7":
                size = sizeByPax.take() ?? size
                let start = try stream.peek(atLeast: Self.blockBytes).prefix(Int(clamping: size))
                guard FileFormat(startingWith: start) == .snapshot else {
                    try skip(size)
                    break
                }
                guard !isFound else { throw needsTar("holds more than one snapshot") }
                isFound = true
                try stream.pass(size, to: take)
            default:
                sizeByPax = nil
                try skip(size)
            }
            try skip((0 &- size) % UInt64(Self.blockBytes))
        }
        while case let count = try stream.peek().count, count > 0 { try skip(UInt64(count)) }
        guard isFound else { throw needsTar("is a tar archive without a binary snapshot of nodeos") }
    }

    /// Nil at the block of zeros that ends an archive.
    private mutating func nextHeader() throws(ChainFileError) -> (type: UInt8, size: UInt64)? {
        let block = try read(UInt64(Self.blockBytes))
        guard block.contains(where: { $0 != 0 }) else { return nil }
        // The checksum is computed with spaces in its own field.
        let sum = block.indices.reduce(0) { $0 + UInt64(Self.checksumField.contains($1) ? 0x20 : block[$1]) }
        guard Self.number(block[Self.checksumField]) == sum, let size = Self.number(block[Self.sizeField]) else {
            throw stream.damaged("tar: a header is invalid")
        }
        return (block[Self.typeField], size)
    }

    /// Octal digits. From 8 GiB on, GNU tar writes 0x80 and a big-endian number.
    private static func number(_ field: ArraySlice<UInt8>) -> UInt64? {
        if field.first == 0x80 {
            let digits = field.dropFirst().drop { $0 == 0 }
            return digits.count > 8 ? nil : digits.reduce(0) { $0 << 8 | UInt64($1) }
        }
        let digits = field.drop { $0 == 0x20 }.prefix { $0 != 0 && $0 != 0x20 }
        return digits.isEmpty ? 0 : UInt64(String(decoding: digits, as: UTF8.self), radix: 8)
    }

    /// The size of the next file, if this header has it. A record is "LENGTH KEY=VALUE\n", and its length counts all of that.
    private mutating func paxSize(inHeaderOf count: UInt64) throws(ChainFileError) -> UInt64? {
        let invalid = stream.damaged("tar: an extended header is invalid")
        guard count <= Self.longestPaxHeader else { throw invalid }
        var (records, size) = (try read(count)[...], UInt64?.none)
        while !records.isEmpty {
            let digits = records.prefix { $0 != 0x20 }
            guard let length = Int(String(decoding: digits, as: UTF8.self)), length > digits.count + 1,
                length <= records.count
            else { throw invalid }
            let (record, key) = (records.prefix(length - 1).dropFirst(digits.count + 1), "size=".utf8)
            records = records.dropFirst(length)
            if record.starts(with: "GNU.sparse.".utf8) { throw sparse }
            guard record.starts(with: key) else { continue }
            size = UInt64(String(decoding: record.dropFirst(key.count), as: UTF8.self))
            if size == nil { throw invalid }
        }
        return size
    }

    private mutating func read(_ count: UInt64) throws(ChainFileError) -> [UInt8] {
        var bytes: [UInt8] = []
        try skip(count) { bytes += $0 }
        return bytes
    }

    private mutating func skip(_ count: UInt64, see: (ArraySlice<UInt8>) -> Void = { _ in }) throws(ChainFileError) {
        guard count <= Self.mostOtherBytes - otherBytes else {
            throw needsTar("holds over \(sizeText(Self.mostOtherBytes)) that are no snapshot")
        }
        otherBytes += count
        try stream.pass(count, to: see)
    }

    private var sparse: ChainFileError { needsTar("holds a sparse file") }

    private func needsTar(_ problem: String) -> ChainFileError {
        ChainFileError("\(stream.name) \(problem); unpack it with tar, and give the snapshot's own file")
    }
}
