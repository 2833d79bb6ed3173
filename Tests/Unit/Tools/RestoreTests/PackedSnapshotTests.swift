// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Foundation
import Raft
import ScratchFiles
import Testing

@testable import ChainFiles

/// Pages of random bytes, each followed by a page that compresses well.
func filler(_ count: Int, seed: UInt64) -> [UInt8] {
    var random = SplitMix64(seed: seed)
    let page = (0..<4096).map { _ in UInt8.random(in: 0...255, using: &random) }
    var bytes: [UInt8] = []
    while bytes.count < count { bytes += page + repeatElement(UInt8.random(in: 0...255, using: &random), count: 4099) }
    return Array(bytes.prefix(count))
}

private let magic: [UInt8] = [0x50, 0x05, 0x51, 0x30]
/// Longer than two of a stream's chunks.
private let snapshot = magic + filler(600_001, seed: 1)

/// A folder with the snapshot as `s.bin`, and in `d` under a long name between other files.
private struct Files {
    let scratch: Scratch

    init() throws {
        scratch = try Scratch()
        try Data(snapshot).write(to: URL(filePath: "\(scratch.path)/s.bin"))
        let name = String(repeating: "long", count: 40)
        _ = try output(of: "mkdir d; echo notes > d/a; cp s.bin d/\(name); : > d/y; ln -s \(name) d/z")
    }

    func output(of command: String) throws -> [UInt8] {
        let errors = try bash("set -e; cd \(scratch.path); { \(command); } > output")
        try #require(errors == "")
        return Array(try Data(contentsOf: URL(filePath: "\(scratch.path)/output")))
    }

    func unpack(_ bytes: [UInt8], limit: Int = snapshot.count) throws -> [UInt8] {
        let (source, target) = ("\(scratch.path)/input", "\(scratch.path)/\(UUID())")
        try Data(bytes).write(to: URL(filePath: source))
        let input = try OpenFile(reading: source)
        var (writer, reported) = (SnapshotWriter(to: try OpenFile(creating: target)), UInt64(0))
        try PackedSnapshot.unpack(from: input.descriptor, named: "it", into: &writer, limit: UInt64(limit)) {
            reported = $0
        }
        let result = Array(try Data(contentsOf: URL(filePath: target)))
        #expect(try writer.finish() == Checksum256.sha256(result).description && reported == result.count)
        #expect(PackedSnapshot.isPacked(input) == (bytes != result))
        return result
    }

    func refusal(of bytes: [UInt8], limit: Int = snapshot.count) throws -> String {
        try #require(throws: ChainFileError.self) { try unpack(bytes, limit: limit) }.description
    }
}

