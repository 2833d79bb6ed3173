// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Guard
import Keys
import Simulation
import Transactions

// `actfinkey`, and the system contract's table. The chain counts the votes of one key of the producer, at first key 1.

extension Chain {
    func activeFinalizer(at block: Block) -> UInt8 {
        let heights = finalizerActions.compactMap { action in
            blocks(with: action.transaction).first(where: block.descends).map { ($0.number, action.key) }
        }
        return heights.max { $0.0 < $1.0 }?.1 ?? 1
    }
}

extension FinalizerKey {
    fileprivate init(number: UInt8) {
        guard let key = FinalizerKey(bytes: [UInt8](repeating: number, count: FinalizerVote.keySize)) else {
            preconditionFailure("a finalizer key cannot be built")
        }
        self = key
    }
}

extension Nodeos {
    var activeFinalizerKey: FinalizerKey { FinalizerKey(number: chain.activeFinalizer(at: head)) }
}

extension GuardedRun {
    func giveOutFinalizerKeys() {
        guard plan.finalizerDelay != nil else { return }
        for (index, own) in chain.own.enumerated() where own.nodeos.machine != nil {
            own.nodeos.finalizer = Finalizer(key: UInt8(index + 1))
        }
    }

    func finalizerSettings(of machine: Machine) -> FinalizerActivation.Settings? {
        guard let delay = plan.finalizerDelay, let key = machine.nodeos.finalizer?.key else { return nil }
        return .init(key: FinalizerKey(number: key), delay: .nanoseconds(delay))
    }

    var machineWithActiveFinalizer: Machine? {
        let key = chain.activeFinalizer(at: chain.network.head)
        return machines.compactMap(\.self).first { $0.nodeos.finalizer?.key == key }
    }

    func sendFinalizerAction(
        _ action: FinalizerActivation.Transaction, from peer: Peer,
        then done: @escaping (Peer, FinalizerActivation.Outcome) -> Void
    ) {
        guard let key = peer.nodeos.finalizer?.key, let reference = chain.block(action.reference) else { return }
        checkers.activatesFinalizer(on: peer.host, disturbed: disturbed, faults: injected)
        let transaction = chain.makeTransaction(expiration: action.expiration, isMarginal: false, reference: reference)
        transaction.onAnswer = { [id = transaction.id] peer, answer in
            if case .committed = answer {
                done(peer, .committed(id))
            } else {
                done(peer, .failed(reason: "not committed"))
            }
        }
        chain.finalizerActions.append((transaction, key))
        peer.handIn(transaction)
    }
}
