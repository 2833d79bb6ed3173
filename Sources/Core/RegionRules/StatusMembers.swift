// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Guard
import Raft
import ReplicatedState
import Vocabulary

// The members of the status on which a command decides about a switch. The daemon and the simulator report the same.

extension StatusDocument.OtherRegion {
    /// Without the results of the single polls.
    package init(_ name: String, asHeardBy replica: Replica, at now: Instant) {
        let heard = replica.regions.heard[name]
        self.init(
            name: name, ageMS: heard.map { Milliseconds(now - $0.at) },
            report: heard.map { RegionReportDocument($0.report, peer: $0.sourcePeer) })
        report?.chainID = heard?.chainID?.description
        currentAgeMS = heard?.currentAt.map { Milliseconds(now - $0) }
    }
}

extension StatusDocument.Production {
    /// Fills in the members that describe the region.
    /// - Parameter nodeos: nil if none is attached.
    package init(
        of replica: Replica, obstacle: CanProduceReason?, nodeos: (answers: Bool, holdsLastBlock: Bool)?,
        at now: Instant
    ) {
        let region = replica.state.region
        self.init(
            regionActive: region.activity == .active, state: region.activity, activatedEpoch: region.activatedEpoch,
            switch: region.openSwitch, lastDrill: region.lastDrill, superseded: region.superseded.map { .init($0) },
            epoch: region.epoch, paused: region.isPaused, pause: region.pause, canProduce: obstacle == nil,
            reason: obstacle,
            head: replica.state.head.map { .init(blockNum: $0.block.number, blockID: $0.block.id.hex) })
        chainID = replica.state.chainID?.description
        looksForSurvivor = replica.looksForSurvivor(doesNodeosAnswer: nodeos?.answers ?? false, at: now)
        holdsLastBlock =
            nodeos?.holdsLastBlock ?? (!replica.isWitness && head != nil && replica.state.producers == .sole)
    }
}

extension StatusDocument.Arrivals {
    package init?(at nodeosGuard: NodeosGuard, _ facts: NodeosGuard.Facts) {
        guard let (last, due) = nodeosGuard.arrivals(inLast: Self.emptySlots, facts) else { return nil }
        func age(_ slot: BlockTimestamp) -> Milliseconds {
            Milliseconds(Double(facts.wallClock - slot.unixMilliseconds))
        }
        self.init(
            last: last.map {
                Block(
                    blockNum: $0.height, slotAgeMS: age($0.slot), acceptedAgeMS: Milliseconds(facts.now - $0.acceptedAt)
                )
            }, dueAgeMS: age(due))
    }
}

extension NodeosStatus.Condition {
    /// The name in the status document.
    package var name: NodeosCondition {
        switch self {
        case .unreachable: .unreachable
        case .wrongChain: .wrongChain
        case .unsupported: .unsupported
        case .behind: .behind
        case .diverged: .diverged
        case .well: .well
        }
    }
}
