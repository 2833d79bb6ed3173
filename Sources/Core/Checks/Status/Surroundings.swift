// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

/// What the answers of the other regions say about one region.
struct Surroundings: Hashable, Sendable {
    /// The command has asked other regions, too, and reports by itself if none is active.
    var hasOtherRegions: Bool = false
    /// The statuses of each other region that gives any, its leader's first.
    var otherRegions: [[StatusDocument]] = []
    /// The other regions that give no status.
    var silentRegions: [SilentRegion] = []
    /// Nil unless no peer of this region answers, and its blocks still reach another one.
    var arrivingBlocks: BlockArrival?
}

extension ObservedRegion {
    package var arrivingBlocks: BlockArrival? { surroundings.arrivingBlocks }
}

extension [RegionStatus] {
    /// Each region of the inspection, in the order of its reports.
    init(_ inspection: Inspection) {
        self = inspection.reports.grouped(by: \.target.region).map { name, reports in
            RegionStatus(
                name: name, reports: reports, quorumInFile: name.flatMap { inspection.quorumInFile[$0] },
                localPeer: name == inspection.localPeer?.region ? inspection.localPeer : nil)
        }
        guard count > 1 else { return }
        findSilentProducer()
        let silent: [SilentRegion] = silentRegions
        let statuses: [[StatusDocument]] = map { $0.respondents.compactMap(\.status) }
        for index in indices where self[index].up > 0 {
            self[index].surroundings = Surroundings(
                hasOtherRegions: true, otherRegions: indices.filter { $0 != index }.map { statuses[$0] },
                silentRegions: silent)
        }
    }

    /// A region whose state is uncertain may be the active one, so nobody is told to force a switch.
    private var isNoneActive: Bool { allSatisfy { $0.up == 0 || $0.isActive == false } }

    /// Of several silent regions, the blocks are taken for those of the one that was activated last.
    private mutating func findSilentProducer() {
        let silent = indices.filter { self[$0].isSilent }
        for witness in self where witness.up > 0 && isNoneActive {
            guard
                let index = silent.max(by: { self[$0].lastActivated(witness) < self[$1].lastActivated(witness) })
            else { return }
            let arrival = BlockArrival(at: witness.answers.map(\.status))
            if case .continues = arrival { self[index].surroundings.arrivingBlocks = arrival }
        }
    }

    private var silentRegions: [SilentRegion] {
        let isNoneActive = isNoneActive && allSatisfy { $0.arrivingBlocks == nil }
        return filter { $0.up == 0 && $0.name != nil }.map { region in
            let kind: SilentRegion.Kind =
                if region.isDenied {
                    .unasked(remedy: PeerFailure.remedyForDenial)
                } else if let outdated: OutdatedVersion = region.outdatedVersion {
                    .unasked(remedy: "it \(outdated): \(OutdatedVersion.remedy)")
                } else if let arrival = region.arrivingBlocks {
                    .producing(arrival)
                } else if contains(where: region.isHeard(by:)) {
                    .unasked(
                        remedy:
                            "other regions heard it within seconds, so look again; if it stays, check this machine's way to it"
                    )
                } else if !region.isSilent {
                    .unasked(remedy: "something answers at its addresses; its rows in prodha status say what")
                } else {
                    isNoneActive ? .perhapsActive : .spare
                }
            return SilentRegion(
                region.label, kind, hosts: region.peers.compactMap { $0.report.target.api?.host.lowercased() })
        }
    }
}
