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
            state: region.activity, activatedEpoch: region.activatedEpoch,
            switch: region.openSwitch, lastDrill: region.lastDrill, superseded: region.superseded.map { .init($0) },
            epoch: region.epoch, paused: region.isPaused, pause: region.pause, canProduce: obstacle == nil,
            reason: obstacle,
            head: replica.state.head.map { .init(blockNum: $0.block.number, blockID: $0.block.id.hex) })
        chainID = replica.state.chainID?.description
        inheritedBlockNum = region.inherited?.blockNumber
        looksForSurvivor = replica.looksForSurvivor(doesNodeosAnswer: nodeos?.answers ?? false, at: now)
        holdsLastBlock =
            nodeos?.holdsLastBlock ?? (!replica.isWitness && head != nil && replica.state.producers == .sole)
    }
}

extension StatusDocument.Nodeos {
    /// Fills in the members that follow from the guard's list of faults.
    package mutating func describeFaults(at nodeosGuard: NodeosGuard, _ facts: NodeosGuard.Facts) {
        let found: [NodeosFault] = nodeosGuard.faults(facts)
        faults = found.map(\.rawValue)
        orphanedBy = nodeosGuard.orphaningRegion(facts)
        if found.contains(.orphaned) { condition = .diverged }
        if found.contains(.lagging) { condition = .behind }
        problem =
            nodeosGuard.obstacleToStarting(facts)?.text
            ?? found.compactMap { nodeosGuard.description(of: $0, facts) }.first ?? nodeosGuard.status.problem
    }

    /// Fills in the members about the producer's blocks from elsewhere.
    package mutating func describeBlocksFromElsewhere(at nodeosGuard: NodeosGuard, _ facts: NodeosGuard.Facts) {
        signedElsewhere = nodeosGuard.elsewhere.finding(at: facts.now).map { BlockReference($0) }
        arrivingBlockNum = nodeosGuard.arrivingBlock(from: .unknown, facts) ?? nodeosGuard.risingHeight(facts)
        switch nodeosGuard.lastingObjectionToReturn(facts) ?? nodeosGuard.baseSearch.lastObjection {
        case .outsideIsSilent(let names): awaitedNodes = names
        case .chainIsLonger(let head) where !nodeosGuard.isAmongOthers: awaitedNodes = [head.source]
        case .lacksLastTurn: lacksLastTurn = true
        default: break
        }
        guard facts.followsOtherRegion, let (last, due) = nodeosGuard.arrivals(facts) else { return }
        arrivals = .init(last: last, dueAgeMS: due, verdict: nodeosGuard.lostRegionsBlocks(facts))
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
