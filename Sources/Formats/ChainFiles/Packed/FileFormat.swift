// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// What a file that was given as a snapshot is, by its first bytes.
enum FileFormat: Equatable {
    /// Enough to tell all formats apart.
    static let startBytes = TarReader.blockBytes

    case snapshot, zstd, gzip, tar
    /// A format that only another program unpacks.
    case packed(by: String)
    case empty, markup, text, unknown

    private static let signatures: [(bytes: [UInt8], format: FileFormat)] = [
        ([0x50, 0x05, 0x51, 0x30], .snapshot), ([0x28, 0xb5, 0x2f, 0xfd], .zstd), ([0x1f, 0x8b], .gzip),
        ([0xfd, 0x37, 0x7a, 0x58, 0x5a], .packed(by: "xz")), ([0x42, 0x5a, 0x68], .packed(by: "bzip2")),
        ([0x04, 0x22, 0x4d, 0x18], .packed(by: "lz4")), ([0x50, 0x4b, 0x03, 0x04], .packed(by: "zip")),
    ]

    init(startingWith bytes: ArraySlice<UInt8>) {
        let start = bytes.prefix(Self.startBytes)
        if start.isEmpty {
            self = .empty
        } else if let known = Self.signatures.first(where: { start.starts(with: $0.bytes) }) {
            self = known.format
        } else if start.dropFirst(257).starts(with: "ustar".utf8) {
            self = .tar
        } else if start[start.startIndex] & 0xf0 == 0x50, start.dropFirst().starts(with: [0x2a, 0x4d, 0x18]) {
            // A skippable frame, with which pzstd begins.
            self = .zstd
        } else if start.allSatisfy({ $0 >= 0x20 || (0x09...0x0d).contains($0) }) {
            self = start.first { $0 > 0x20 } == UInt8(ascii: "<") ? .markup : .text
        } else {
            self = .unknown
        }
    }

    /// It quotes nothing of the file, which may have been named by mistake and hold a secret.
    func refusal(of name: String) -> ChainFileError {
        let download = "if it is a download, check its address, and give curl --fail --location"
        let reason =
            switch self {
            case .empty: "it is empty; \(download)"
            case .markup: "it is HTML or XML, such as a web server's error page; \(download)"
            case .text: "it is text; \(download)"
            case .packed(let program): "it is packed with \(program); unpack it first"
            case .zstd, .gzip, .tar: "it is still packed; unpack it first"
            case .snapshot, .unknown: "its format is unknown; give a .bin, .zst, .gz or .tar.gz file"
            }
        return ChainFileError("\(name) is not a binary snapshot of nodeos: \(reason)")
    }
}

extension OpenFile {
    var format: FileFormat { FileFormat(startingWith: bytes(at: 0, count: FileFormat.startBytes)[...]) }
}

extension ByteStream {
    /// Consumes nothing.
    func format() throws(ChainFileError) -> FileFormat {
        FileFormat(startingWith: try peek(atLeast: FileFormat.startBytes))
    }
}
