// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Gate
import Guard
import Keys
import NIOCore
import Raft
import Transactions
import Vocabulary

/// The configuration of `nodeos.finalizer`: the finalizer key that must be active while this peer leads.
struct FinalizerSettings {
    static let action: String = "actfinkey"

    /// The finalizer key of this peer's nodeos, which was registered with `regfinkey`.
    var finalizerKey: FinalizerKey
    /// The account of the system contract.
    var systemAccount: Name
    /// The producer's account, and the permission of `key`.
    var account: Name
    var permission: Name
    var key: PrivateKey
    /// How long this peer must have been the leader.
    var delay: Duration
}

extension NodeosAttachment {
    /// Signs and sends `actfinkey`.
    func activateFinalizerKey(_ transaction: FinalizerActivation.Transaction) -> EventLoopFuture<
        TransactionTracker.Answer
    > {
        do {
            guard let finalizer = settings.finalizer, let observer else {
                throw PlainError("the peer is shutting down")
            }
            let key = "\(finalizer.finalizerKey)".utf8
            var data: [UInt8] = []
            data.append(littleEndian: finalizer.account.rawValue)
            data.append(varuint32: UInt32(clamping: key.count))
            data += key
            let signed = try finalizer.key.signedTransaction(
                contract: finalizer.systemAccount, action: try Name(FinalizerSettings.action), actor: finalizer.account,
                permission: finalizer.permission, data: data, chainID: transaction.chainID,
                reference: transaction.reference, expiration: transaction.expiration)
            return observer.submit(transaction: Array(signed.utf8), timeout: FinalizerActivation.Transaction.lifetime)
        } catch {
            return group.eventLoop.makeFailedFuture(error)
        }
    }
}

extension FinalizerActivation.Outcome {
    /// Part of the contract's refusal to activate the active key (`finalizer_key.cpp`), which has no code of its own.
    private static let refusalOfActiveKey = "already active"

    init(_ result: Result<TransactionTracker.Answer, any Error>) {
        switch result {
        case .success(.committed(let transaction, _)): self = .committed(transaction.receipt.id)
        case .success(.nodeos(let reply)):
            let text = reply.errorText
            self = text.contains(Self.refusalOfActiveKey) ? .alreadyActive : .failed(reason: text)
        case .success(.expired): self = .failed(reason: "the transaction expired before a block had it")
        case .success(.unknown), .success(.overloaded), .success(.tooCostly):
            self = .failed(reason: "whether the transaction is in a block is not known")
        case .failure(let error): self = .failed(reason: "\(error)")
        }
    }
}

extension StatusDocument.FinalizerActivation {
    init(_ activation: Guard.FinalizerActivation) {
        self.init(finalizerKey: "\(activation.settings.key)", state: State(rawValue: activation.state.rawValue))
        (transactionID, problem) = (activation.transactionID.map { "\($0)" }, activation.problem)
    }
}
