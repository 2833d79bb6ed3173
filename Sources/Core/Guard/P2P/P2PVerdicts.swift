// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import ReplicatedState

// Gives `P2PGateRule` its facts. All of them come from memory.

extension NodeosGuard {
    /// After a start of the peer or of nodeos, links wait so long at most for `takesBlocksFromOutside`.
    package static let longestWaitOfLinks = Duration.seconds(5)

    /// nodeos is known to be paused or to produce, so the gate would not have to drop blocks for it.
    package var takesBlocksFromOutside: Bool {
        // The headers that are still wanted may prove blocks that would be held back now.
        (isKnownPaused || status.production == .resumed) && publicBlocks.wanted == nil
    }

    /// The standing of a block that the local nodeos has sent.
    func standing(of block: NodeosHeader, _ facts: Facts) -> P2PStanding {
        standing(provenance(of: block, facts), facts)
    }

    /// The standing of a block that a vote or a notice of the local nodeos names.
    func standing(ofNamed id: BlockID, _ facts: Facts) -> P2PStanding {
        standing(provenance(ofNamed: id, facts), facts)
    }

    private func standing(_ block: Provenance, _ facts: Facts) -> P2PStanding {
        P2PGateRule.standing(
            of: block, on: branch(facts), doesLogDecide: !isAmongOthers && facts.isActive,
            isLogComplete: producers == .all && facts.isActive)
    }

    func irreversibleChain(_ facts: Facts) -> OutgoingRun.Irreversible {
        guard let last = productionTest.trusted(irreversible: status.irreversible) else {
            return .init(height: 0, isProved: false)
        }
        return .init(height: last.blockNumber, isProved: standing(ofNamed: last, facts) == .proved)
    }

    /// Decides about a block from outside, and remembers it if it passes. This causes no action, so it is no `Event`.
    package mutating func judgeIncoming(
        _ block: BlockHeader, signature: @autoclosure () -> Signature?, isFromUnlistedNode: Bool, _ facts: Facts
    )
        -> P2PIncomingVerdict
    {
        let (isActive, isAmongOthers) = (facts.isActive, isAmongOthers)
        noteOffer(of: block.number, facts)
        let isGuarded = producers.contains(block.producer)
        var arrival = ArrivedBlocks.Arrival(
            id: block.id, previous: block.previous, slot: block.timestamp, isGuarded: isGuarded)
        arrival.isFromUnlistedNode = isFromUnlistedNode
        let provenance = provenance(of: block.id, isForeign: !isGuarded, facts)
        let canBeProof = isGuarded && !provenance.mayBeOrphaned
        if !isAmongOthers, admitsUncommittedBlocks(facts), production == .paused {
            publicBlocks.received(arrival, signature: canBeProof ? signature() : nil)
            return .pass
        }
        let nodeosHasIt =
            status.condition == .well && committedIDs[block.number] == block.id
            && status.head.map { block.number <= $0.blockNumber } ?? false
        let isForNodeosToJudge =
            isGuarded && isActive && (isAmongOthers || admitsAsOtherProducer(block.producer, facts))
        let verdict =
            isForNodeosToJudge
            ? P2PGateRule.incomingAmongOthers(production: production, nodeosHasIt: nodeosHasIt)
            : P2PGateRule.incoming(provenance, isActive: isActive, production: production, nodeosHasIt: nodeosHasIt)
        guard verdict == .pass else { return verdict }
        arrival.wasUncommitted =
            isForNodeosToJudge && isAmongOthers && ![.committed, .unknown].contains(provenance.record)
        if arrival.wasUncommitted { elsewhere.rivals.arrived(arrival) }
        publicBlocks.received(arrival, signature: canBeProof ? signature() : nil)
        return .pass
    }

    var production: P2PProduction {
        if isKnownPaused || control.trial?.takesBlocks == true { return .paused }
        if status.head == nil { return .unknown }
        return status.isReadyToProduce ? .leading : .possible
    }
}
