// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Vocabulary

extension PrivateKey {
    /// Builds and signs a transaction with one action (`transaction.hpp`). Returns the body for
    /// nodeos's `send_transaction` or `push_transaction`.
    /// - Parameters:
    ///   - data: the action's packed arguments.
    ///   - reference: the transaction is valid only on chains with this block.
    ///   - expiration: in seconds since 1970.
    public func signedTransaction(
        contract: Name, action: Name, actor: Name, permission: Name, data: [UInt8], chainID: Checksum256,
        reference: BlockID,
        expiration: UInt32
    ) throws -> String {
        var packed: [UInt8] = .littleEndian(expiration)
        packed.append(littleEndian: UInt16(truncatingIfNeeded: reference.blockNumber))
        packed += reference.checksum.bytes[8..<12]
        packed += [0, 0, 0]  // no limits, no delay
        packed += [0, 1]  // no context-free actions, one action
        packed.append(littleEndian: contract.rawValue)
        packed.append(littleEndian: action.rawValue)
        packed.append(1)  // one authorization
        packed.append(littleEndian: actor.rawValue)
        packed.append(littleEndian: permission.rawValue)
        packed += [UInt8].counted(data) + [0]  // no extensions
        // `transaction.cpp`, `sig_digest`. The zeros stand for the absent context-free data.
        let signature = try sign(.sha256(chainID.bytes + packed + Checksum256.zero.bytes))
        return #"{"signatures":["\#(signature.text)"],"compression":"none","packed_context_free_data":"","#
            + #""packed_trx":"\#(Hex.encode(packed))"}"#
    }
}
