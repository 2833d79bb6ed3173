// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Keys
import Vocabulary

/// Decides when keys may be removed. nodeos asks for a signature with every key of the authority that it has a provider
/// for, and makes no block if one fails. So a key must stay while any authority names it, even beside another that is
/// enough, and until no fork can bring such an authority back.
struct KeyRetirement {
    enum Verdict: Equatable {
        case safe
        case wait(String)
        case refuse(String)
    }

    private static let interval = Duration.milliseconds(500)

    private let producers: [String]
    private let kept: [PublicKey]
    private let removed: [PublicKey]
    /// Since this block, the chain has not needed the keys.
    private var unusedSince: UInt32?

    init(producers: [String], kept: [PublicKey], removed: [PublicKey]) {
        (self.producers, self.kept, self.removed) = (producers, kept, removed)
    }

    mutating func judge(_ chain: RunningNodeos) -> Verdict {
        let since = unusedSince.take()
        guard let head = chain.head, chain.hasCurrentHead else {
            return .refuse(
                "nodeos has no recent block, so it may not know the chain's keys; repeat this when it has caught up")
        }
        let authorities = chain.authorities.filter { producers.contains($0.producer) }
        guard !authorities.isEmpty else {
            return .refuse("the chain has no key for \(enumeration(producers)); register \(kept.listed) first")
        }
        // A producer's last authority is the one that the others will become.
        if let need = authorities.grouped(by: \.producer).compactMap(\.elements.last).compactMap(need).first {
            return .refuse("\(need); register \(kept.listed) first, or keep that key, too")
        }
        if let need = authorities.compactMap(need).first { return .wait("\(need), until the new schedule is active") }
        let block = since ?? head.number
        unusedSince = block
        return head.irreversible >= block ? .safe : .wait("block \(block) is not irreversible yet")
    }

    private func need(of authority: ChainAuthority) -> String? {
        guard !authority.isMet(by: kept) || removed.contains(where: authority.weights.keys.contains) else { return nil }
        let others = authority.weights.keys.filter { !kept.contains($0) }.map(\.description).sorted()
        return "the chain has \(enumeration(others)) for \(authority.producer)"
    }

    /// Blocks the calling thread until the keys may be removed, or throws.
    func wait(atMost limit: Duration, ask: ([String]) throws(CommandError) -> RunningNodeos) throws(CommandError) {
        guard !removed.isEmpty else { return }
        var state = self
        let outcome = try Poll(every: Self.interval, timeout: limit).run { () throws(CommandError) -> Poll.Step<Void> in
            switch state.judge(try ask(producers)) {
            case .safe: return .done(())
            case .refuse(let reason): throw .refused(.keyNeeded, reason)
            case .wait(let reason): return .waiting(reason)
            }
        }
        switch outcome {
        case .done: return
        case .timedOut(let reason), .interrupted(let reason): throw .refused(.keyNeeded, "\(reason); repeat this later")
        }
    }
}
