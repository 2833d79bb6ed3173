// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

extension Check {
    static let chainFinal = Check(
        "chain_final", .critical, about: .group, label: "no finality", promise: "blocks become irreversible",
        remedy: "compare the head with a node outside: the group may be on a fork of its own, or finalizers are down",
        alert: Alert("ProdhaNoFinality", "critical"),
        explainedBy: [
            Cause(scope: .leader, checks: ["p2p_links", "finalizer_votes"]),
            .anywhere("finalizer_active").when { !$0.isAmongOthers },
        ].map { cause in cause.when { $0.reversibleBlocks == nil && cause.applies($0) } }
    ) { facts in
        let chains = facts.all.compactMap(\.liveChain)
        let backlog = facts.reversibleBlocks
        // nodeos's limit ends production, so then the head stands still, too.
        let moving = chains.filter { backlog != nil || $0.headAgeMS ?? 0 <= Thresholds.sharedHead }
        // A nodeos that has just started has not seen the standstill.
        let ages =
            moving.compactMap(\.irreversibleAgeMS)
            + [backlog.map { Milliseconds(Double($0) * slotMS) }].compactMap(\.self)
        guard let age = ages.max(), !facts.status.production.paused else { return .skipped("the head does not move") }
        guard moving.allSatisfy({ age > Thresholds.irreversible(on: $0) }) else { return .passed }
        let text = "no block has become irreversible for \(span(age.value))"
        guard let backlog else { return .failed(text) }
        let left = Thresholds.reversibleBlocks - min(backlog, Thresholds.reversibleBlocks)
        let deadline =
            left == 0 ? "nodeos has stopped producing" : "nodeos stops producing in \(span(Double(left) * slotMS))"
        return .failed(
            "\(text); \(deadline), at the default of max-reversible-blocks", remedy: facts.remedyOfMissingVotes)
    }
}

extension CheckInput {
    fileprivate var remedyOfMissingVotes: String {
        if let final = finalBranch, final.isAbandoned { return final.remedy }
        let wasForced = status.production.activatedEpoch.isForced
        return "start the finalizers that are down, and link them to this region; if their machines are lost, "
            + Check.finalityRunbook
            + (wasForced
                ? ". If all run, they may be locked on the branch that was left: let the regions hear each other, and look again; only if that branch is lost, \(Check.locksRunbook)"
                : "")
    }

    /// How many blocks wait for votes, if the group makes all blocks of a chain with Savanna, and more wait than usual. The way
    /// out is then the operator's alone, and has a deadline, so no other finding may hide this one.
    var reversibleBlocks: UInt32? {
        guard !isAmongOthers, all.contains(where: { $0.liveChain?.finalizerPolicy != nil }) else { return nil }
        let nodeos = all.compactMap(\.nodeos).filter { $0.usableHead != nil }
        guard let head = nodeos.compactMap(\.head?.blockNum).max(),
            let last = nodeos.compactMap(\.lastIrreversibleBlockNum).max(), head - min(head, last) > Thresholds.votes
        else { return nil }
        return head - last
    }
}
