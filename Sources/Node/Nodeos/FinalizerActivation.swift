// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Antelope
import Gate
import Keys
import NIOCore
import Raft
import Transactions

/// The configuration of `nodeos.finalizer`: the finalizer key that must be active while this peer leads.
struct FinalizerSettings {
    /// The finalizer key of this peer's nodeos, `PUB_BLS_...`, which was registered with `regfinkey`.
    var finalizerKey: String
    /// The producer's account, and the permission of `key`.
    var account: Name
    var permission: Name
    var key: PrivateKey
    /// How long this peer must have been the leader.
    var delay: Duration
}

/// Activates the finalizer key of the leader's nodeos on the chain (`actfinkey` of the system contract). The chain
/// counts one key of each producer, but each nodeos has a key of its own. So another key must become active after the
/// leader has changed, but not for a short hand-over.
final class FinalizerActivation {
    /// Time before the next attempt, and limit for its result. A transaction is valid for a minute.
    static let retry = TimeAmount.minutes(1)
    static let timeout = Duration.seconds(60)

    private let settings: FinalizerSettings
    private unowned let node: Node
    /// The term in which this peer leads; nil if it does not lead.
    private var term: Term?
    private var timer: Scheduled<Void>?
    private(set) var document: StatusDocument.FinalizerActivation

    init(_ settings: FinalizerSettings, node: Node) {
        self.settings = settings
        self.node = node
        document = .init(finalizerKey: settings.finalizerKey, state: .waiting)
    }

    /// Must be called after anything that may have changed the leader.
    func follow() {
        let raft = node.replica.raft
        let term = raft.role == .leader ? raft.hardState.term : nil
        if term == nil { document.state = .waiting }
        guard term != self.term else { return }
        self.term = term
        timer?.cancel()
        if term != nil { wait(TimeAmount(settings.delay)) }
    }

    func stop() { timer?.cancel() }

    private func wait(_ delay: TimeAmount) {
        timer = node.eventLoop.assumeIsolated().scheduleTask(in: delay) { [weak self] in self?.send() }
    }

    private func send() {
        guard let term else { return }
        guard node.obstacle(at: Clock.now()) == nil, let head = node.replica.state.head?.block,
            let chain = node.replica.state.chainID
        else { return wait(.seconds(1)) }
        do {
            var data: [UInt8] = []
            data.append(littleEndian: settings.account.rawValue)
            data.append(varuint32: UInt32(clamping: settings.finalizerKey.utf8.count))
            data += settings.finalizerKey.utf8
            // The head is old before a chain's first blocks and after a long halt.
            let now = max(head.slot.unixMilliseconds, Clock.unixMilliseconds())
            let transaction = try settings.key.signedTransaction(
                action: try Name("actfinkey"), actor: settings.account,
                permission: settings.permission, data: data, chainID: chain, reference: head.id,
                expiration: UInt32(clamping: now / 1000 + 60))
            document.state = .sent
            node.transactions.handIn(
                .sendTransaction, Array(transaction.utf8),
                wait: .committed, timeout: Self.timeout, over: nil
            ).assumeIsolated().whenComplete { [weak self] result in
                if case .success(let answer) = result { self?.ended(answer, term) }
            }
        } catch {
            failed("\(error)", term)
        }
    }

    private func ended(_ answer: TransactionTracker.Answer, _ term: Term) {
        switch answer {
        case .committed(let transaction, _):
            document.transactionID = "\(transaction.receipt.id)"
            document.problem = nil
            document.state = .active
            node.logger.notice(
                "activated the finalizer key of this peer's nodeos",
                metadata: ["finalizer_key": "\(settings.finalizerKey)", "transaction_id": "\(transaction.receipt.id)"])
        case .nodeos(let reply): failed(NodeosFailure.text(of: reply.body), term)
        // No block can contain it any more, and a minute has passed.
        case .expired: failed("the transaction expired before a block had it", term, retry: .seconds(1))
        case .unknown, .overloaded: failed("whether the transaction is in a block is not known", term)
        }
    }

    private func failed(_ why: String, _ term: Term, retry: TimeAmount = FinalizerActivation.retry) {
        if document.problem != why {
            node.logger.error(
                "the finalizer key of this peer's nodeos was not activated: \(why)",
                metadata: ["finalizer_key": "\(settings.finalizerKey)"])
        }
        (document.state, document.problem) = (.failed, why)
        if term == self.term { wait(retry) }
    }
}