private func frames(_ bytes: [UInt8]) throws -> [UInt8] {
    try [bytes.prefix(300_000), bytes.dropFirst(300_000)].flatMap { try #require(SnapshotPart.compress(Array($0))) }
}

private func tarHeader(type: Unicode.Scalar, size: [UInt8]) -> [UInt8] {
    var header = [UInt8](repeating: 0, count: 512)
    func put(_ bytes: some Collection<UInt8>, at start: Int) {
        header.replaceSubrange(start..<start + bytes.count, with: bytes)
    }
    put("s".utf8, at: 0)
    put(size, at: 124)
    put("        \(type)".utf8, at: 148)
    put("ustar".utf8, at: 257)
    put(String(header.reduce(0) { $0 + Int($1) }, radix: 8).utf8, at: 148)
    return header
}

@Suite struct PackedSnapshotTests {
    @Test(arguments: [
        "cat s.bin", "gzip -c s.bin", "head -c 3 s.bin | gzip; tail -c +4 s.bin | gzip", "tar c s.bin",
        "tar cz --sort=name --format=gnu d", "tar cz --sort=name --format=pax d",
        "tar cz --format=ustar s.bin; head -c 999 /dev/zero",
    ])
    func whatGzipAndTarWriteIsUnpackedUpToTheLimit(_ command: String) throws {
        let files = try Files()
        let packed = try files.output(of: command)
        #expect(try files.unpack(packed).elementsEqual(snapshot))
        #expect(try files.refusal(of: packed, limit: snapshot.count - 1).contains("is larger than the 1 MiB"))
    }

    @Test func zstdMayHaveSeveralFramesSkippableOnesAndTheLongestWindow() throws {
        let files = try Files()
        let skippable: [UInt8] = [0x50, 0x2a, 0x4d, 0x18, 1, 0, 0, 0, 7]
        #expect(try files.unpack(skippable + frames(snapshot) + skippable).elementsEqual(snapshot))
        #expect(try files.unpack(frames(files.output(of: "tar c d"))).elementsEqual(snapshot))
        // The header of `zstd --long=31` from a pipe, and one block that is not compressed.
        let long: [UInt8] = [0x28, 0xb5, 0x2f, 0xfd, 0, (31 - 10) << 3, 4 << 3 | 1, 0, 0]
        #expect(try files.unpack(long + magic) == magic)
    }

    @Test func aTruncatedFileIsRefusedWhereverItEnds() throws {
        let files = try Files()
        var random = SplitMix64(seed: 2)
        let zstd = try #require(SnapshotPart.compress(snapshot))
        for packed in try [zstd, files.output(of: "gzip -c s.bin"), files.output(of: "tar cz d")] {
            for count in [4, packed.count - 1] + (0..<6).map({ _ in Int.random(in: 4..<packed.count, using: &random) })
            {
                #expect(try files.refusal(of: Array(packed.prefix(count))).contains("ends too early"))
            }
        }
        #expect(try files.refusal(of: files.output(of: "tar cf t s.bin; head -c 9000 t")).contains("ends too early"))
    }

    @Test func theChecksumBehindAnArchivesEndIsVerified() throws {
        let files = try Files()
        var packed = try files.output(of: "(tar c s.bin; head -c 600000 /dev/zero) | gzip")
        packed[packed.count - 5] ^= 1
        #expect(try files.refusal(of: packed).contains("is damaged"))
    }

    @Test(arguments: [
        (":", "it is empty"), ("echo ' <html>404'", "error page"), ("echo '<?xml' | gzip", "the content of it"),
        ("echo Not Found", "it is text"), ("echo BZh9", "with bzip2"), ("head -c 9 /dev/zero", "format is unknown"),
        ("gzip -c s.bin | gzip", "still packed"), ("tar cz d/a", "without a binary snapshot"),
        ("tar cz d s.bin", "more than one snapshot"), ("gzip -c s.bin; echo more", "is damaged"),
        ("truncate -s 9M s.bin; tar cS s.bin", "sparse"), ("truncate -s 9M s.bin; tar cS --format=pax s.bin", "sparse"),
    ])
    func otherInputIsRefusedWithItsReason(_ command: String, _ reason: String) throws {
        let files = try Files()
        #expect(try files.refusal(of: files.output(of: command)).contains(reason))
    }

    @Test(arguments: [false, true])
    func aSnapshotInAnArchiveMayHaveOver8GiB(isPax: Bool) throws {
        let (size, chunk) = (9 << 30, magic + [UInt8](repeating: 0, count: (1 << 20) - magic.count))
        let record = Array("19 size=\(size)\n".utf8)
        let head =
            isPax
            ? tarHeader(type: "x", size: Array("23".utf8)) + record + repeatElement(0, count: 512 - record.count)
                + tarHeader(type: "0", size: [])
            : tarHeader(type: "0", size: [0x80, 0, 0, 0] + withUnsafeBytes(of: size.bigEndian, Array.init))
        var chunks = ([head] + repeatElement(chunk, count: size >> 20) + [[UInt8](repeating: 0, count: 1024)])[...]
        var passed = 0
        try PackedSnapshot.passSnapshot(in: ByteStream(named: "it") { chunks.popFirst() ?? [] }) { passed += $0.count }
        #expect(passed == size)
    }

    @Test func anArchiveWithHugeOtherFilesIsNotRead() throws {
        let header = tarHeader(type: "0", size: Array(String(TarReader.mostOtherBytes, radix: 8).utf8))
        #expect(try Files().refusal(of: header).contains("that are no snapshot"))
    }
}
