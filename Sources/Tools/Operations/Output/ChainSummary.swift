// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Vocabulary

// What `status` and `doctor` say about the chain, before anything about the group.

extension RegionView {
    /// The leader's nodeos if it answers, or else any that does.
    private var chainWitness: StatusDocument? {
        respondents.compactMap(\.status).first { $0.nodeos?.reachable == true && $0.nodeos?.head != nil }
    }

    var nextTurnIn: Milliseconds? { chainWitness?.liveChain?.nextTurnInMS }

    var lastTurns: [StatusDocument.Turn] { respondents.compactMap(\.status).lastTurns }

    /// How long ago the last known turn began, if a later one must have ended by now: the producer is voted out, or
    /// no peer can tell.
    private var ageOfOutdatedTurns: Double? {
        guard let last = lastTurns.last, let now = answers.map(\.at).max(),
            let round = (chainWitness ?? answers.map(\.status).first { $0.nodeos != nil })?.evidence.chain?.roundMS
        else { return nil }
        let age = Double(now.unixMilliseconds) - Double(last.at.unixMilliseconds)
        return age > round.value + Self.longestTurnReport.value ? age : nil
    }

    /// From the start of a turn until a peer reports it: its 6 s, 12 s for nodeos to verify it, and a margin.
    private static let longestTurnReport = Milliseconds(20_000)

    /// "chain: in the schedule, next turn in 14 s; last turns: 12, 12 and 12 blocks made, 12, 12 and 11 kept;
    /// irreversible block 1032". Nil if none of that is known.
    var chainSummary: String? {
        let nodeos = chainWitness?.nodeos
        var parts: [String] = []
        switch (nodeos?.scheduled, nextTurnIn) {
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
            let made = turns.map { $0.isWhole ? "\($0.made)" : "\($0.made) of \($0.slots)" }
            let kept = turns.map { $0.kept.map(String.init) ?? "?" }
            let noun = turns.count == 1 ? "turn" : "turns"
            let subject = ageOfOutdatedTurns.map { "\(noun) until \(span($0)) ago" } ?? "last \(noun)"
            parts.append("\(subject): \(enumeration(made)) blocks made, \(enumeration(kept)) kept")
        }
        if let block = nodeos?.lastIrreversibleBlockNum { parts.append("irreversible block \(block)") }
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
