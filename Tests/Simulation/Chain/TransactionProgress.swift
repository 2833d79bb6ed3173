// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Simulation

// A tracker that answered "unknown" to everything would break no other promise. So while machines, links and chain are in
// order, a valid transaction must get into a block, and its client must hear of that.

extension GuardedRun {
    /// How long all must have been in order before the transaction comes.
    private static let calmTime = milliseconds(3000)
    /// The limit for each of the two steps.
    private static let stepTime = milliseconds(2500)

    /// Looks only at the surroundings, never at what a guard believes.
    func noteTrouble() {
        let now = timeline.time
        let isChainGrowing = abs(chain.network.head.slot.time - now) < milliseconds(1000)
        let areLinksFree = chain.nodes.allSatisfy { $0.ports.allSatisfy { $0.stalledUntil < now } }
        let areMachinesWhole = chain.own.allSatisfy { $0.nodeos === spare || $0.port.isUp && !$0.nodeos.isHanging }
        let isInOrder = isChainGrowing && areLinksFree && areMachinesWhole && disturbed?.contains(now) != true
        if !isInOrder || group.interchangeablePeers.isEmpty { lastTrouble = now }
    }

    func demandProgress(of transaction: Transaction, at peer: Peer) {
        let start = timeline.time
        guard !transaction.isMarginal, !transaction.hasExpired(at: BlockTimestamp(at: start + Self.stepTime)),
            group.interchangeablePeers.contains(peer.host)
        else { return }
        let isOwed = { [self] in
            max(lastTrouble, checkers.lastElection) < start - Self.calmTime && !transaction.metError
        }
        timeline.after(Self.stepTime) { [self] in
            guard isOwed() else { return }
            checkers.demands(chain.branch(of: chain.network.head, contains: transaction), "in a block", of: transaction)
            guard chain.branch(of: chain.network.root, contains: transaction) else { return }
            timeline.after(Self.stepTime) { [self] in
                if isOwed() { checkers.demands(audience.isConfirmed(transaction), "confirmed", of: transaction) }
            }
        }
    }
}
