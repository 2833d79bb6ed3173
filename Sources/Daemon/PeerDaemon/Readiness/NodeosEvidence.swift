// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Guard
import Keys
import NodeosAPI
import Vocabulary

// What the checks conclude from nodeos's answers.

extension SigningAuthority {
    func weighed(with own: Set<PublicKey>, of producer: Name, stage: String) -> StatusDocument.Authority {
        func isOwn(_ key: Key) -> Bool { (try? PublicKey(text: key.text)).map(own.contains) ?? false }
        return .init(
            producer: "\(producer)", stage: stage, threshold: threshold,
            weight: keys.filter(isOwn).reduce(0) { $0 &+ UInt32($1.weight) },
            missingKeys: keys.filter { !isOwn($0) }.prefix(4).map { printable($0.text, limit: 80) })
    }
}

extension ActiveSchedule {
    func authorities(of own: GuardedProducers, keys: Set<PublicKey>) -> [StatusDocument.Authority] {
        producers.filter { own.contains($0.name) }.compactMap {
            $0.authority?.weighed(with: keys, of: $0.name, stage: $0.stage.rawValue)
        }
    }
}

extension FinalizerInfo {
    /// Nil without Savanna, and if the policy's entries are not named after producers.
    func activeFinalizers(of own: GuardedProducers, in schedule: [Name], head: UInt32) -> [StatusDocument
        .ActiveFinalizer]?
    {
        let names = schedule.map { "\($0)" }
        guard active.contains(where: { names.contains($0.description) }) else { return nil }
        return schedule.filter(own.contains).map { "\($0)" }.compactMap { producer in
            let key = active.first { $0.description == producer }?.publicKey
            // A producer that was just voted in enters the policy a few blocks later.
            if key == nil, pending.contains(where: { $0.description == producer }) { return nil }
            return .init(
                producer: producer, publicKey: key.flatMap(FinalizerKey.init(text:))?.description,
                blocksSinceVote: key.flatMap { lastVotes[$0] }.map { head - min(head, $0) })
        }
    }

    /// Nil without Savanna.
    var policy: StatusDocument.FinalizerPolicy? {
        let newest = lastVotes.values.max()
        let entries = active.map { finalizer in
            StatusDocument.FinalizerPolicy.Entry(
                publicKey: FinalizerKey(text: finalizer.publicKey)?.description ?? printable(finalizer.publicKey),
                weight: finalizer.weight,
                voteLagBlocks: newest.map { newest in lastVotes[finalizer.publicKey].map { newest - $0 } ?? .max })
        }
        return entries.isEmpty ? nil : .init(threshold: threshold, finalizers: entries, certifiedBlockNum: newest)
    }

    /// The keys of the entries that are not named after these producers.
    func keys(besides own: GuardedProducers) -> Set<FinalizerKey.Fingerprint> {
        let others = active.filter { (try? Name($0.description)).map(own.contains) != true }
        return Set(others.compactMap { FinalizerKey(text: $0.publicKey)?.fingerprint })
    }
}
