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

/// Activates the finalizer key of the leader's nodeos on the chain (`actfinkey` of the system contract). The chain
/// counts one key of each producer, but each nodeos has a key of its own. `FinalizerChoice` decides when.
///
/// The contract's table says whether the key is active. It is read before and after the action, and from time to time,
/// because a fork or an operator can undo the action.
final class FinalizerActivation {
    /// Part of the contract's refusal to activate the active key (`finalizer_key.cpp`).
    private static let alreadyActive = "already active"

    private struct Leadership {
        var term: Term
        var choice: FinalizerChoice
    }

    private let settings: FinalizerSettings
    private let group: any Group
    /// The owner of this object.
    private unowned let attachment: NodeosAttachment
    /// Nil if this peer does not lead.
    private var leadership: Leadership?
    private var isReading = false
    private(set) var document: StatusDocument.FinalizerActivation

    init(_ settings: FinalizerSettings, attachment: NodeosAttachment) {
        self.settings = settings
        group = attachment.group
        self.attachment = attachment
        document = .init(finalizerKey: "\(settings.finalizerKey)", state: .waiting)
    }

    /// Must be called after anything that may have changed the leader.
    func follow() {
        let raft = group.replica.raft
        let term = raft.role == .leader ? raft.hardState.term : nil
        guard term != leadership?.term else { return }
        leadership = term.map {
            Leadership(term: $0, choice: FinalizerChoice(delay: settings.delay, since: Clock.now()))
        }
        document.state = .waiting
    }

    /// Call this once a second.
    func check(_ now: Instant) {
        guard let leadership, leadership.choice.shouldReadTable(at: now), !isReading,
            group.obstacle(with: attachment, at: now) == nil
        else { return }
        isReading = true
        attachment.client.activeFinalizerKey(of: settings.account, contract: settings.systemAccount).assumeIsolated()
            .whenComplete { [weak self] result in
                guard let self else { return }
                isReading = false
                if self.leadership?.term == leadership.term { decide(active: try? result.get(), at: Clock.now()) }
            }
    }

    private func decide(active: FinalizerKey?, at now: Instant) {
        let key = FinalizerChoice.ActiveKey(active, own: settings.finalizerKey, peers: keysOfLivingPeers)
        let shouldActivate = leadership?.choice.shouldActivate(key, at: now) ?? false
        // Without the table, the result of the action is all that is known.
        if key == .here || active == nil && document.state == .active { return succeeded() }
        if document.state == .active { document.state = .waiting }
        if shouldActivate, let leadership { send(in: leadership.term, at: now) }
    }

    private var keysOfLivingPeers: [[FinalizerKey.Fingerprint]?] {
        group.others.filter(group.isLinked).map { attachment.peerChains[$0]?.finalizerKeys }
    }

    private func send(in term: Term, at now: Instant) {
        // The group's head is no reference: it may be weeks old, or dropped by a fork.
        let nodeos = attachment.driver.status
        guard let reference = nodeos.irreversible,
            let chain = nodeos.chainID
        else { return }
        leadership?.choice.actionWasSent(at: now)
        do {
            var data: [UInt8] = []
            data.append(littleEndian: settings.account.rawValue)
            data.append(varuint32: UInt32(clamping: document.finalizerKey.utf8.count))
            data += document.finalizerKey.utf8
            // The head is old before a chain's first blocks and after a long halt.
            let time = max(nodeos.headTime?.unixMilliseconds ?? 0, Clock.unixMilliseconds())
            let transaction = try settings.key.signedTransaction(
                contract: settings.systemAccount, action: try Name("actfinkey"), actor: settings.account,
                permission: settings.permission, data: data, chainID: chain, reference: reference,
                expiration: UInt32(clamping: time / 1000 + 60))
            document.state = .sent
            let answer = attachment.observer?.submit(
                transaction: Array(transaction.utf8), timeout: FinalizerChoice.retry)
            answer?.assumeIsolated().whenSuccess { [weak self] answer in
                if self?.leadership?.term == term { self?.ended(answer) }
            }
        } catch {
            failed("\(error)")
        }
    }

    private func ended(_ answer: TransactionTracker.Answer) {
        switch answer {
        case .committed(let transaction, _):
            document.transactionID = "\(transaction.receipt.id)"
            succeeded()
        case .nodeos(let reply):
            let text = NodeosFailure.text(of: reply.body)
            text.contains(Self.alreadyActive) ? succeeded() : failed(text)
        case .expired: failed("the transaction expired before a block had it")
        case .unknown, .overloaded: failed("whether the transaction is in a block is not known")
        }
    }

    private func succeeded() {
        leadership?.choice.keyBecameActive(at: Clock.now())
        guard document.state != .active else { return }
        (document.state, document.problem) = (.active, nil)
        group.logger.notice(
            "the finalizer key of this peer's nodeos is active", metadata: ["finalizer_key": "\(settings.finalizerKey)"]
        )
    }

    /// Does nothing if the table has shown the key as active in the meantime.
    private func failed(_ why: String) {
        guard document.state != .active else { return }
        if document.problem != why {
            group.logger.error(
                "the finalizer key of this peer's nodeos was not activated: \(why)",
                metadata: ["finalizer_key": "\(settings.finalizerKey)"])
        }
        (document.state, document.problem) = (.failed, why)
    }
}
