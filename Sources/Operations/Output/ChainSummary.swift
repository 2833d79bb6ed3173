// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Checks

// What `status` and `doctor` say about the chain, before anything about the group.

extension RegionView {
    /// The leader's nodeos if it answers, or else any that does.
    private var chainWitness: StatusDocument? {
        respondents.compactMap(\.status).first { $0.nodeos?.reachable == true && $0.nodeos?.head != nil }
    }

    var nextTurnIn: Milliseconds? { chainWitness?.liveChain?.nextTurnInMS }

    /// From the peer that has seen the most, because a peer knows only the turns since its start.
    var lastTurns: [StatusDocument.Turn] {
        let all = respondents.compactMap(\.status?.evidence?.chain?.turns)
        return all.first { $0.count == all.map(\.count).max() } ?? []
    }

    /// "chain: in the schedule, next turn in 14 s; last turns: 12, 12 and 12 blocks made, 12, 12 and 11 kept;
    /// irreversible block 1032". Nil without a nodeos that answers.
    var chainSummary: String? {
        guard let nodeos = chainWitness?.nodeos else { return nil }
        var parts: [String] = []
        switch (nodeos.scheduled, nextTurnIn) {
        case (false?, _): parts.append("not in the schedule")
        case (_, let wait?):
            parts.append("in the schedule, " + (wait > 0 ? "next turn in \(wholeSeconds(wait))" : "its turn is now"))
        case (_, nil):
            let chain = chainWitness?.liveChain
            if chain?.amongOthers == false, chain?.obstacle != .nodeosOtherProducers {
                parts.append("every turn is the producer's")
            }
        }
        let turns = lastTurns
        if !turns.isEmpty {
            let made = turns.map { $0.slots == 12 ? "\($0.made)" : "\($0.made) of \($0.slots)" }
            let kept = turns.map { $0.kept.map(String.init) ?? "?" }
            parts.append(
                "last \(turns.count == 1 ? "turn" : "turns"): \(enumeration(made)) blocks made, \(enumeration(kept)) kept"
            )
        }
        if let block = nodeos.lastIrreversibleBlockNum { parts.append("irreversible block \(block)") }
        return parts.isEmpty ? nil : "chain: " + parts.joined(separator: "; ")
    }

    var chainDocument: Tree? {
        guard let nodeos = chainWitness?.nodeos else { return nil }
        return [
            "scheduled": nodeos.scheduled, "next_turn_in_ms": nextTurnIn, "turns": Tree(encoding: lastTurns),
            "head_block_num": nodeos.head?.blockNum, "irreversible_block_num": nodeos.lastIrreversibleBlockNum,
        ]
    }

    private func wholeSeconds(_ time: Milliseconds) -> String { "\(Int(min(time.value / 1000, 1e9).rounded(.up))) s" }
}

extension ClusterView {
    /// All regions see one chain, so the active one speaks for them.
    var chainSummary: String? {
        (regions.filter { $0.isActive == true } + regions).lazy.compactMap(\.chainSummary).first
    }
}
