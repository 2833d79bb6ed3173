// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

/// What the chain says about a region that cannot be asked: whether its blocks still reach this region's nodeos.
///
/// Say a firewall blocks only the API port. East is silent, but west's nodeos accept its blocks 51, 52 and 53. A forced switch
/// would make both regions sign block 54, and neither would hear of the other.
public enum BlockArrival: Hashable, Sendable {
    /// This block was signed after contact had ended, and such blocks have not stopped.
    /// - endShowsIn: how long it would take to see them stop; nil unless that is in a later turn.
    case continues(block: UInt32, endShowsIn: Milliseconds?)
    /// Contact has only just ended, and the next block may be on its way.
    case unsettled
    /// The producer has had too few slots since, and will have had enough after this time.
    case notDue(tellsIn: Milliseconds)
    /// No blocks arrive, or no nodeos can tell. This region may be the one that is cut off.
    case noSign

    /// A region can have lived for so long after the last poll that it answered: until the next one has reached it.
    private static let pollMS = 1500.0

    /// - Parameters:
    ///   - statuses: those of the region that would take over.
    ///   - unreachableMS: for how long the command itself has known that it cannot reach the other region.
    public init(from region: String, at statuses: [StatusDocument], unreachableMS: Double = 0) {
        let watchers = statuses.filter { $0.nodeos?.arrivals != nil }
        let all = watchers.compactMap(\.nodeos?.arrivals)
        let heard = statuses.flatMap { $0.regions ?? [] }.filter { $0.name == region }.compactMap(\.currentAgeMS).min()
        guard let unheard = heard ?? watchers.map(\.peer.uptimeMS).max(), let due = all.map(\.dueAgeMS).min() else {
            self = .noSign
            return
        }
        let silentMS = max(unheard.value - Self.pollMS, unreachableMS) - ArrivedBlock.leadMS
        let turn = watchers.compactMap(\.liveChain?.nextTurnInMS).min()
        let tellsIn = turn.map { Milliseconds($0.value + Double(ArrivedBlock.emptySlots) * slotMS) }
        func arrived(withinMS time: Double) -> [UInt32] {
            all.compactMap(\.last).filter { $0.showsProduction(dueAgeMS: due, stoppedForMS: time) }.map(\.blockNum)
        }
        if let block = arrived(withinMS: silentMS).max() {
            self = .continues(block: block, endShowsIn: turn == 0 ? nil : tellsIn)
        } else if !arrived(withinMS: ArrivedBlock.leadMS).isEmpty {
            self = .unsettled
        } else if let tellsIn, !arrived(withinMS: .infinity).isEmpty || unheard < due {
            self = .notDue(tellsIn: tellsIn)
        } else {
            self = .noSign
        }
    }

    /// Nil unless the blocks continue.
    public func symptom(of region: String, severity: Check.Severity? = nil) -> Symptom? {
        guard case .continues(let block, let wait) = self else { return nil }
        let end = wait.map { "The chain shows that in its next turn, in \(span($0.value))" }
        return Symptom(
            "the producer's blocks still arrive here, most recently \(block), so region \(region) seems to produce, and only its API is unreachable",
            remedy:
                "repair the network to the APIs of \(region); a planned switch works then. If \(region) must stop before that, "
                + "on one of its machines: " + shell("prodha deactivate --region \(region)")
                + ". If \(region) is off, stop the other nodeos that has the key. Then look again. \(end ?? "The chain shows that within seconds")",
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
