// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CZstd

/// Compresses the parts in which a snapshot is copied between machines. Each is a zstd frame of its own, so a copy can begin at
/// any offset.
public enum SnapshotPart {
    /// One thread compresses, and must not limit a copy on a local network. On table rows this level is nearly twice as fast as
    /// level 1, and leaves 28 % of them instead of 24.
    private static let level: Int32 = -3

    /// Nil if the result would not be smaller.
    public static func compress(_ part: [UInt8]) -> [UInt8]? {
        let packed = [UInt8](unsafeUninitializedCapacity: part.count) { buffer, count in
            let result = ZSTD_compress(buffer.baseAddress, part.count, part, part.count, level)
            count = ZSTD_isError(result) == 0 && result < part.count ? result : 0
        }
        return packed.isEmpty ? nil : packed
    }

    /// Nil if it is damaged, or holds more than `limit` bytes.
    public static func decompress(_ packed: UnsafeRawBufferPointer, limit: Int) -> [UInt8]? {
        var isValid = false
        let part = [UInt8](unsafeUninitializedCapacity: limit) { buffer, count in
            let result = ZSTD_decompress(buffer.baseAddress, limit, packed.baseAddress, packed.count)
            isValid = ZSTD_isError(result) == 0
            count = isValid ? result : 0
        }
        return isValid ? part : nil
    }
}
