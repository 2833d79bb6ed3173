// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import FoundationEssentials

/// nodeos's `get_transaction_status` names the last block that had the transaction, even after nodeos has orphaned
/// that block. prodha passes the block on only while it is part of nodeos's chain.
enum TransactionStatusFilter {
    static let path = Endpoints.chainPrefix + "get_transaction_status"

    private static let statesInChain: Set<JSONValue> = ["IN_BLOCK", "IRREVERSIBLE"]
    private static let blockMembers: Set = ["block_id", "block_number", "block_timestamp"]

    /// - Parameter answer: the body of a successful call.
    static func apply(to answer: some Sequence<UInt8>) throws -> [UInt8] {
        let members = try JSONDecoder().decode([String: JSONValue].self, from: Data(answer))
        guard !statesInChain.contains(members["state"] ?? .null) else { return Array(answer) }
        let encoder = JSONEncoder()
        encoder.outputFormatting = .sortedKeys
        return Array(try encoder.encode(members.filter { !blockMembers.contains($0.key) }))
    }
}
