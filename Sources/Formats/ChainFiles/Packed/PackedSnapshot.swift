// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// Snapshots as they are published: compressed with zstd or gzip, in a tar archive, or both.
public enum PackedSnapshot {
    /// By the file's content, whatever its name.
    public static func isPacked(_ file: OpenFile) -> Bool { [.zstd, .gzip, .tar].contains(file.format) }

    /// Reads the descriptor to its end. A plain snapshot passes through; only `SnapshotFile` tells whether that was whole.
    /// - Parameters:
    ///   - name: what messages call the input.
    ///   - limit: the most bytes that `writer` may hold.
    public static func unpack(
        from descriptor: Int32, named name: String, into writer: inout SnapshotWriter, limit: UInt64,
        progress: (_ unpackedBytes: UInt64) -> Void
    ) throws(ChainFileError) {
        try passSnapshot(in: ByteStream(named: name, descriptor: descriptor)) { piece throws(ChainFileError) in
            guard writer.bytes + UInt64(piece.count) <= limit else {
                throw ChainFileError(
                    "the snapshot in \(name) is larger than the \(sizeText(limit)) for which there is room; free some space"
                )
            }
            try writer.append(Array(piece))
            progress(writer.bytes)
        }
    }

    static func passSnapshot(in input: ByteStream, to take: (ArraySlice<UInt8>) throws(ChainFileError) -> Void)
        throws(ChainFileError)
    {
        let stream =
            switch try input.format() {
            case .zstd: try input.decompressingZstd()
            case .gzip: try input.decompressingGzip()
            default: input
            }
        switch try stream.format() {
        case .snapshot: try stream.passRest(to: take)
        case .tar:
            var archive = TarReader(stream)
            try archive.passSnapshot(to: take)
        case let other: throw other.refusal(of: stream === input ? input.name : "the content of \(input.name)")
        }
    }
}
