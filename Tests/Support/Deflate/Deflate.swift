// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CZlib

/// Compresses with zlib, as a wallet does with a transaction.
package func deflated(_ bytes: [UInt8]) -> [UInt8] {
    var length = compressBound(UInt(bytes.count))
    var result = [UInt8](repeating: 0, count: Int(length))
    let status = compress(&result, &length, bytes, UInt(bytes.count))
    precondition(status == Z_OK)
    return Array(result.prefix(Int(length)))
}
