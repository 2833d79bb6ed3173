// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Keys
import Raft

/// Activates the finalizer key of the leader's nodeos on the chain (`actfinkey` of the system contract). The chain
/// counts one key of each producer, but each nodeos has a key of its own. `FinalizerChoice` decides when.
///
/// The contract's table says whether the key is active. It is read before and after the action, and from time to time,
/// because a fork or an operator can undo the action.
package struct FinalizerActivation {
    package struct Settings {
        /// The finalizer key of this peer's nodeos, which was registered with `regfinkey`.
        package let key: FinalizerKey
        /// How long this peer must have been the leader.
        let delay: Duration

        package init(key: FinalizerKey, delay: Duration) { (self.key, self.delay) = (key, delay) }
    }

    /// The raw value is the name in the status document.
    package enum State: String {
        case waiting, sent, active, failed
    }

    /// What the action's transaction takes from the chain.
    package struct Transaction {
        /// How long the transaction is valid, and its result is waited for.
        package static let lifetime = FinalizerChoice.retry

        package let chainID: Checksum256
        package let reference: BlockID
        /// In seconds since 1970.
        package let expiration: UInt32
    }

    package enum Outcome {
        case committed(TransactionID)
        case alreadyActive
        case failed(reason: String)
    }

    package let settings: Settings
    package fileprivate(set) var state = State.waiting
    /// The latest action that was committed.
    package fileprivate(set) var transactionID: TransactionID?
    /// Why the last attempt failed.
    package fileprivate(set) var problem: String?
    /// Nil if this peer does not lead.
    fileprivate var leadership: (term: Term, choice: FinalizerChoice)?
    fileprivate var isReading = false

    init(_ settings: Settings) { self.settings = settings }

    mutating func follow(leadingTerm term: Term?, at now: Instant) {
        guard term != leadership?.term else { return }
        leadership = term.map { ($0, FinalizerChoice(delay: settings.delay, since: now)) }
        state = .waiting
    }
}

extension NodeosGuard {
    /// Call this once a second.
    mutating func checkFinalizer(_ facts: Facts) {
        guard let (term, choice) = finalizer?.leadership, choice.shouldReadTable(at: facts.now),
            finalizer?.isReading == false, obstacleToProducing(facts) == nil
        else { return }
        finalizer?.isReading = true
        actions.append(.readActiveFinalizerKey(term))
    }

    mutating func finalizerTableWasRead(_ active: FinalizerKey?, in term: Term, _ facts: Facts) {
        finalizer?.isReading = false
        guard let own = finalizer?.settings.key, finalizer?.leadership?.term == term else { return }
        let living = facts.links.map(\.peer).filter(facts.others.contains)
        let key = FinalizerChoice.ActiveKey(active, own: own, peers: living.map { peers[$0]?.chain?.finalizerKeys })
        let shouldActivate = finalizer?.leadership?.choice.shouldActivate(key, at: facts.now) ?? false
        // Without the table, the result of the action is all that is known.
        if key == .here || active == nil && finalizer?.state == .active { return finalizerBecameActive(at: facts.now) }
        if finalizer?.state == .active { finalizer?.state = .waiting }
        if shouldActivate { sendFinalizerAction(in: term, facts) }
    }

    private mutating func sendFinalizerAction(in term: Term, _ facts: Facts) {
        // The group's head is no reference: it may be weeks old, or dropped by a fork.
        guard let reference = status.irreversible, let chainID = status.chainID else { return }
        finalizer?.leadership?.choice.actionWasSent(at: facts.now)
        finalizer?.state = .sent
        // The head is old before a chain's first blocks and after a long halt.
        let time = max(status.headTime?.unixMilliseconds ?? 0, facts.wallClock)
        let expiration = UInt32(clamping: time / 1000 + FinalizerActivation.Transaction.lifetime.components.seconds)
        actions.append(
            .activateFinalizerKey(.init(chainID: chainID, reference: reference, expiration: expiration), term))
    }

    mutating func finalizerActionEnded(_ outcome: FinalizerActivation.Outcome, in term: Term, _ facts: Facts) {
        guard finalizer?.leadership?.term == term else { return }
        switch outcome {
        case .committed(let id):
            finalizer?.transactionID = id
            finalizerBecameActive(at: facts.now)
        case .alreadyActive: finalizerBecameActive(at: facts.now)
        // The table has shown the key as active in the meantime.
        case .failed where finalizer?.state == .active: break
        case .failed(let reason):
            if finalizer?.problem != reason { tell(.finalizerWasNotActivated(reason: reason)) }
            finalizer?.state = .failed
            finalizer?.problem = reason
        }
    }

    private mutating func finalizerBecameActive(at now: Instant) {
        finalizer?.leadership?.choice.keyBecameActive(at: now)
        if finalizer?.state != .active { tell(.finalizerIsActive) }
        finalizer?.state = .active
        finalizer?.problem = nil
    }
}
