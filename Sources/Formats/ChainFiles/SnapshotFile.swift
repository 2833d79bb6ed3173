// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Crypto
import Vocabulary

/// What a binary snapshot of Leap or Spring says about itself.
///
/// The file has a magic number, a version, sections and an end marker. A section has its size, its number of rows, a name
/// that ends with a zero, and the rows (`ostream_snapshot_writer` in nodeos's `snapshot.cpp`).
public struct SnapshotFile: Sendable {
    /// nodeos writes about 25.
    private static let mostSections = 1000
    /// The block's id and the chain's id come after at most a schedule of producers.
    private static let searchedBytes = 64 << 10
    private static let longestName = 200

    public let block: BlockID
    public let blockTime: UTCInstant
    public let format: UInt32
    private let globalProperties: [UInt8]

    /// Fails unless all sections are whole. It reads only their beginnings.
    /// - Parameter name: what an error calls the file. By default its path.
    public init(_ file: OpenFile, named name: String? = nil) throws(ChainFileError) {
        guard file.format == .snapshot else { throw file.format.refusal(of: name ?? file.path) }
        let damaged: ChainFileError = ChainFileError("the snapshot \(name ?? file.path) is incomplete or damaged")
        var (sections, offset) = ([String: (start: UInt64, count: Int)](), UInt64(8))
        for count in 0... {
            guard count < Self.mostSections, let size = file.number(at: offset, as: UInt64.self) else { throw damaged }
            if size == .max { break }
            let name = file.bytes(at: offset + 16, count: Self.longestName).prefix { $0 != 0 }
            let head = UInt64(8 + name.count + 1)
            guard size >= head, size <= file.size else { throw damaged }
            sections[String(decoding: name, as: UTF8.self)] = (
                offset + 8 + head, Int(min(size - head, UInt64(Self.searchedBytes)))
            )
            offset += 8 + size
        }
        func rows(_ name: String) -> [UInt8] {
            sections["eosio::chain::\(name)"].map { file.bytes(at: $0.start, count: $0.count) } ?? []
        }
        guard let header = Self.header(in: rows("block_state")),
            let version = sections["eosio::chain::chain_snapshot_header"],
            let format = file.number(at: version.start, as: UInt32.self)
        else { throw damaged }
        (block, blockTime, self.format) = (header.id, header.timestamp.instant, format)
        globalProperties = rows("global_property_object")
    }

    /// Its place in the section differs between the formats.
    public func isOf(chain: Checksum256) -> Bool { globalProperties.firstRange(of: chain.bytes) != nil }

    /// In every format the block's id stands directly before its header, which hashes to that id.
    static func header(in state: [UInt8]) -> BlockHeader? {
        // An id begins with its number. The previous block's id follows the header's time, producer and confirmations.
        let (idBytes, previousOffset) = (32, 32 + 4 + 8 + 2)
        func number(at index: Int) -> UInt32 { state[index..<index + 4].reduce(0) { $0 << 8 | UInt32($1) } }
        for start in 0..<max(0, state.count - previousOffset - idBytes)
        where number(at: start) == number(at: start + previousOffset) &+ 1 {
            guard let header = try? BlockHeader(parsingPrefixOf: state[(start + idBytes)...]),
                header.id.checksum == Checksum256(state[start..<start + idBytes])
            else { continue }
            return header
        }
        return nil
    }
}

/// Writes a snapshot part by part, and computes its checksum.
public struct SnapshotWriter {
    /// A larger backlog of unwritten pages would delay the sync of the peer's log on the same disk.
    private static let syncedBytes: UInt64 = 8 << 20
    /// The disk works on these while the next ones arrive, so that a sync has little left to wait for.
    private static let writtenBytes: UInt64 = 1 << 20

    public private(set) var bytes: UInt64 = 0
    private let file: OpenFile
    private var hash = SHA256()

    public init(to file: OpenFile) { self.file = file }

    /// Continues after the bytes that the file had when it was opened. It reads them for the checksum.
    public init(continuing file: OpenFile, progress: (UInt64) -> Void) throws(ChainFileError) {
        self.file = file
        while bytes < file.size {
            count(try file.part(at: bytes))
            progress(bytes)
        }
    }

    /// Empties the file.
    public mutating func restart() throws(ChainFileError) {
        try file.truncate(to: 0)
        self = SnapshotWriter(to: file)
    }

    private mutating func count(_ part: [UInt8]) {
        part.withUnsafeBytes { hash.update(bufferPointer: $0) }
        bytes += UInt64(part.count)
    }

    public mutating func append(_ part: [UInt8]) throws(ChainFileError) {
        try file.write(part, at: bytes)
        let before = bytes
        count(part)
        let (start, end) = (before - before % Self.writtenBytes, bytes - bytes % Self.writtenBytes)
        if bytes / Self.syncedBytes != before / Self.syncedBytes {
            try file.sync()
        } else if start < end {
            file.beginSync(of: start..<end)
        }
    }

    public mutating func append(contentsOf source: OpenFile, progress: (UInt64) -> Void = { _ in })
        throws(ChainFileError)
    {
        while bytes < source.size {
            try append(source.part(at: bytes))
            progress(bytes)
        }
    }

    /// Returns the SHA-256 of all parts, in hex.
    public func finish() throws(ChainFileError) -> String {
        try file.sync()
        return Hex.encode(Array(hash.finalize()))
    }
}

extension OpenFile {
    /// Never empty.
    fileprivate func part(at offset: UInt64) throws(ChainFileError) -> [UInt8] {
        let part = bytes(at: offset, count: SnapshotsDocument.partBytes)
        guard !part.isEmpty else { throw ChainFileError("cannot read \(path) to its end") }
        return part
    }
}
