// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

extension ObservedRegion {
    /// Safety violations.
    public var alarms: [String] {
        contradictions
            + [answers.first.flatMap { SecondSigner(seenBy: answers.map(\.status), at: $0.at) }?.text].compactMap(
                \.self)
    }

    /// The violations that show when the peers' answers are compared.
    var contradictions: [String] {
        var alarms: [String] = []
        func named(_ ids: [Int]) -> String {
            enumeration(answers.filter { ids.contains($0.id) }.map { "peer \($0.id) (term \($0.term))" })
        }
        if producers.count > 1 {
            alarms.append(
                "\(producers.count) peers say that they may produce: \(named(producers))\(staleNote(producers))")
        }
        let holders = leaseHolders
        if holders.count > 1, holders != producers {
            alarms.append("\(holders.count) peers say that they hold the lease: \(named(holders))\(staleNote(holders))")
        }
        let leaders = answers.filter { $0.status.raft.role == .leader }
        for (term, claimants) in Dictionary(grouping: leaders, by: \.term).sorted(by: { $0.key < $1.key })
        where claimants.count > 1 {
            alarms.append("\(peerNames(claimants.map(\.id))) both say that they lead in term \(term)")
        }
        for answer in answers where answer.status.production.canProduce {
            let production = answer.status.production
            var contradictions: [String] = []
            if answer.status.raft.role != .leader { contradictions.append("it does not lead") }
            if !answer.status.raft.lease.held { contradictions.append("it holds no lease") }
            if !production.regionActive { contradictions.append("its region is standby") }
            if production.paused { contradictions.append("its region is paused") }
            if contradictions.isEmpty { continue }
            alarms.append("peer \(answer.id) says that it may produce, yet \(enumeration(contradictions))")
        }
        let heads = answers.compactMap { answer in answer.status.production.head.map { (answer.id, $0) } }
        for (number, holders) in Dictionary(grouping: heads, by: \.1.blockNum).sorted(by: { $0.key < $1.key })
        where Set(holders.map(\.1.blockID)).count > 1 {
            let ids = holders.map { "peer \($0.0) has \(printable(String($0.1.blockID.prefix(16))))" }
            alarms.append("block \(number) is committed with different ids: \(enumeration(ids))")
        }
        return alarms
    }

    /// Answers that are further apart than a lease may both have been true, one after the other.
    private func staleNote(_ ids: [Int]) -> String {
        let instants = answers.filter { ids.contains($0.id) }.map(\.at.unixMilliseconds)
        let lease = answers.map(\.status.raft.lease.expiryMS.value).max() ?? 0
        guard let first = instants.min(), let last = instants.max(), Double(last - first) > lease else { return "" }
        return ", but the answers are \(span(Double(last - first))) apart: look again"
    }
}
