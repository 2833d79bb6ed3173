// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Testing
import Vocabulary

@Test func aBlockWithAnAlteredTransactionKeepsItsIDButIsRefused() throws {
    var builder = try BlockBuilder(startingAt: 2, timestamp: BlockTimestamp(slot: 1), producer: Name("eosio"))
    builder.transactions = [[1, 2, 3]]
    var bytes = try builder.build()
    let id = try SignedBlock(checking: bytes).id
    // Only the count of extensions follows the transaction.
    bytes[bytes.count - 2] = 4
    #expect(try SignedBlock(parsing: bytes).id == id)
    #expect(throws: PlainError.self) { try SignedBlock(checking: bytes) }
}
