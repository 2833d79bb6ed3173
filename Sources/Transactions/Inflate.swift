// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import CZlib

/// Decompresses transactions that a wallet compressed with zlib.
public enum Inflate {
    /// The most bytes that nodeos decompresses of one transaction (`transaction.cpp`, `read_limiter`).
    public static let maxSize = 1 << 20

    /// Nil if `bytes` are not a complete zlib stream, or contain more than `limit` bytes. Like nodeos, ignores bytes
    /// after the stream. Allocates little more than `limit`.
    public static func inflate(_ bytes: ArraySlice<UInt8>, limit: Int = maxSize) -> [UInt8]? {
        var stream = z_stream()
        guard inflateInit_(&stream, ZLIB_VERSION, Int32(MemoryLayout<z_stream>.size)) == Z_OK else { return nil }
        defer { inflateEnd(&stream) }
        return bytes.withUnsafeBufferPointer { input -> [UInt8]? in
            // zlib's type has no const, but zlib does not write there.
            stream.next_in = UnsafeMutablePointer(mutating: input.baseAddress)
            stream.avail_in = UInt32(clamping: input.count)
            var result: [UInt8] = []
            while true {
                // One byte more than permitted shows that there is more.
                let room = min(max(4 * input.count, 4096), limit + 1 - result.count)
                var status = Z_OK
                let piece = [UInt8](unsafeUninitializedCapacity: room) { output, count in
                    stream.next_out = output.baseAddress
                    stream.avail_out = UInt32(clamping: room)
                    status = CZlib.inflate(&stream, Z_NO_FLUSH)
                    count = room - Int(stream.avail_out)
                }
                result += piece
                if result.count > limit { return nil }
                if status == Z_STREAM_END { return result }
                // Without an error, zlib has used all input or filled the buffer.
                guard status == Z_OK, !piece.isEmpty || stream.avail_in > 0 else { return nil }
            }
        }
    }
}

extension UnpackedTransaction {
    /// Reads a packed transaction, compressed or not.
    public init?(_ bytes: ArraySlice<UInt8>, _ compression: PackedTransaction.Compression) {
        switch compression {
        case .none: self.init(unpacking: bytes)
        case .zlib:
            guard let inflated = Inflate.inflate(bytes) else { return nil }
            self.init(unpacking: inflated[...])
        }
    }
}
