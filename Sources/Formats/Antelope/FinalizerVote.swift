// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// A finalizer's vote for a block (Spring's `vote_message.hpp`), without the signature at its end.
public struct FinalizerVote: Hashable, Sendable {
    /// Size of a finalizer's public key: an affine point of BLS12-381.
    public static let keySize = 96

    public let blockID: BlockID
    /// The finalizer's public key.
    public let key: [UInt8]

    /// Reads the content of a `vote_message`.
    public init(parsing content: some Collection<UInt8>) throws(MalformedBlock) {
        var reader = ByteReader(content)
        blockID = BlockID(try reader.checksum("block id of a vote"))
        _ = try reader.flag("strength of a vote")
        let start = reader.offset
        key = Array(try reader.byteString("finalizer key"))
        guard key.count == Self.keySize else {
            throw reader.malformed("finalizer key", .tooLong(key.count), at: start)
        }
    }
}
