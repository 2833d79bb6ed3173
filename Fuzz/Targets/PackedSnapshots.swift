// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

@testable import ChainFiles

extension Target {
    /// A choice, then a file that was given as a snapshot. An odd choice corrects the checksums of tar's headers, which
    /// random changes never hit upon.
    static let packedSnapshots = Target("packed-snapshots", maxBytes: 16 << 10) { bytes in
        guard let choice = bytes.first else { return }
        let input = Input(choice.isMultiple(of: 2) ? Array(bytes.dropFirst()) : withChecksums(bytes.dropFirst()))
        let whole = unpacked([input.rest])
        check(whole.isEmpty || FileFormat(startingWith: whole[...]) == .snapshot, "it is no snapshot")
        // A library may notice damage earlier in one of the two, but neither may accept other bytes.
        let inPieces = unpacked(input.pieces(choice | 2))
        check(whole.isEmpty || inPieces.isEmpty || whole == inPieces, "pieces give another snapshot")
        guard FileFormat(startingWith: input.rest) == .tar else { return }
        check(whole == inPieces && whole.count <= input.rest.count, "pieces give another verdict")
    }
}

/// Empty if it is refused.
private func unpacked(_ pieces: [ArraySlice<UInt8>]) -> [UInt8] {
    var (pieces, snapshot) = (pieces[...], [UInt8]())
    do throws(ChainFileError) {
        let stream = ByteStream(named: "the input") { Array(pieces.popFirst() ?? []) }
        try PackedSnapshot.passSnapshot(in: stream) { piece throws(ChainFileError) in
            snapshot += piece
            guard snapshot.count <= 1 << 20 else { throw ChainFileError("too large") }
        }
        check(!snapshot.isEmpty, "nothing was found, and nothing refused")
        return snapshot
    } catch {
        checkSentence(error.description)
        return []
    }
}

private func withChecksums(_ archive: ArraySlice<UInt8>) -> [UInt8] {
    var archive = Array(archive)
    for start in stride(from: 0, through: archive.count - 512, by: 512)
    where archive[(start + 257)...].starts(with: "ustar".utf8) {
        archive.replaceSubrange(start + 148..<start + 156, with: repeatElement(0x20, count: 8))
        let digits = String(archive[start..<start + 512].reduce(0) { $0 + Int($1) }, radix: 8).utf8
        archive.replaceSubrange(start + 148..<start + 148 + digits.count, with: digits)
    }
    return archive
}
