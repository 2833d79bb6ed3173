// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

/// What the peers of a region say about one that cannot be asked: whether its blocks still reach their nodeos. Each peer decides
/// that itself, and judges a force by it (`NodeosGuard.lostRegionsBlocks`).
public enum BlockArrival: Hashable, Sendable {
    /// This block was signed after contact had ended, and such blocks have not stopped.
    /// - mayHaveStopped: the block is old enough for the peers to accept the operator's word that its signer has stopped.
    case continues(block: UInt32, mayHaveStopped: Bool)
    /// Its earlier blocks still arrive, and the furthest nodeos has come to this one.
    case lagging(block: UInt32)
    /// Contact has only just ended, and the next block may be on its way.
    case unsettled
    /// The producer has had too few slots since, and will have had enough after this time.
    case notDue(tellsIn: Milliseconds)
    /// No blocks arrive, or no nodeos can tell. This region may be the one that is cut off.
    case noSign

    /// - Parameter statuses: those of the region that would take over.
    public init(at statuses: [StatusDocument]) {
        let all: [StatusDocument.Arrivals] = statuses.compactMap(\.nodeos?.arrivals)
        let verdicts: [ArrivalVerdict] = all.compactMap(\.verdict)
        let turn = statuses.compactMap(\.liveChain?.nextTurnInMS).min()
        let tellsIn = turn.map { Milliseconds($0.value + Double(ArrivedBlock.emptySlots) * slotMS) }
        // A nodeos that only catches up with the others holds nothing back.
        let furthest: StatusDocument.Nodeos? = statuses.compactMap(\.nodeos).max {
            $0.usableHead?.blockNum ?? 0 < $1.usableHead?.blockNum ?? 0
        }
        let signed: [ArrivedBlock] = all.filter { $0.verdict == .continues }.compactMap(\.last)
        if let block = signed.max(by: { $0.blockNum < $1.blockNum }) {
            self = .continues(block: block.blockNum, mayHaveStopped: !block.isYounger(thanMS: ArrivedBlock.leadMS))
        } else if furthest?.arrivals?.verdict == .lagging, let head = furthest?.usableHead {
            self = .lagging(block: head.blockNum)
        } else if verdicts.contains(.unsettled) {
            self = .unsettled
        } else if let tellsIn, verdicts.contains(.notDue) {
            self = .notDue(tellsIn: tellsIn)
        } else {
            self = .noSign
        }
    }

    /// Nil unless the blocks continue.
    public func symptom(of region: String, severity: Check.Severity? = nil) -> Symptom? {
        guard case .continues(let block, _) = self else { return nil }
        return Symptom(
            "the producer's blocks still arrive here, most recently \(block), so region \(region) seems to produce, and only its API is unreachable",
            remedy:
                "repair the network to the APIs of \(region); a planned switch works then. If \(region) must stop before that, "
                + "on one of its machines: " + shell("prodha deactivate --region \(region)")
                + ". If \(region) is off, stop the other nodeos that has the key. Then look again. The chain shows that when a whole turn has stayed empty",
            severity: severity)
    }
}

extension [StatusDocument] {
    /// Nil unless a peer would refuse to let its region begin for that reason. No remedy may then advise a start.
    public var arrivingBlocksText: String? {
        compactMap(\.nodeos?.arrivingBlockNum).max().map {
            "the producer's blocks arrive from elsewhere, most recently \($0)"
        }
    }

    /// The remedy for a standby region meanwhile.
    public func takeOver(with activate: String) -> String? {
        arrivingBlocksText.map {
            "\($0); to take over from their signer, give its p2p address: \(activate) --take-over HOST:PORT"
        }
    }
}
