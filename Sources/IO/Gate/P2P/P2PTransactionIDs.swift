// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Transactions

/// Finds the ids of the transactions that the local nodeos relays. Their bytes do not identify them: Spring 2.0
/// inflates a transaction before it relays it (`transaction.cpp`, `normalize`).
///
/// nodeos sends a copy over each link, and a kilobyte can inflate to a megabyte. So the ids of compressed transactions
/// are remembered, and the gate inflates about as much as nodeos has inflated before it.
struct P2PTransactionIDs {
    /// The copies follow each other closely, so this need only cover what waits in the links' sockets.
    static let limit = 4096

    /// By the digest of the compressed bytes.
    private(set) var inflated: [Checksum256: TransactionID] = [:]

    /// Nil if the transaction cannot be read.
    mutating func id(of message: TransactionMessage) -> TransactionID? {
        var id: TransactionID? { UnpackedTransaction(accepted: message.transaction[...], message.compression)?.id }
        guard message.compression == .zlib else { return id }
        let digest = message.packedDigest
        if let known = inflated[digest] { return known }
        if inflated.count == Self.limit { inflated.removeAll(keepingCapacity: true) }
        inflated[digest] = id
        return inflated[digest]
    }
}
