// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import CZlib

/// Decompresses transactions that a wallet compressed with zlib.
public enum Inflate {
    /// The most bytes that nodeos decompresses of one transaction (`transaction.cpp`, `read_limiter`).
    public static let maxSize = 1 << 20

    /// Nil if `bytes` are not a complete zlib stream, or contain more than `limit` bytes. Like nodeos, ignores bytes
    /// after the stream.
    public static func inflate(_ bytes: ArraySlice<UInt8>, limit: Int = maxSize) -> [UInt8]? {
        let (output, isComplete) = start(of: bytes, limit: limit)
        return isComplete ? output : nil
    }

    /// What can be decompressed before the limit or an error. nodeos overlooks both in the last part of a stream, and
    /// reads the transaction from what it has until then (`transaction.cpp`, `zlib_decompress`).
    static func start(of bytes: ArraySlice<UInt8>, limit: Int = maxSize) -> (bytes: [UInt8], isComplete: Bool) {
        // The buffer has one spare byte, because zlib does not detect the overflow of an empty one.
        withUnsafeTemporaryAllocation(of: UInt8.self, capacity: limit + 1) { output in
            var count = uLongf(limit + 1)
            let status = uncompress(output.baseAddress, &count, Array(bytes), uLong(bytes.count))
            guard status != Z_MEM_ERROR else { return ([], false) }
            return (Array(output.prefix(min(Int(count), limit))), status == Z_OK && count <= limit)
        }
    }
}

extension UnpackedTransaction {
    /// Reads a packed transaction, compressed or not.
    /// - Parameter limit: the most bytes that are decompressed.
    public init?(_ bytes: ArraySlice<UInt8>, _ compression: PackedTransaction.Compression, limit: Int = Inflate.maxSize)
    {
        switch compression {
        case .none: self.init(unpacking: bytes)
        case .zlib:
            guard let inflated = Inflate.inflate(bytes, limit: limit) else { return nil }
            self.init(unpacking: inflated[...])
        }
    }

    /// Reads a packed transaction that a nodeos has accepted, and so overlooks the same errors of compression.
    public init?(accepted bytes: ArraySlice<UInt8>, _ compression: PackedTransaction.Compression) {
        self.init(unpacking: compression == .zlib ? Inflate.start(of: bytes).bytes[...] : bytes)
    }
}

extension TransactionAction {
    /// The actions of a packed transaction that a nodeos has accepted.
    public static func all(inAccepted bytes: ArraySlice<UInt8>, _ compression: PackedTransaction.Compression) -> [Self]
    {
        all(in: compression == .zlib ? Inflate.start(of: bytes).bytes[...] : bytes)
    }
}
